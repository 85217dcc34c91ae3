package service

import (
	"cmp"
	"slices"
	"time"
)

// Recovery decides when to stop waiting for a service after a fault.
type Recovery struct {
	tracker *Tracker
	limit   time.Duration
	began   time.Duration
	since   map[failureKey]time.Duration // from when each failure has been found in every comparison
}

type failureKey struct {
	kind Kind
	path string
}

// NewRecovery begins a wait. A failure counts when it has lasted for limit.
func (t *Tracker) NewRecovery(limit time.Duration) *Recovery {
	return &Recovery{tracker: t, limit: limit, began: t.now()}
}

// Poll compares the service with its baseline. When the wait is over, the failures that have not lasted become doubts. If
// failures only take turns, that is after twice the limit.
func (r *Recovery) Poll() (found []Finding, isOver bool) {
	t := r.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	found = t.compare()
	r.noteFailures(found, now)
	hasLasted := func(f Finding) bool { return f.IsFailure() && now-r.since[failureKey{f.Kind, f.Path}] >= r.limit }
	mayBeRetried := func(z *znode) bool { return z.isReplyLost && now-z.createdAt < renewalTime }
	hasRecovered := len(r.since) == 0 && !slices.ContainsFunc(t.heldZnodes(), mayBeRetried)
	if !hasRecovered && !slices.ContainsFunc(found, hasLasted) && (now-r.began)/2 < r.limit {
		return found, false
	}
	for i, f := range found {
		if !hasLasted(f) {
			found[i].Kind = Doubt
		}
		if f.IsGivenUp { // it has turned out to be a lock that is held for long
			delete(t.baseline.znodes, f.Path)
		}
	}
	return found, true
}

func (r *Recovery) noteFailures(found []Finding, now time.Duration) {
	since := make(map[failureKey]time.Duration)
	for _, f := range found {
		if key := (failureKey{f.Kind, f.Path}); f.IsFailure() {
			since[key] = cmp.Or(r.since[key], now)
		}
	}
	r.since = since
}
