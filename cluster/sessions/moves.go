package sessions

import (
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// A resumed connection logs a claim, so that no later leader accepts the writes of the session's older connections. That
// consumes a zxid, which ZooKeeper does not. So the leader tells the connection's server if it has proof that no older connection
// is left, as it usually has in a healthy ensemble. The proof needs no new kind of message:
//
//	leader to a learner that joins   a SessionMovedNotice for session 0, which asks it to echo all notices
//	leader to the previous server    the usual notice; the echo proves that the older connection is closed
//	leader to the new server         a notice for session 0 with the new generation, before the OpenSessionReply: no claim is needed

// heldResumption is a reply that waits for the echo from the session's previous server.
type heldResumption struct {
	to       wire.ServerID
	reply    *peermsg.OpenSessionReply
	previous attachment
	until    time.Duration
	// longerTimeout is set if the connection gets a longer timeout than the log has. Later leaders must know it, so the session
	// is created again, which keeps its ephemerals, and the client is answered only then.
	longerTimeout *wire.CreateSession
}

// maxHold returns how long a reply may wait for an echo. The echo only saves a zxid, and the client has often left its server
// because that server is slow or paused. A longer PeerTimeout says that healthy servers may be slower than that.
func (l *Leader) maxHold(timeoutMillis int32) time.Duration {
	return min(time.Duration(timeoutMillis)*time.Millisecond/8, max(250*time.Millisecond, l.PeerTimeout/4))
}

// answerResumption answers a request to resume a session, or holds the reply. The notices of the move precede it.
func (l *Leader) answerResumption(h heldResumption, effects []Effect) []Effect {
	previous := h.previous
	switch {
	case !previous.isSole || !l.serves(previous.server, previous.join):
		return l.release(h, false, effects)
	case previous.server == l.self, previous.server == h.to:
		return l.release(h, true, effects)
	case l.echoes[previous.server] != previous.join:
		return l.release(h, false, effects)
	}
	l.held = append(l.held, h)
	return effects
}

// release sends a reply to a resumption. isSole says that the session has no other connection.
func (l *Leader) release(h heldResumption, isSole bool, effects []Effect) []Effect {
	r := h.reply
	switch {
	case !l.table.tracker.Has(r.Session):
		r.Session = 0
		r.Generation = 0
	case isSole:
		l.table.markSole(r.Session, r.Generation)
		effects = append(effects, Send{h.to, &peermsg.SessionMovedNotice{JoinAttemptID: r.JoinAttemptID, Generation: r.Generation}})
	}
	r.IsNew = r.Session != 0 && h.longerTimeout != nil
	effects = append(effects, Send{h.to, r})
	if r.IsNew {
		effects = append(effects, proposeSession(r, h.longerTimeout))
	}
	return effects
}

// releaseIf sends the held replies that match.
func (l *Leader) releaseIf(matches func(heldResumption) bool, isSole bool, effects []Effect) []Effect {
	var due []heldResumption
	l.held = slices.DeleteFunc(l.held, func(h heldResumption) bool {
		if !matches(h) {
			return false
		}
		due = append(due, h)
		return true
	})
	for _, h := range due {
		effects = l.release(h, isSole, effects)
	}
	return effects
}

// onEcho handles a learner's confirmation of a SessionMovedNotice.
func (l *Leader) onEcho(from wire.ServerID, m *peermsg.SessionMovedNotice, now time.Duration, effects []Effect) []Effect {
	if m.Session == 0 {
		l.echoes[from] = m.JoinAttemptID
		if m.Generation == 0 {
			return l.onRequestedEcho(from, m.JoinAttemptID, now, effects)
		}
		return effects
	}
	return l.releaseIf(func(h heldResumption) bool {
		return h.previous.server == from && h.reply.Session == m.Session && h.reply.Generation == m.Generation
	}, true, effects)
}

// ReleaseOverdueResumptions answers the resumptions whose echo is not coming. It must be called with each Tick, and when a
// learner has left.
func (l *Leader) ReleaseOverdueResumptions(now time.Duration) []Effect {
	return l.releaseIf(func(h heldResumption) bool { return now >= h.until || !l.serves(h.previous.server, h.previous.join) }, false, nil)
}

// Echo returns the confirmation of a notice that the server has passed on to its tree, or nil if the leader wants none.
func (f *Forwarder) Echo(m *peermsg.SessionMovedNotice) *peermsg.SessionMovedNotice {
	if m.JoinAttemptID != f.join {
		return nil
	}
	f.echoes = f.echoes || m.Session == 0
	if !f.echoes {
		return nil
	}
	return m
}
