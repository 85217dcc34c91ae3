package sessions

import (
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// A client's library believes in its session for two thirds of the timeout after the last reply. The leader does not see all
// replies: a server that has lost its peers answers until the lease ends, and the disconnection may not reach the client.
//
// For example, a session has a timeout of 30 s, and its last touch arrives at 0 s. Its server is partitioned from the others,
// answers a ping at 20 s, and then loses the client too. The library gives up at 40 s, so an expiry at 30 s would give its lock
// a second holder.
//
// So a session whose timeout has ended is only overdue. It expires in one of two ways:
//
//   - Its server echoes a notice, which proves that no touch is missing. That takes one round trip. If the leader does not know
//     which server the client uses, all members must echo.
//   - Five thirds of the timeout have passed since its last touch: the lease, and the library's wait.
//
// An echo proves that only if the server also touches a session for what it sends long after the last touch: see NeedsTouch.

// libraryWait returns how long a client's library waits for a reply before it gives its connection up.
func libraryWait(timeout time.Duration) time.Duration { return timeout * 2 / 3 }

// MayBelieve reports whether a library that has been sent nothing for some time may still be using its connection.
func MayBelieve(timeout, quietFor time.Duration) bool {
	return quietFor <= libraryWait(timeout)+TimeoutSlack(timeout)
}

// NeedsTouch reports whether output, at some time after the last touch, could make a library believe in its session for longer
// than the leader waits. A third of the timeout would be exact. A quarter allows for clocks that differ in rate.
func NeedsTouch(timeout, sinceTouch time.Duration) bool { return sinceTouch > timeout/4 }

// coverage is the period in which a server has reported all activity of its clients. The zero value covers nothing.
type coverage struct {
	isKnown     bool
	from, until time.Duration
}

// provesSilence reports whether the library of a session can have had no recent reply from the server.
func (c coverage) provesSilence(timeout, activeAt, now time.Duration) bool {
	leaseEndIsCovered := c.until-activeAt >= timeout
	earlierRepliesAreOld := now-c.from >= libraryWait(timeout)+TimeoutSlack(timeout)
	return c.isKnown && leaseEndIsCovered && earlierRepliesAreOld
}

func (c coverage) intersect(o coverage) coverage {
	return coverage{isKnown: c.isKnown && o.isKnown, from: max(c.from, o.from), until: min(c.until, o.until)}
}

// reporter is what the leader knows about the touches of a learner, in one attempt to follow.
type reporter struct {
	join       peermsg.JoinAttemptID
	covered    coverage
	awaitsEcho bool // at most one request is unanswered, so an echo needs no id
	askedAt    time.Duration
}

// requestEcho sends a learner the notice for session 0, which changes nothing there. Its echo follows all earlier touches.
func (l *Leader) requestEcho(peer wire.ServerID, now time.Duration, effects []Effect) []Effect {
	r := l.reporters[peer]
	if r == nil || r.awaitsEcho {
		return effects
	}
	r.awaitsEcho = true
	r.askedAt = now
	return append(effects, Send{peer, &peermsg.SessionMovedNotice{JoinAttemptID: r.join}})
}

// RequestEchoes asks the learners for the proof that overdue sessions wait for. It must be called after each Tick.
func (l *Leader) RequestEchoes(now time.Duration) []Effect {
	if l.table == nil || !l.table.tracker.HasOverdue() {
		return nil
	}
	var effects []Effect
	l.learners.Each(func(peer wire.ServerID, _ peermsg.JoinAttemptID) { effects = l.requestEcho(peer, now, effects) })
	return effects
}

// onRequestedEcho handles the answer to requestEcho.
func (l *Leader) onRequestedEcho(from wire.ServerID, join peermsg.JoinAttemptID, now time.Duration, effects []Effect) []Effect {
	r := l.reporters[from]
	if r == nil || r.join != join || !r.awaitsEcho {
		return effects
	}
	r.awaitsEcho = false
	if !r.covered.isKnown {
		r.covered = coverage{isKnown: true, from: now}
	}
	r.covered.until = r.askedAt
	if !l.table.tracker.HasOverdue() || !l.learners.QuorumIsServing() || l.learners.HasSilentLearner() {
		return effects
	}
	if expired := l.expireOverdue(now); len(expired) > 0 {
		effects = append(effects, Expire{expired})
	}
	return effects
}

// coverageOf returns the period for which the leader has a server's touches.
func (l *Leader) coverageOf(server wire.ServerID, now time.Duration) coverage {
	if server == l.self {
		return coverage{isKnown: true, from: l.servingSince, until: now}
	}
	if r := l.reporters[server]; r != nil {
		return r.covered
	}
	return coverage{}
}

// expireOverdue removes and returns the overdue sessions in which no library can believe any more.
func (l *Leader) expireOverdue(now time.Duration) []wire.SessionID {
	t := l.table
	if !t.tracker.HasOverdue() {
		return nil
	}
	ofAll := l.coverageOf(l.self, now)
	ofAll.isKnown = !l.learners.HasAbsentMember()
	l.learners.Each(func(peer wire.ServerID, _ peermsg.JoinAttemptID) { ofAll = ofAll.intersect(l.coverageOf(peer, now)) })
	expired := t.tracker.TakeOverdue(func(id wire.SessionID, activeAt time.Duration) bool {
		a := t.attachments[id]
		timeout := time.Duration(a.timeoutMillis) * time.Millisecond
		covered := ofAll
		if a.host != wire.Nobody {
			covered = l.coverageOf(a.host, now)
		}
		return covered.provesSilence(timeout, activeAt, now) || now-activeAt >= timeout+libraryWait(timeout)
	})
	t.rememberExpiries(t.removeEnded(expired), now)
	return expired
}

// skipTime makes the servers' periods begin earlier, when a test server skips its clock forward.
func (l *Leader) skipTime(by time.Duration) {
	l.servingSince -= by
	for _, r := range l.reporters {
		r.covered.from -= by
	}
}
