//go:build integration

package quorum

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
)

// TestKill_MinorityUnderLoadLosesNoWrite kills and restarts leaders and followers, as many at once as the ensemble
// tolerates.
func TestKill_MinorityUnderLoadLosesNoWrite(t *testing.T) {
	for _, size := range []int{3, 5} {
		if size > 3 && !servertest.LongTestsEnabled() {
			break
		}
		t.Run(fmt.Sprint(size, " servers"), func(t *testing.T) {
			t.Parallel()
			e := start(t, mesh.Spec{Servers: size})
			l := e.load(2*size, 10)
			const rounds = 2 // one round kills the leader, the other only followers
			for begun, round := time.Now(), 0; round < rounds || time.Since(begun) < minutes(t); round++ {
				l.awaitWrites(200)
				victims := e.victims(round, (size-1)/2)
				e.kill(victims...)
				l.awaitWrites(200)
				e.up(victims...)
			}
			l.awaitWrites(200)
			l.end()
			l.checkAckedWrites(e.wantEqualTrees())
		})
	}
}

// victims chooses the servers to kill. Every other round includes the leader.
func (e *ensemble) victims(round, n int) []int {
	e.Helper()
	leader := e.leader()
	followers := e.others(leader)
	rand.Shuffle(len(followers), func(i, j int) { followers[i], followers[j] = followers[j], followers[i] })
	if round%2 == 0 {
		return append(followers[:n-1], leader)
	}
	return followers[:n]
}

// TestKill_KillingAllServersLosesNoWrite kills all servers at once: what was acknowledged is there when they come back.
func TestKill_KillingAllServersLosesNoWrite(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{})
	l := e.load(6, 10)
	l.awaitWrites(500)
	for range 2 {
		e.kill(e.others()...)
		e.up()
		l.awaitWrites(200)
	}
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}

// TestRollingRestart_LosesNoWrite restarts one server at a time with SIGTERM, the leader last.
func TestRollingRestart_LosesNoWrite(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{})
	l := e.load(6, 10)
	l.awaitWrites(200)
	leader := e.leader()
	for _, i := range append(e.others(leader), leader) {
		e.stop(i)
		l.awaitWrites(100)
		e.up(i)
		l.awaitWrites(100)
	}
	l.end()
	l.checkAckedWrites(e.wantEqualTrees())
}
