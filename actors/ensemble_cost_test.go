//go:build integration && linux && !race

// This test does not run with the race detector, because it adds allocations of its own. Other systems differ in the
// allocations of their system calls.

package actors

import (
	"bufio"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/wire"
	"troupe/wire/client"
)

// heapCost is what a process has allocated.
type heapCost struct{ Allocations, Bytes uint64 }

func (c heapCost) isWithin(limit heapCost) bool {
	return c.Allocations <= limit.Allocations && c.Bytes <= limit.Bytes
}

// TestCost_LoneWriteOnThreeServers limits what each role allocates for a write of 1 KiB by the only client, which is
// connected to a follower. Each server is a process, because Go counts allocations by process.
//
// The limits are a quarter above the counts in the manual, because the counts depend on the versions of Go and of the
// libraries. Proto.Actor's remote takes 12 allocations for each of the 7 frames.
func TestCost_LoneWriteOnThreeServers(t *testing.T) {
	if *meteredServerFlag != "" {
		runMeteredServer(t, *meteredServerFlag)
		return
	}
	followers, leader := startMeteredEnsemble(t)
	roles := []struct {
		name   string
		server *meteredServer
		limit  heapCost
		passed bool
	}{ // The leader comes last, so that it has had both Acks when it is read.
		{name: "the client's follower", server: followers[0], limit: heapCost{Allocations: 122, Bytes: 14000}},
		{name: "the other follower", server: followers[1], limit: heapCost{Allocations: 79, Bytes: 5700}},
		{name: "the leader", server: leader, limit: heapCost{Allocations: 191, Bytes: 21700}},
	}
	c := clienttest.Dial(t, client.Options{Servers: []string{followers[0].address}, SessionTimeout: time.Minute})
	value := make([]byte, 1024)
	_, err := c.Create(wait.Context(t), "/key", value, wire.OpenACL, wire.ModePersistent)
	require.NoError(t, err)
	// LevelDB writes the first 4 MiB of a new WAL, at a cost that does not recur.
	for range 64 {
		_, err := c.Set(wait.Context(t), "/key", make([]byte, 100<<10), -1)
		require.NoError(t, err)
	}

	// Each write is logged and applied everywhere before the next, so that none shares a batch. Ticks, and the extra
	// commit to a follower that is late, only add to a write's cost, and do so more often on a busy machine. The
	// cheapest writes have neither.
	const writesPerRound, maxRounds = 50, 40
	for round, pending := 1, len(roles); pending > 0 && round <= maxRounds; round++ {
		costs := make([][]heapCost, len(roles))
		for range writesPerRound {
			stat, err := c.Set(wait.Context(t), "/key", value, -1)
			require.NoError(t, err)
			for i, role := range roles {
				costs[i] = append(costs[i], role.server.costUpTo(stat.Mzxid))
			}
		}
		for i := range roles {
			switch role, got := &roles[i], firstDecile(costs[i]); {
			case role.passed:
			case got.isWithin(role.limit):
				t.Logf("round %d: %s: %+v", round, role.name, got)
				role.passed = true
				pending--
			case round == maxRounds:
				t.Errorf("a write costs %s %+v, want at most %+v", role.name, got, role.limit)
			}
		}
	}
}

func firstDecile(costs []heapCost) heapCost {
	var allocations, bytes []uint64
	for _, c := range costs {
		allocations = append(allocations, c.Allocations)
		bytes = append(bytes, c.Bytes)
	}
	slices.Sort(allocations)
	slices.Sort(bytes)
	return heapCost{Allocations: allocations[len(costs)/10], Bytes: bytes[len(costs)/10]}
}

var meteredServerFlag = flag.String("metered-server", "", "run as a meteredServer: its index, and the three quorum ports")

// meteredServer is a server in a process of its own. It first prints its role and its client address. Then it answers
// each zxid on its standard input, as soon as it has logged and applied that, with its total heapCost.
type meteredServer struct {
	t       *testing.T
	in      io.Writer
	out     *bufio.Reader
	address string
	total   heapCost
}

func startMeteredEnsemble(t *testing.T) (followers []*meteredServer, leader *meteredServer) {
	ports := freePorts(t, 3)
	var servers []*meteredServer
	for i := range ports {
		cmd := exec.Command(os.Args[0], "-test.run=^TestCost_LoneWriteOnThreeServers$",
			fmt.Sprintf("-metered-server=%d %d %d %d", i, ports[0], ports[1], ports[2]))
		cmd.Stderr = os.Stderr
		in, err := cmd.StdinPipe()
		require.NoError(t, err)
		out, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		s := &meteredServer{t: t, in: in, out: bufio.NewReader(out)}
		t.Cleanup(func() {
			require.NoError(t, in.Close())
			output, _ := io.ReadAll(s.out) // only for the message
			if err := cmd.Wait(); err != nil {
				t.Errorf("server %d: %v\n%s", i+1, err, output)
			}
		})
		servers = append(servers, s)
	}
	for _, s := range servers {
		var role string
		_, err := fmt.Fscanln(s.out, &role, &s.address)
		require.NoError(t, err)
		if role == "leader" {
			leader = s
		} else {
			followers = append(followers, s)
		}
	}
	if len(followers) != 2 {
		t.Fatalf("the ensemble has %d followers, want 2", len(followers))
	}
	return followers, leader
}

// costUpTo waits until the server has logged and applied a zxid, and returns what it has allocated since the last call.
func (s *meteredServer) costUpTo(z wire.Zxid) heapCost {
	before := s.total
	require.NoError(s.t, binary.Write(s.in, binary.BigEndian, z))
	require.NoError(s.t, binary.Read(s.out, binary.BigEndian, &s.total))
	return heapCost{Allocations: s.total.Allocations - before.Allocations, Bytes: s.total.Bytes - before.Bytes}
}

// runMeteredServer is the process of a meteredServer. Its loop must not allocate.
func runMeteredServer(t *testing.T, arguments string) {
	var self int
	var ports [3]int
	_, err := fmt.Sscan(arguments, &self, &ports[0], &ports[1], &ports[2])
	require.NoError(t, err)
	e := newEnsemble(t, len(ports), func(cfg *config.Config) {
		cfg.TickTime = time.Minute // for fewer ticks
		cfg.MinSessionTimeout = time.Minute
	})
	for i, port := range ports {
		e.configs[self].Servers[i].QuorumPort = port
	}
	e.start(self)
	wait.Until(t, "the server serves", func() bool { return e.mode(self) != "" })
	var logged atomic.Uint64
	onSync := func(z wire.Zxid, _ int, _ time.Duration) { logged.Store(uint64(z)) }
	e.roles[self].Disk.OnSync.Store(&onSync)
	fmt.Println(e.mode(self), e.servers[self].Addr())

	var stats runtime.MemStats
	for buffer := make([]byte, 16); ; {
		if _, err := io.ReadFull(os.Stdin, buffer[:8]); err != nil {
			return // the test has ended
		}
		deadline := time.Now().Add(testTimeout)
		for z := binary.BigEndian.Uint64(buffer); min(logged.Load(), e.roles[self].State.AppliedZxid.Load()) < z; time.Sleep(100 * time.Microsecond) {
			if time.Now().After(deadline) {
				t.Fatalf("the server has not logged and applied %v", wire.Zxid(z))
			}
		}
		runtime.ReadMemStats(&stats)
		binary.BigEndian.PutUint64(buffer, stats.Mallocs)
		binary.BigEndian.PutUint64(buffer[8:], stats.TotalAlloc)
		if _, err := os.Stdout.Write(buffer); err != nil {
			t.Fatal(err)
		}
	}
}
