package sim

import (
	"maps"
	"slices"
	"time"

	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// expireSessions advances the leader's session clock, and returns the expired sessions. A correct leader detects its own pause
// by the long gap between ticks, and extends the timeouts. The planted bug ExpireSessionsAfterPause hides the gap, and
// RestartTimeoutsAfterPause restarts all timeouts after it.
func (m PlantedBug) expireSessions(n *node) []wire.SessionID {
	switch m {
	case ExpireSessionsAfterPause:
		return n.expiredInSmallSteps()
	case ExpireWithoutEcho:
		return append(n.sessions.Tick(n.now()), n.expireOverdue()...)
	case RestartTimeoutsAfterPause:
		if n.lastSessionTick < n.now()-time.Second {
			n.tree.Sessions(func(id wire.SessionID, _ schema.Session, _ int) { n.sessions.Touch(id, n.now()) })
		}
		n.lastSessionTick = n.now()
	}
	return n.sessions.Tick(n.now())
}

// expireOverdue expires the sessions whose timeouts have ended.
func (n *node) expireOverdue() (over []wire.SessionID) {
	if !n.leader.QuorumIsServing() || n.leader.HasSilentLearner() {
		return nil
	}
	millisLeft := n.sessions.ExpiryTimes(n.now(), 0)
	for _, id := range slices.Sorted(maps.Keys(millisLeft)) {
		if millisLeft[id] == 0 {
			over = append(over, n.sessions.Expire(id, 0, 0)...)
		}
	}
	return over
}

// expiredInSmallSteps replays the ticks that a paused server has missed, so that its session tracker does not detect
// the pause.
func (n *node) expiredInSmallSteps() (over []wire.SessionID) {
	for ; n.lastSessionTick < n.now(); n.lastSessionTick += tickInterval {
		over = append(over, n.sessions.Tick(n.lastSessionTick)...)
	}
	return over
}

// alterOutputTouch alters a touch that is sent because of output, which is the one that renews no lease.
func (m PlantedBug) alterOutputTouch(c *conn, t *sessions.Touch) {
	switch {
	case t.Lease != nil, c.local, c.readOnly:
	case m == SendEventsWithoutTouch:
		t.Session = 0
	case m == RenewLeasesForEvents:
		t.Lease = c.Lease()
		t.At = c.clock()
	}
}
