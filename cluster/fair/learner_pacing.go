package fair

import (
	"maps"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// A learner acknowledges a record before it applies it. If it applies large multis more slowly than the leader, its
// apply queue grows with each of them, and delays all of its clients. Learners therefore report their apply latency,
// and a heavy write keeps occupying the leader's window until the slowest learner is expected to have applied it. The
// reports do not include network delay, so a distant learner slows nobody down.
const (
	// heavyWrite is the cost from which a write is paced.
	heavyWrite = 512
	// A learner gets 1/headroom more time than it has reported, because a queue that is always busy never drains.
	headroomDivisor = 4
	// maxPauseFactor limits the pause, as a multiple of the write's latency at the leader. One very slow learner thus
	// cannot stop heavy writes.
	maxPauseFactor = 2
	// reportLifetime is how long a learner's report counts.
	reportLifetime = time.Second
)

// IsHeavy reports whether a learner has to report how long it takes to apply these records.
func IsHeavy(records []schema.Record) bool { return WriteCost(records) >= heavyWrite }

// applyLatencies holds the last report of each learner.
type applyLatencies map[wire.ServerID]applyLatency

type applyLatency struct{ latency, reportedAt time.Duration }

// lingerTime returns how long a write should stay in the window after the leader has applied it with the given latency.
func (a applyLatencies) lingerTime(cost int, latency time.Duration) (pause time.Duration) {
	if cost < heavyWrite {
		return 0
	}
	for _, report := range a {
		pause = max(pause, report.latency+report.latency/headroomDivisor-latency)
	}
	return min(pause, maxPauseFactor*latency)
}

func (a applyLatencies) expire(now time.Duration) {
	maps.DeleteFunc(a, func(_ wire.ServerID, r applyLatency) bool { return now-r.reportedAt > reportLifetime })
}
