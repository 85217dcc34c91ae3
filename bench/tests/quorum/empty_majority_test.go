//go:build integration

package quorum

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
)

func TestBootstrap_EmptyMajorityThatMeetsAClientWaitsForTheThirdServer(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	trusts := false
	e := start(t, mesh.Spec{Config: []string{tick, mediumInitLimit},
		PerServerConfig: func(int) []string { return []string{"trustEmptyServers=" + strconv.FormatBool(trusts)} }})
	e.put(0, mark)
	running := client.Options{Servers: []string{e.Addr(0)}, LastZxidSeen: 1<<32 + 100, ConnectTimeout: time.Second}
	wantRefused := func() {
		if _, err := client.Dial(e.ctx, running); err == nil {
			t.Fatal("an empty server serves a client that has seen data")
		}
	}
	e.kill(0, 1, 2)
	e.wipe(0, 1)
	e.startWithoutWaiting(0)
	e.awaitCommand(0, "Code: no_quorum", "status")
	wantRefused()
	e.startWithoutWaiting(1)
	e.awaitCommand(0, "set trustEmptyServers=true", "status")
	e.awaitCommand(0, " presented zxid 0x100000064 at 20", "status")
	e.never("the empty servers serve", beyond, func() bool { return e.serves(0) || e.serves(1) })

	e.kill(0, 1)
	trusts = true
	e.up(0, 1)
	wantRefused()
}

func TestDiscovery_CopiedDiskDoesNotDialItsOriginal(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	m := manage(t, 4)
	m.setAddresses(m.at[:3]...)
	m.up(0, 1, 2)
	m.put(0, mark)
	m.wantEqualTrees(0, 1, 2)
	m.stop(2)
	require.NoError(t, os.RemoveAll(m.data(3)))
	require.NoError(t, os.CopyFS(m.data(3), os.DirFS(m.data(2))))
	m.lines = func(int) []string { return []string{"ensemble.servers=" + m.at[3] + ":" + strconv.Itoa(m.quorum[0])} }
	m.startWithoutWaiting(3)
	m.awaitStatusText(3, "does not dial the stored members")
	if log := m.log(0) + m.log(1); strings.Contains(log, m.at[3]) {
		t.Errorf("the original has heard of the copy: %s", log)
	}

	// The same disk is a member that has moved, once a member is told of its address.
	m.setAddresses(m.at[0], m.at[1], m.at[3])
	m.up(3)
	m.awaitMembership(0, m.at[0], m.at[1], m.at[3])
}
