package sim

import (
	"time"

	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// touchSession records that the leader has restarted a session's timeout.
func (n *node) touchSession(id wire.SessionID) { delete(n.silentTicks, id) }

// noteReportedConnections records that a server has reported its connections, which restarts the timeouts of those that the
// leader has not known.
func (n *node) noteReportedConnections(all []peermsg.AttachedSession) {
	for _, a := range all {
		l := n.w.history.sessions[a.Session]
		if l == nil || a.Generation > l.ownerGeneration[n.slot] {
			n.touchSession(a.Session)
		}
	}
	n.w.history.onTimeoutsReported(n, all)
}

// keepDeadlines keeps the session timeouts of a leader whose role ends.
func (n *node) keepDeadlines() {
	if d := n.sessions.Deadlines(n.now()); d != nil {
		n.deadlines = d
		n.ledUntil = n.now()
		n.ledEpoch = n.leader.Epoch()
	}
}

// checkOverdue checks at each leader tick that the sessions of vanished clients expire in time. A pause of the leader
// may restart a session's timeout once.
func (w *world) checkOverdue(n *node) {
	mayBeDeposed := n.stuck != nil || w.history.last().Epoch() > n.leader.Epoch()
	if !n.sessions.IsInitialized() || !n.leader.QuorumIsServing() || n.leader.HasSilentLearner() || mayBeDeposed {
		return
	}
	if n.silentTicks == nil {
		n.silentTicks = make(map[wire.SessionID]int)
	}
	for id, l := range w.history.sessions {
		if !l.alive || n.closesProposed[id] {
			delete(n.silentTicks, id)
			continue
		}
		n.silentTicks[id]++
		longest := max(l.granted[n.slot], l.timeout) // a reported timeout counts only after a touch
		whole := longest + sessions.TimeoutSlack(longest)
		withoutEcho := max(whole, longest*5/3) // the leader waits for the library if a member cannot prove the client's silence
		if time.Duration(n.silentTicks[id])*tickInterval > withoutEcho+whole+time.Second {
			w.fail(SessionSemantics, "%v has not expired a session with timeout %v after %d ticks without a heartbeat: session %v", n, l.granted[n.slot],
				n.silentTicks[id], id)
			return
		}
	}
}
