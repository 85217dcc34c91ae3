package wal

import (
	"testing"
	"time"

	"troupe/bench/servers/servertest"
)

// skipUnderRace skips, under the race detector, a test that makes a LevelDB compaction fail. LevelDB then has a
// harmless race: the waiting caller closes the channel on which the compaction sends its result.
func skipUnderRace(t *testing.T) {
	if raceDetector {
		t.Skip("LevelDB closes a channel beside a send when a compaction fails")
	}
}

// rounds returns the number of repetitions for a short or a long test run.
func rounds(short, long int) int {
	if servertest.LongEnabled() {
		return long
	}
	return short
}

// settles polls the size on disk until it is at most limit.
func settles(t *testing.T, what string, size func() int64, limit int64) {
	t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for size() > limit {
		if time.Now().After(deadline) {
			t.Fatalf("%s: %d bytes on disk, want at most %d", what, size(), limit)
		}
		time.Sleep(time.Millisecond)
	}
}
