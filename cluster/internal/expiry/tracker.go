// Package expiry decides when sessions expire. It reads no clock: the caller passes the time, as a monotonic duration
// since an arbitrary origin.
//
// As in ZooKeeper's ExpiryQueue, sessions are bucketed by the tick at which they expire, so a tick examines only its
// own bucket.
package expiry

import (
	"math"
	"slices"
	"time"

	"troupe/wire"
)

// Tracker tracks the timeout and expiry time of each session.
type Tracker struct {
	tick       time.Duration
	now        time.Duration // time of the last Tick or Hold
	totalStall time.Duration // total time for which this server was stalled; it does not count against sessions
	held       time.Duration // the part of totalStall that Hold has added since the last Tick
	sessions   map[wire.SessionID]*entry
	// Invariant: each tracked session is in exactly one bucket, and no bucket but overdue is below next.
	buckets         map[int64]map[wire.SessionID]struct{}
	next            int64 // the next bucket whose sessions expire
	lastTickSkipped bool  // the last tick was late, and expired no session
}

// overdue is the bucket of the sessions whose timeouts have ended, and which are still tracked.
const overdue = -2

type entry struct {
	timeout          time.Duration
	activeAt         time.Duration // the last Add or Touch; stalls do not move it
	bucket           int64
	restartedByStall bool // a stall restarted the timeout, and the client has been silent since
}

// NewTracker returns a Tracker without sessions. Tick will be called every tick.
func NewTracker(tick, now time.Duration) *Tracker {
	t := &Tracker{tick: tick, now: now, sessions: make(map[wire.SessionID]*entry),
		buckets: make(map[int64]map[wire.SessionID]struct{})}
	t.next = t.bucketAt(now)
	return t
}

// bucketAt returns the number of the first tick at or after a time.
func (t *Tracker) bucketAt(at time.Duration) int64 { return int64((at + t.tick - 1) / t.tick) }

// Add starts tracking a session, or restarts a tracked session with a new timeout. now may lie between two ticks.
func (t *Tracker) Add(id wire.SessionID, timeout, now time.Duration) {
	e := t.sessions[id]
	if e == nil {
		e = &entry{bucket: -1}
		t.sessions[id] = e
	}
	e.timeout = timeout
	e.activeAt = now
	e.restartedByStall = false
	t.assignBucket(id, e, now-t.totalStall)
}

// Touch restarts a session's timeout on client activity. It reports whether the session is tracked.
func (t *Tracker) Touch(id wire.SessionID, now time.Duration) bool {
	e := t.sessions[id]
	if e == nil {
		return false
	}
	e.activeAt = now
	e.restartedByStall = false
	t.assignBucket(id, e, now-t.totalStall)
	return true
}

// assignBucket puts a session into the bucket in which its timeout ends.
func (t *Tracker) assignBucket(id wire.SessionID, e *entry, now time.Duration) {
	t.moveToBucket(id, e, max(t.bucketAt(now+e.timeout), t.next))
}

func (t *Tracker) moveToBucket(id wire.SessionID, e *entry, b int64) {
	if b == e.bucket {
		return
	}
	t.removeFromBucket(id, e)
	e.bucket = b
	in := t.buckets[b]
	if in == nil {
		in = make(map[wire.SessionID]struct{})
		t.buckets[b] = in
	}
	in[id] = struct{}{}
}

// removeFromBucket removes a session from its bucket.
func (t *Tracker) removeFromBucket(id wire.SessionID, e *entry) {
	if in := t.buckets[e.bucket]; in != nil {
		delete(in, id)
		if len(in) == 0 {
			delete(t.buckets, e.bucket)
		}
	}
}

// Has reports whether a session is tracked.
func (t *Tracker) Has(id wire.SessionID) bool { return t.sessions[id] != nil }

// Remove forgets a session.
func (t *Tracker) Remove(id wire.SessionID) {
	if e := t.sessions[id]; e != nil {
		t.removeFromBucket(id, e)
		delete(t.sessions, id)
	}
}

// Len is the number of sessions tracked.
func (t *Tracker) Len() int { return len(t.sessions) }

// longPause is the length of a server stall after which a session's timeout restarts, provided that the stall also
// lasted a third of that timeout. The client may have dropped its connection, and needs time to reconnect.
const longPause = time.Second

// isRestartedBy reports whether a stall that exceeds longPause restarts the session's timeout.
func (e *entry) isRestartedBy(stall time.Duration) bool {
	return !e.restartedByStall && stall >= e.timeout/3
}

// Remainder is what is left of a session's timeout. The zero value is that of an expired session.
type Remainder struct {
	isTracked        bool
	left             time.Duration
	silence          time.Duration // since the last activity, stalls included
	restartedByStall bool
}

// LastTick returns the time of the last Tick.
func (t *Tracker) LastTick() time.Duration { return t.now - t.held }

// Remainder returns what was left of a tracked session's timeout at the last Tick.
func (t *Tracker) Remainder(id wire.SessionID) Remainder {
	e := t.sessions[id]
	return Remainder{isTracked: true, left: t.timeLeft(e, t.now), silence: t.LastTick() - e.activeAt, restartedByStall: e.restartedByStall}
}

func (t *Tracker) timeLeft(e *entry, now time.Duration) time.Duration {
	if e.bucket == overdue {
		return 0
	}
	return time.Duration(e.bucket)*t.tick + t.totalStall - now
}

// Continue shortens the timeout of a session that was just added to its remainder in another Tracker. The time between the two
// counts as a stall.
func (t *Tracker) Continue(id wire.SessionID, r Remainder, stall, now time.Duration) {
	e := t.sessions[id]
	e.activeAt = now - stall - r.silence
	if !r.isTracked {
		e.activeAt = math.MinInt64 / 2 // nothing may delay an expiry that has been decided
	}
	e.restartedByStall = r.restartedByStall
	if stall > longPause && e.isRestartedBy(stall) {
		e.restartedByStall = true
		return
	}
	elapsed := max(e.timeout-r.left, 0)
	t.assignBucket(id, e, now-t.totalStall-elapsed)
}

// Hold replaces a Tick while clients' activity cannot reach this server. The time since the last call counts as a stall.
func (t *Tracker) Hold(now time.Duration) {
	elapsed := max(now-t.now, 0)
	t.now += elapsed
	t.held += elapsed
	t.totalStall += elapsed
}

// Tick is like MarkOverdue, but removes and returns the overdue sessions.
func (t *Tracker) Tick(now time.Duration) []wire.SessionID {
	t.MarkOverdue(now)
	return t.TakeOverdue(always)
}

func always(wire.SessionID, time.Duration) bool { return true }

// MarkOverdue advances the clock. The sessions whose timeouts end become overdue, until they are touched or taken.
//
// If it is called more than one tick late, this server was stalled, and the delay does not count against sessions. If it is
// more than a quarter tick late, it marks nothing, so that queued heartbeats are handled first; but it never skips twice in a row.
func (t *Tracker) MarkOverdue(now time.Duration) {
	late := now - t.now - t.tick
	t.now = max(now, t.now)
	if late > t.tick {
		t.totalStall += late
	}
	stall := t.held + max(late, 0)
	t.held = 0
	if stall > max(longPause, t.tick) {
		for id, e := range t.sessions {
			if e.isRestartedBy(stall) {
				e.restartedByStall = true
				t.assignBucket(id, e, t.now-t.totalStall)
			}
		}
	}
	t.lastTickSkipped = late > t.tick/4 && !t.lastTickSkipped
	if !t.lastTickSkipped {
		t.markOverdueUntil(t.now - t.totalStall)
	}
}

// HasOverdue reports whether any session is overdue.
func (t *Tracker) HasOverdue() bool { return len(t.buckets[overdue]) > 0 }

// TakeOverdue removes and returns the overdue sessions that pass a test, which also gets the time of their last activity.
func (t *Tracker) TakeOverdue(expires func(id wire.SessionID, activeAt time.Duration) bool) (expired []wire.SessionID) {
	for id := range t.buckets[overdue] {
		if expires(id, t.sessions[id].activeAt) {
			expired = append(expired, id)
			t.Remove(id)
		}
	}
	slices.Sort(expired) // keeps simulations deterministic
	return expired
}

// EachTimeToExpiry calls f for every session, in no particular order, with the time until it expires if its client stays
// silent.
func (t *Tracker) EachTimeToExpiry(now time.Duration, f func(id wire.SessionID, left time.Duration)) {
	for id, e := range t.sessions {
		f(id, t.timeLeft(e, now))
	}
}

// Advance skips the clock forward as if no client had been active. It removes and returns the sessions that have
// expired, or would expire within grace.
func (t *Tracker) Advance(by, grace time.Duration) []wire.SessionID {
	t.totalStall -= by
	for _, e := range t.sessions {
		e.activeAt -= by
	}
	t.markOverdueUntil(t.now - t.totalStall + grace)
	return t.TakeOverdue(always)
}

// markOverdueUntil marks the sessions whose timeouts end at or before until.
func (t *Tracker) markOverdueUntil(until time.Duration) {
	for last := int64(until / t.tick); t.next <= last; t.next++ {
		for id := range t.buckets[t.next] {
			t.moveToBucket(id, t.sessions[id], overdue)
		}
	}
}
