package checks

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"troupe/bench/internal/history"
	"troupe/wire"
)

// TickTime is the tickTime of all servers.
const TickTime = 2 * time.Second

// sessionLife is what is known about a session's lifetime. Times are from the start of the run, and 0 if the event has
// not happened.
type sessionLife struct {
	path            string // path of the session's ephemeral znode
	timeout         time.Duration
	createdAt       time.Duration // when the create of the ephemeral was acknowledged
	aliveUntil      time.Duration // the earliest time at which the session may expire, given its answered requests
	closeSentAt     time.Duration // when the client sent closeSession
	endedAt         time.Duration // when the session ended: by a close, a dropped connection or expiry
	closed          bool          // the close was acknowledged
	watches         bool          // the session has set a watch
	expiryNoticedAt time.Duration // when the client learned that the session had expired

	create, lastHeard, end *history.Op // the operations behind these times
}

// sessionLives returns what the history shows about each session's lifetime, by session number.
func sessionLives(e *RunRecord) map[int]*sessionLife {
	all := make(map[int]*sessionLife)
	for i := range e.Ops {
		o := &e.Ops[i]
		l := all[o.Session]
		if l == nil {
			l = &sessionLife{}
			all[o.Session] = l
		}
		switch o.Kind {
		case history.CreateEphemeral:
			l.path, l.timeout = o.Path, o.Timeout
			l.aliveUntil = o.Timeout // the session has begun within the run
			l.lastHeard = o
			if o.Outcome == history.Succeeded {
				l.createdAt = o.End
				l.create = o
			}
		case history.Close:
			l.end = o
			l.closeSentAt, l.endedAt, l.closed = o.Start, o.End, o.Outcome == history.Succeeded
		case history.Watch, history.AddWatch:
			l.watches = true
		case history.DropConnection:
			l.end = o
			l.endedAt = o.End
		case history.SessionExpired:
			l.end = o
			l.expiryNoticedAt, l.endedAt = o.End, o.End
		}
		if o.Outcome != history.Succeeded || o.IsEvent() || o.Kind == history.Close {
			continue
		}
		if until := o.Start + e.leaseAfter(o, l.timeout); until > l.aliveUntil {
			l.aliveUntil = until
			l.lastHeard = o
		}
	}
	return all
}

// checkSessionLifetimes checks that an ephemeral znode exists while its session is alive, and is deleted once the session is closed
// or has timed out. A leader change may restart every session's timeout.
func checkSessionLifetimes(e *RunRecord) (found []Violation) {
	changes := leaderChanges(e)
	of := make(map[string]*sessionLife)
	all := sessionLives(e)
	for _, number := range slices.Sorted(maps.Keys(all)) {
		l := all[number]
		of[l.path] = l
		if e.LocalSessions && l.createdAt == 0 {
			continue // it may still have been local, and then it expires as soon as its client moves to another server
		}
		if l.expiryNoticedAt > 0 && l.timeout > 0 && l.expiryNoticedAt < l.aliveUntil {
			found = append(found, violationf("session %d, last active at %v or later, has expired by %v, before its timeout of %v",
				number, l.lastHeard.Start, l.expiryNoticedAt, l.timeout).seenBy(l.end, l.lastHeard))
		}
	}
	for i := range e.Ops {
		o := &e.Ops[i]
		l := of[o.Path]
		if o.Kind != history.ReadEphemeral || o.Outcome != history.Succeeded || l == nil || l.createdAt == 0 {
			continue
		}
		due := max(l.endedAt, lastAtOrBefore(changes, o.Start)) + l.timeout*3/2 + TickTime
		if l.watches && e.isNearOutage(l.endedAt) { // the server may have missed the close, and gone on sending events
			due += l.timeout / 2
		}
		switch there := o.Czxid != 0; {
		case there && l.closed && o.Start > l.endedAt:
			found = append(found,
				violationf("%s exists on %s at %v, but its session was closed at %v", o.Path, o.Server, o.Start, l.endedAt).seenBy(o, l.end))
		case there && l.endedAt > 0 && o.Start > due:
			found = append(found,
				violationf("%s exists on %s at %v, but its session was last heard from at %v and should have expired by %v",
					o.Path, o.Server, o.Start, l.endedAt, due).seenBy(o, l.end))
		case !there && o.Start > l.createdAt && (l.closeSentAt == 0 || o.End < l.closeSentAt) && o.End < l.aliveUntil:
			found = append(found,
				violationf("%s is missing on %s at %v, but its session was heard from at %v or later and has a timeout of %v",
					o.Path, o.Server, o.End, l.lastHeard.Start, l.timeout).seenBy(o, l.create, l.lastHeard))
		}
	}
	return found
}

// leaseAfter returns for how long after an answered request was sent its session cannot expire. Without a fault, that is
// the timeout. A server that fails or is partitioned may not have forwarded the last half tick of heartbeats to the
// leader. It also goes on answering reads that no leader hears of, but never those of an expired session.
func (e *RunRecord) leaseAfter(o *history.Op, timeout time.Duration) time.Duration {
	switch {
	case !e.isNearOutage(o.Start):
		return timeout
	case o.IsLocalRead():
		return 0
	}
	return timeout - TickTime/2
}

// isNearOutage reports whether a time is during an outage, or at most half a tick before one.
func (e *RunRecord) isNearOutage(at time.Duration) bool {
	if e.RecoveryErr != nil { // the last outage has no end
		return true
	}
	return slices.ContainsFunc(e.Outages, func(f Outage) bool { return f.Start <= at+TickTime/2 && at <= f.End })
}

// leaderChanges returns the sorted times at which the ensemble had no leader or a new leader.
func leaderChanges(e *RunRecord) (at []time.Duration) {
	last := 0
	for _, s := range e.LeaderObservations {
		if s.LeaderID == 0 || s.LeaderID != last {
			at = append(at, s.At)
		}
		last = s.LeaderID
	}
	epoch := wire.Epoch(0) // a new epoch counts as a leader change, even if the same server leads again
	for i := range e.Ops {
		if o := &e.Ops[i]; o.Zxid.Epoch() > epoch {
			epoch = o.Zxid.Epoch()
			at = append(at, o.End)
		}
	}
	slices.Sort(at)
	return at
}

// lastAtOrBefore returns the latest of the sorted times that is at or before the given time, or 0 if there is none.
func lastAtOrBefore(times []time.Duration, at time.Duration) time.Duration {
	i, found := slices.BinarySearchFunc(times, at, cmp.Compare)
	if found {
		return at
	}
	if i == 0 {
		return 0
	}
	return times[i-1]
}

// checkNoEphemeralsLeft reports every ephemeral znode in the final trees. None may be left, since all sessions have ended.
func checkNoEphemeralsLeft(e *RunRecord) (found []Violation) {
	for _, server := range slices.Sorted(maps.Keys(e.FinalTrees)) {
		for p, n := range e.FinalTrees[server] {
			if n.Stat.EphemeralOwner != 0 {
				found = append(found, violationf("ephemeral %s of session %#x still exists on %s", p, n.Stat.EphemeralOwner, server))
			}
		}
	}
	return found
}
