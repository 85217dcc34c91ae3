//go:build integration

package power

import (
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/clients"
	"troupe/bench/tests/internal/disk"
	"troupe/bench/tests/servertest"
)

// checkpoint matches the recorded disk operation that makes a checkpoint durable.
const checkpoint = `^sync .*/state[.0-9]*/MANIFEST`

// TestFirstStart_SurvivesPowerLoss: power is lost while a new server creates its directories, with their parents, and
// serves its first clients.
func TestFirstStart_SurvivesPowerLoss(t *testing.T) {
	s := newSite(t, 1)
	s.set(0, "dataDir="+s.path(0, "var/lib/data"), "dataLogDir="+s.path(0, "fast/lib/log"))
	s.mount()
	require.NoError(s.T, s.start(0))
	s.write(0)
	s.awaitWrites(5)
	s.simulateLosses(powerLossPlan{defaultCount: 2, check: s.recovers})
}

// TestCheckpoint_SurvivesPowerLoss: a server writes checkpoints, starts again after a kill and after a stop, and writes
// more.
func TestCheckpoint_SurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 1, "snapCount=20")
	s.mount()
	require.NoError(s.T, s.start(0))
	from := s.steps()
	s.write(0)
	work := func() {
		s.awaitWrites(1)
		for range 2 {
			s.awaitDiskOp(s.steps(), checkpoint)
		}
		s.awaitWrites(2)
	}
	work()
	s.kill(0)
	require.NoError(s.T, s.start(0))
	work()
	require.NoError(s.T, s.running[0].Restart(wait.WithTimeout(s.T, waitTimeout)))
	work()
	s.simulateLosses(powerLossPlan{from: from, defaultCount: 5, check: s.recovers})
}

// TestSegmentRollover_SurvivesPowerLoss: the WAL outgrows its first LevelDB database and rolls over to a new segment,
// both before and after a kill.
func TestSegmentRollover_SurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 1)
	s.mount()
	require.NoError(s.T, s.start(0))
	s.writeAs(clients.Options{Servers: []string{s.addr(0)}, Writers: 1, PaddingBytes: 200 << 10})
	from := s.steps()
	s.awaitDiskOp(from, `^write \d+ bytes at [1-9]\d* of .*/segment.1/\d+.log`)
	s.awaitWrites(15)
	s.kill(0)
	require.NoError(s.T, s.start(0))
	s.awaitWrites(3)
	s.simulateLosses(powerLossPlan{from: from, check: s.recovers})
}

// TestSegmentWithoutZeros_SurvivesPowerLoss: large values go to a WAL segment that was not preallocated, so each
// write also changes the file's length. So do the small writes between them.
func TestSegmentWithoutZeros_SurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 1)
	s.mount()
	require.NoError(s.T, s.start(0))
	s.writeAs(clients.Options{Servers: []string{s.addr(0)}, Writers: 1, PaddingBytes: 100 << 10})
	s.awaitDiskOp(0, `^write \d{6} bytes at [1-9]\d* of .*/segment.1/\d+.log`)
	from := s.steps()
	s.awaitWrites(10)
	zeros := regexp.MustCompile(`^write \d{4,} bytes at 0 of .*/segment.1/\d+.log`) // the first batch is short
	for _, step := range s.disk.Steps() {
		if zeros.MatchString(step.String()) {
			t.Fatalf("the segment was preallocated: %v", &step)
		}
	}
	s.simulateLosses(powerLossPlan{from: from, defaultCount: 2, check: s.recovers})
}

// TestPowerLoss_CheckerFindsMissingSync: a server with forceSync=no acknowledges writes that it has not synced. They
// survive a kill, but the check must report them as lost after a power loss.
func TestPowerLoss_CheckerFindsMissingSync(t *testing.T) {
	s := newSite(t, 1)
	require.NoError(s.T, s.start(0)) // start once, so that the files exist and only the writes can be lost
	require.NoError(s.T, s.running[0].Stop(wait.WithTimeout(s.T, waitTimeout)))
	s.set(0, "forceSync=no")
	s.mount()
	require.NoError(s.T, s.start(0))
	s.write(0)
	s.awaitWrites(5)
	require.NoError(s.T, s.load.Stop())
	r := s.unmount()
	judged := func(loss disk.LossMode) error {
		return s.after(r.ImageAfterPowerLoss(len(r.Steps), loss), cutAfter(r, len(r.Steps), loss), s.recovers)
	}
	if err := judged(disk.LoseNothing); err != nil {
		t.Errorf("check after a kill = %v, want nil", err)
	}
	if err := judged(disk.LoseAll); err == nil || !strings.Contains(err.Error(), "was acknowledged") {
		t.Errorf("check after a power loss = %v, want lost acknowledged writes", err)
	}
}
