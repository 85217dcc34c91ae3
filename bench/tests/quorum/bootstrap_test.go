//go:build integration

package quorum

import (
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// inAnyOrder starts servers in a random order, and some of them a moment later than the others.
func (e *ensemble) inAnyOrder(which ...int) {
	e.Helper()
	order := rand.Perm(len(which))
	for len(order) > 0 {
		n := 1 + rand.Intn(len(order))
		var together []int
		for _, i := range order[:n] {
			together = append(together, which[i])
		}
		e.Logf("starts %v", together)
		e.startWithoutWaiting(together...)
		order = order[n:]
	}
}

// TestBootstrap_WipedMajorityServesNoEmptyTree: two of three servers have lost their disks, and all start at once. No
// server serves an empty tree. After trustEmptyServers, the third server's data are served.
func TestBootstrap_WipedMajorityServesNoEmptyTree(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	trusting := map[int]bool{}
	e := start(t, mesh.Spec{PerServerConfig: func(i int) []string { return []string{"trustEmptyServers=" + strconv.FormatBool(trusting[i])} }})
	e.put(0, mark)
	e.wantEqualTrees()
	for range 2 {
		e.stop(e.others()...)
		full := rand.Intn(3)
		empty := e.others(full)
		e.wipe(empty...)
		clear(trusting)
		e.inAnyOrder(0, 1, 2)
		e.never("a server serves although most data is lost", time.Second, func() bool { return e.serves(0) || e.serves(1) || e.serves(2) })
		e.awaitLog(full, "too few of the reachable voters have their data")
		e.kill(empty...)
		trusting[empty[0]], trusting[empty[1]] = true, true
		if rand.Intn(2) == 0 {
			e.kill(full)
		}
		e.inAnyOrder(0, 1, 2)
		e.up()
		e.wantMarkKept()
	}
}

// Empty servers wait initLimit ticks for the others before they bootstrap without them.
const (
	shortInitLimit  = "initLimit=4"  // for tests in which the wait for a missing server should time out
	mediumInitLimit = "initLimit=10" // long enough to query the other servers
	waiting         = "initLimit=80" // for tests in which all servers start
	tick            = "tickTime=500"
	beyond          = 6 * time.Second
)

// withShortInitLimit shortens initLimit, so that the servers soon bootstrap without waiting for a missing one.
func withShortInitLimit(spec mesh.Spec) mesh.Spec {
	spec.Config = append(spec.Config, tick, shortInitLimit)
	return spec
}

// TestBootstrap_NewServersWaitForStandaloneData: a standalone server is grown to three. The two new servers start
// first, and have to wait for its data.
func TestBootstrap_NewServersWaitForStandaloneData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "cluster_id_mismatch", "split_brain")
	ports, err := servers.ReserveFreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	var e *ensemble
	trusting, limit := false, mediumInitLimit
	e = plan(t, mesh.Spec{PerServerConfig: func(i int) []string {
		lines := []string{tick, limit, "trustEmptyServers=" + strconv.FormatBool(trusting && i > 0)}
		for j, port := range ports {
			_, client, _ := strings.Cut(e.Addr(j), ":")
			lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d:1:participant;127.0.0.1:%s", j+1, port, client))
		}
		return lines
	}})
	_, port, _ := strings.Cut(e.Addr(0), ":")
	alone, err := servers.Start(wait.WithTimeout(e.T, waitTimeout),
		servers.ServerSpec{Kind: servers.Troupe, Binary: binary(t), Dir: e.Dir(0), Config: []string{"clientPort=" + port}})
	require.NoError(e.T, err)
	e.put(0, mark)
	e.startWithoutWaiting(1, 2)
	e.never("empty servers serve while the one with the data runs alone", beyond, func() bool { return e.serves(1) || e.serves(2) })
	e.awaitLog(1, "server 1 may have data, but runs standalone")

	// The standalone server stays down until the others have bootstrapped without it.
	require.NoError(e.T, alone.Stop(wait.WithTimeout(e.T, waitTimeout)))
	e.kill(1, 2)
	limit = shortInitLimit
	e.up(1, 2)
	e.put(1, "/new")
	e.startWithoutWaiting(0)
	for i := range 3 {
		e.awaitLog(i, clusterIDMismatch)
	}

	// Follow the advice in the warning, but delete the data instead of moving them.
	e.kill(0, 1, 2)
	e.wipe(1, 2)
	trusting, limit = true, waiting
	e.inAnyOrder(0, 1, 2)
	e.up()
	e.wantMarkKept()

	// One server loses its disk, and the stored membership with it.
	e.stop(0)
	e.wipe(0)
	alone, err = servers.Start(wait.WithTimeout(e.T, waitTimeout),
		servers.ServerSpec{Kind: servers.Troupe, Binary: binary(t), Dir: e.Dir(0), Config: []string{"clientPort=" + port}})
	require.NoError(e.T, err)
	for _, i := range e.others(0) {
		e.awaitLog(i, "server 1, which runs standalone")
	}
	require.NoError(e.T, alone.Kill())
}

// clusterIDMismatch matches the message about two ensembles that both have data.
const clusterIDMismatch = `cluster id mismatch: server \d \(serving with a quorum, \d+ znodes, zxid .*, last write .*\) and server \d \(not serving, \d+ znodes`

// TestBootstrap_ServerKeepsItsDataIfWipedPeersBootstrapWithoutIt: two of three servers have lost their disks. The third
// is unreachable for initLimit, so they bootstrap again, and a client writes. When the third comes back, both sides
// keep their data and give advice.
func TestBootstrap_ServerKeepsItsDataIfWipedPeersBootstrapWithoutIt(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "cluster_id_mismatch", "split_brain")
	trusting, limit := false, waiting
	e := start(t, mesh.Spec{PerServerConfig: func(i int) []string {
		return []string{tick, limit, "trustEmptyServers=" + strconv.FormatBool(trusting && i < 2)}
	}})
	e.put(0, mark)
	e.wantEqualTrees()
	e.stop(0, 1, 2)
	e.wipe(0, 1)
	limit = shortInitLimit
	began := time.Now()
	e.up(0, 1)
	if took := time.Since(began); took < 2*time.Second {
		t.Errorf("the servers waited %v for the third, want at least 2s", took)
	}
	e.awaitLog(0, "began to serve while server 3")
	e.put(0, "/new")
	e.stop(0, 1)
	e.up(0, 1)
	wait.Within(e.T, waitTimeout, "server 1 repeats its warning after a restart", func() bool {
		return strings.Count(e.log(0), "began to serve while server 3") >= 2
	})
	e.startWithoutWaiting(2)
	for i := range 3 {
		e.awaitLog(i, clusterIDMismatch)
	}
	e.never("the server with the older data serves", time.Second, func() bool { return e.serves(2) })
	if tree := e.wantEqualTrees(0, 1); tree["/new"].Data != "/new" {
		t.Errorf("tree = %+v, want it to contain /new", tree)
	}
	e.stop(0, 1)
	e.wipe(0, 1) // follow the advice, but delete the data instead of moving them
	trusting, limit = true, waiting
	e.up(0, 1, 2)
	e.wantMarkKept()
}

// TestBootstrap_NewMajorityFormsNoSecondEnsemble: so many servers are added to zoo.cfg that the new servers are a
// majority, alone or with a wiped server. The old servers still run with the previous membership, on client ports that
// the new servers do not know. No second ensemble may be bootstrapped.
func TestBootstrap_NewMajorityFormsNoSecondEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for name, c := range map[string]struct {
		size        int
		wiped, grow []int
	}{"to five, one wiped": {5, []int{2}, []int{2, 3, 4}}, "to seven": {7, nil, []int{3, 4, 5, 6}}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ports, err := servers.ReserveFreePorts(c.size)
			if err != nil {
				t.Fatal(err)
			}
			lines := func(n int) (lines []string) {
				for i, port := range ports[:n] {
					lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d:1", i+1, port))
				}
				return append(lines, tick, mediumInitLimit)
			}
			old := start(t, mesh.Spec{PerServerConfig: func(int) []string { return lines(3) }})
			old.put(0, mark)
			old.wantEqualTrees()
			for _, i := range c.wiped {
				old.stop(i)
			}
			e := plan(t, mesh.Spec{Servers: c.size, PerServerConfig: func(int) []string { return lines(c.size) }})
			e.startWithoutWaiting(c.grow...)
			if len(c.wiped) > 0 { // the wiped member lists the new servers, so they all join the old ensemble
				old.put(0, "/later")
				e.up(c.grow...)
				if tree := e.wantEqualTrees(c.grow...); tree[mark].Data != mark || tree["/later"].Data != "/later" {
					t.Errorf("tree = %+v, want the old ensemble's writes", tree)
				}
				return
			}
			e.never("a second ensemble serves", beyond, func() bool { return slices.ContainsFunc(c.grow, e.serves) })
			e.awaitLog(c.grow[len(c.grow)-1], "may have data, but runs standalone or has not joined this ensemble")
		})
	}
}
