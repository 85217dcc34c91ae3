//go:build integration

package quorum

import (
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestPause_LeaderIsReplacedAndRejoins: a leader that resumes after SIGSTOP finds a new leader and catches up. Its
// uncommitted proposals are discarded.
func TestPause_LeaderIsReplacedAndRejoins(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, withDefaultPeerTimeout(mesh.Spec{}))
	l := e.load(6, 10)
	rounds := 1
	if servertest.LongTestsEnabled() {
		rounds = 2
	}
	for begun, round := time.Now(), 0; round < rounds || time.Since(begun) < minutes(t); round++ {
		l.awaitWrites(200)
		leader := e.leader()
		elections := e.elections(leader)
		e.signal(syscall.SIGSTOP, leader)
		l.awaitWrites(200)
		e.signal(syscall.SIGCONT, leader)
		e.rejoins(leader, elections)
	}
	l.awaitWrites(200)
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}

// flood overwrites a few znodes through the leader as fast as possible, so that the tree does not grow.
func (e *ensemble) flood(leader, bytes int) (sets *atomic.Int64) {
	e.Helper()
	const sessions, each = 6, 8
	sets = new(atomic.Int64)
	data := make([]byte, bytes)
	for i := range sessions {
		conn := e.session(leader, waitTimeout)
		path := fmt.Sprintf("/flood%d", i)
		_, err := conn.Create(wait.WithTimeout(e.T, waitTimeout), path, nil, wire.OpenACL, wire.ModePersistent)
		require.NoError(e.T, err)
		var again func(client.Reply)
		again = func(r client.Reply) {
			if r.Err() == nil {
				sets.Add(1)
				// errors are ignored: the flood ends when the connection closes
				_ = conn.Go(&wire.SetData{Path: path, Data: data, Version: client.AnyVersion}, again)
			}
		}
		for range each {
			require.NoError(e.T, conn.Go(&wire.SetData{Path: path, Data: data, Version: client.AnyVersion}, again))
		}
	}
	return sets
}

// peakRSS returns a server's peak resident memory over at least d, and until done reports true.
func (e *ensemble) peakRSS(server int, d time.Duration, what string, done func() bool) (peak int64) {
	e.Helper()
	end := time.Now().Add(d)
	wait.Within(e.T, d+waitTimeout, what, func() bool {
		rss, err := e.Servers[server].RSS()
		require.NoError(e.T, err)
		peak = max(peak, rss)
		return time.Now().After(end) && done()
	})
	return peak
}

// TestPause_StalledFollowerDoesNotGrowLeaderMemory: while one follower is paused under full load, the others keep
// serving, and the leader does not buffer the follower's backlog in memory.
func TestPause_StalledFollowerDoesNotGrowLeaderMemory(t *testing.T) {
	servertest.SkipUnlessLong(t)
	// the quorum depends on the other follower, so the peer timeout is long
	e := start(t, mesh.Spec{Config: []string{"peerTimeout=4000"}})
	const bytes, most = 10 << 10, 100 << 20
	var pause, warm time.Duration
	if minutes(t) > 0 {
		pause, warm = time.Minute, 20*time.Second
	}
	leader := e.leader()
	victim := e.others(leader)[0]
	sets := e.flood(leader, bytes)
	before := e.peakRSS(leader, warm, "the leader is at work", func() bool { return sets.Load()*bytes > most })
	e.signal(syscall.SIGSTOP, victim)
	was, links := sets.Load(), strings.Count(e.log(leader), "link down")
	peak := e.peakRSS(leader, pause, "the follower is given up, and misses more than the leader may grow by", func() bool {
		return (sets.Load()-was)*bytes > most && strings.Count(e.log(leader), "link down") > links
	})
	written := sets.Load() - was
	e.signal(syscall.SIGCONT, victim)
	began := time.Now()
	wait.Within(e.T, waitTimeout, "the follower is back", func() bool { return e.mode(victim) == "follower" && e.elections(victim) > 1 })
	t.Logf("stopped while %d MiB were written: the leader's resident memory was at most %d MiB before and %d then; back after %v",
		written*bytes>>20, before>>20, peak>>20, time.Since(began).Round(time.Millisecond))
	if peak-before > most {
		t.Errorf("the leader's memory grew by %d MiB, want it bounded", (peak-before)>>20)
	}
	if mode := e.mode(leader); mode != "leader" {
		t.Errorf("the leader's mode is now %q, want leader", mode)
	}
}

// TestPartition_IsolatedLeaderStepsDown silently partitions the leader in one direction and, with TROUPE_LONG, in the
// other and in both. The others elect a new leader, the old one stops serving after syncLimit, and it rejoins afterwards.
func TestPartition_IsolatedLeaderStepsDown(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	spec := mesh.Spec{Partitionable: true,
		Config: []string{"syncLimit=3"}}
	e := start(t, withDefaultPeerTimeout(spec))
	l := e.load(6, 10)
	cuts := []func(leader int){
		func(leader int) { // the leader can send, but not receive
			for _, i := range e.others(leader) {
				e.BlockTraffic(i, leader)
			}
		},
		e.Isolate,
		func(leader int) { // the leader can receive, but not send
			for _, i := range e.others(leader) {
				e.BlockTraffic(leader, i)
			}
		},
	}
	if !servertest.LongTestsEnabled() {
		cuts = cuts[:1]
	}
	for _, cut := range cuts {
		l.awaitWrites(200)
		leader := e.leader()
		elections := e.elections(leader)
		cut(leader)
		wait.Within(e.T, waitTimeout, "another server is the only leader", func() bool {
			leading := e.ResponsiveServersInMode(e.ctx, "leader")
			return len(leading) == 1 && leading[0] != leader
		})
		l.awaitWrites(200)
		e.Heal()
		e.rejoins(leader, elections)
	}
	l.awaitWrites(200)
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}

// TestPartition_OneBrokenLinkIsTolerated: the ensemble serves although two of its three servers cannot reach each
// other.
func TestPartition_OneBrokenLinkIsTolerated(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, withDefaultPeerTimeout(mesh.Spec{Partitionable: true}))
	l := e.load(3, 10)
	l.awaitWrites(100)
	leader := e.leader()
	other := e.others(leader)[0]
	e.BlockTraffic(leader, other)
	e.BlockTraffic(other, leader)
	l.awaitWrites(500)
	e.Heal()
	e.up()
	wait.Within(e.T, waitTimeout, "all serve with one leader", func() bool {
		return len(e.ResponsiveServersInMode(e.ctx, "leader")) == 1 && len(e.ResponsiveServersInMode(e.ctx, "follower")) == 2
	})
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}
