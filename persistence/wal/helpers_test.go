package wal

import (
	"testing"
	"time"

	"troupe/bench/servers/servertest"
)

// skipUnderRace skips tests in which LevelDB's compaction fails, since the race detector would
// report LevelDB: the caller that waits for the compaction closes the channel on which the
// compaction may still answer, and the compaction recovers from that.
func skipUnderRace(t *testing.T) {
	if raceDetector {
		t.Skip("LevelDB closes a channel beside a send when a compaction fails")
	}
}

// rounds returns how often a test repeats something: less often in its short form.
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
			t.Fatalf("%s: %d bytes on disk, not %d", what, size(), limit)
		}
		time.Sleep(time.Millisecond)
	}
}
