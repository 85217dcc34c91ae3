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
	since   map[findingKey]time.Duration // from when each finding has been in every comparison
}

type findingKey struct {
	about Kind
	path  string
}

func (f Finding) key() findingKey { return findingKey{about: f.About, path: f.Path} }

// NewRecovery begins a wait. A finding counts when it has lasted for limit.
func (t *Tracker) NewRecovery(limit time.Duration) *Recovery {
	return &Recovery{tracker: t, limit: limit, began: t.now()}
}

// Poll compares the service with its baseline. It leaves out the doubts with which the previous wait has ended, since those
// have had their time. The wait is over when a failure has lasted, or every finding has. If findings only take turns, it is
// over after twice the limit. The failures that have not lasted then become doubts.
func (r *Recovery) Poll() (found []Finding, isOver bool) {
	t := r.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	since := make(map[findingKey]time.Duration)
	reported := make(map[findingKey]bool)
	for _, f := range t.compare() {
		if !f.IsFailure() && t.reported[f.key()] {
			reported[f.key()] = true
			continue
		}
		since[f.key()] = cmp.Or(r.since[f.key()], now)
		found = append(found, f)
	}
	r.since = since
	t.reported = reported

	hasTimeLeft := func(f Finding) bool { return now-since[f.key()] < r.limit }
	mayBeRetried := func(z *znode) bool { return z.isReplyLost && now-z.createdAt < renewalTime }
	hasFailed := slices.ContainsFunc(found, func(f Finding) bool { return f.IsFailure() && !hasTimeLeft(f) })
	mayChange := slices.ContainsFunc(found, hasTimeLeft) || slices.ContainsFunc(t.heldZnodes(), mayBeRetried)
	if mayChange && !hasFailed && (now-r.began)/2 < r.limit {
		return found, false
	}
	for i, f := range found {
		if hasTimeLeft(f) {
			found[i].Kind = Doubt
		}
		found[i].At = now
		t.reported[f.key()] = true
	}
	return found, true
}
