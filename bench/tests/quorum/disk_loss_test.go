//go:build integration

package quorum

import (
	"strings"
	"testing"
	"time"

	"troupe/bench/clients"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// mark is the path of a znode that must survive the test.
const mark = "/mark"

// wantMarkKept fails the test unless the given servers (all by default) have equal trees with the znode at mark.
func (e *ensemble) wantMarkKept(servers ...int) {
	e.Helper()
	if tree := e.wantEqualTrees(servers...); tree[mark].Data != mark {
		e.Fatalf("the acknowledged write of %s is lost: got %+v", mark, tree[mark])
	}
}

// put creates a znode through a server.
func (e *ensemble) put(server int, path string) {
	e.Helper()
	create := e.creating(path, wire.ModePersistent)
	e.use(server, func(conn *client.Conn) error { return create(conn.API) })
}

// TestWipe_OneServerRejoins: a server that has lost its data comes back while the others serve, whoever leads.
func TestWipe_OneServerRejoins(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{})
	l := e.load(3, 10)
	for range 2 {
		l.awaitWrites(100)
		victim := e.leader()
		e.kill(victim)
		e.wipe(victim)
		e.up(victim)
		l.awaitWrites(100)
	}
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}

// TestWipe_WipedServerFormsNoQuorumWithStaleOne: with one server wiped and one with data down, the third must not form a quorum with the wiped one,
// or writes that the other two acknowledged would be lost.
func TestWipe_WipedServerFormsNoQuorumWithStaleOne(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{})
	e.put(2, "/before")
	e.kill(2) // this server misses the following writes
	e.put(0, mark)
	e.kill(0, 1)
	e.wipe(1)
	e.startWithoutWaiting(1, 2)
	refuse := func() bool { return e.serves(1) || e.serves(2) }
	e.never("a wiped server and one that was away serve", 2*time.Second, refuse)
	e.awaitLog(2, "too few of the reachable voters have their data")
	e.up(0)
	e.up()
	e.wantMarkKept()
}

// TestWipe_TwoWipedOfFiveServersDoNotCountTowardQuorum: two wiped servers and a stale one form no quorum. Nor do two
// wiped ones and two with data, since the wiped ones may have been needed for an acknowledged write.
func TestWipe_TwoWipedOfFiveServersDoNotCountTowardQuorum(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{Servers: 5})
	e.put(0, "/first")
	e.wantEqualTrees() // wait for replication: a server that stops with an empty log would count as having lost its data
	e.kill(3, 4)
	e.put(0, mark)
	e.kill(0, 1, 2)
	e.wipe(0, 1)
	e.startWithoutWaiting(0, 1, 3, 4)
	e.never("servers serve that may have forgotten what was acknowledged", 2*time.Second, func() bool {
		return e.serves(0) || e.serves(1) || e.serves(3) || e.serves(4)
	})
	e.awaitLog(3, "too few of the reachable voters have their data")
	e.up()
	e.wantMarkKept()
}

// TestWipe_TwoWipedOfFiveServersRejoinWhileOthersServe: both wiped servers rejoin.
func TestWipe_TwoWipedOfFiveServersRejoinWhileOthersServe(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{Servers: 5})
	l := e.load(5, 10)
	l.awaitWrites(100)
	victims := []int{e.leader(), e.others(e.leader())[0]}
	e.kill(victims...)
	e.wipe(victims...)
	l.awaitWrites(100)
	e.up(victims...)
	l.awaitWrites(100)
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}

// TestFirstStart_MajorityBootstraps: two empty servers bootstrap the ensemble, and the third joins later.
func TestFirstStart_MajorityBootstraps(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := plan(t, withShortInitLimit(mesh.Spec{}))
	e.up(0, 1)
	e.put(0, mark)
	e.up(2)
	e.wantMarkKept()
}

// TestBootstrap_MinorityIsUnavailable: a single server of three is unavailable, and logs why.
func TestBootstrap_MinorityIsUnavailable(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := plan(t, mesh.Spec{})
	e.startWithoutWaiting(0)
	e.awaitLog(0, "too few voters can be reached")
	if e.serves(0) {
		t.Error("a single server of three serves, want it unavailable")
	}
}

// TestClusterID_OtherEnsemblesServerIsRejected: a server with the data of another ensemble is refused, and both sides say so; the others serve.
func TestClusterID_OtherEnsemblesServerIsRejected(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "cluster_id_mismatch")
	e, other := start(t, mesh.Spec{}), start(t, mesh.Spec{})
	e.put(0, mark)
	e.wantEqualTrees()
	other.put(2, "/foreign") // an ensemble's cluster id is enforced only once it has logged a write
	e.stop(e.others()...)
	other.stop(other.others()...)
	e.replaceData(2, other.Dir(2))
	e.startWithoutWaiting(2)
	e.up(0, 1)
	e.never("the server with foreign data serves", time.Second, func() bool { return e.serves(2) })
	e.awaitLog(2, "ensemble")
	e.awaitLog(0, "cluster id mismatch")
	e.wantMarkKept(0, 1)
}

// TestLaggingFollower_GetsSnapshot: a follower that lags by more than the leader's retained log gets a snapshot.
func TestLaggingFollower_GetsSnapshot(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if minutes(t) == 0 {
		t.Skip("writes gigabytes, and needs an idle machine: set TROUPE_QUORUM_MINUTES")
	}
	e := start(t, mesh.Spec{Config: []string{"snapCount=500"}})
	victim := e.others(e.leader())[0]
	e.kill(victim)
	l := e.load(4, 100<<10)
	const enough = 4000 // number of 100 KiB writes: three times the retained WAL
	l.moreWithin(enough, 4*waitTimeout)
	l.end()
	// On shared CPUs and one disk, a follower logs no faster than the others, so it cannot catch up with a load that saturates them.
	steady := e.loadWith(clients.Options{Writers: 4, PaddingBytes: 100 << 10, ThinkTime: 40 * time.Millisecond})
	began := time.Now()
	e.up(victim)
	took := time.Since(began)
	e.awaitLog(victim, "the leader's snapshot is on disk")
	t.Logf("it was back after %v and %d transfers, while others wrote: %d writes of 100 KiB by now", took.Round(time.Millisecond),
		strings.Count(e.log(victim), "the leader's snapshot is on disk"), steady.AckedWrites())
	steady.awaitWrites(100)
	steady.end()
	tree := e.wantEqualTrees()
	l.checkAckedWrites(tree)
	steady.checkAckedWrites(tree)
}
