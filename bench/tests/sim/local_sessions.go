package sim

import (
	"slices"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/cluster/election"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// connLimits returns the server's settings for connections.
func (n *node) connLimits() *connection.Limits {
	return &connection.Limits{MaxSessionTimeout: time.Minute, MaxLeaderWait: n.w.params.syncTimeout, PeerTimeout: n.w.params.peerTimeout,
		LocalSessions: n.localSessions != nil, UpgradeSessions: n.upgradingEnabled}
}

// startServing passes the local sessions to the leader or follower, and starts serving clients after a short delay. The
// role may end before then.
func (n *node) startServing() {
	n.storeInitialRule()
	n.stepElector(election.PositionChanged{LogPosition: n.servingPosition})
	term := n.roleID
	n.after(n.actorDelay(), func() {
		if n.roleID != term {
			return
		}
		if n.localSessions != nil {
			n.localSessions.MarkGlobal(n.upgradedOffline)
			n.upgradedOffline = nil
			n.clients.OwnLocalSessions(n.localSessions, n.now())
		}
		n.serving = true
		n.storeMembers()
		n.w.checkSameTree(n)
		if n.w.operatorState != nil {
			n.trustsEmptyServers = false // trustEmptyServers applies to one start only
			n.w.restoring = slices.DeleteFunc(n.w.restoring, func(o *node) bool { return o == n })
		}
		n.trackPendingLeave()
		n.freezes.Take(n.clock())
		for _, c := range n.conns {
			c.leaderFound(term)
		}
		n.reportConnectionsRouted(n.clients)
	})
}

// reportConnectionsRouted follows the gateway's messages to the connections.
func (n *node) reportConnectionsRouted(role *sessions.Clients) {
	if !n.isStuck(gatewayPart, func() { n.reportConnectionsRouted(role) }) {
		role.OnConnectionsRouted(n.now())
	}
}

// actorDelay returns a random delay for a message to another actor of the server.
func (n *node) actorDelay() time.Duration {
	if n.w.oneIn(4) {
		return n.w.randUpTo(50 * time.Millisecond)
	}
	return n.w.randUpTo(maxActorDelay)
}

// admit attaches a connection to a local session, or forwards the request to the leader.
func (n *node) admit(by *sessions.Clients, q *sessions.Admit) {
	answer, ask := by.Admit(q, n.now())
	n.answerToTree(answer)
	if ask != nil {
		n.sendToLeader(ask)
	}
}

// submit forwards a connection's writes to the leader.
func (n *node) submit(by *sessions.Clients, requests []schema.Record) {
	id, closes := requests[0].Session, requests[len(requests)-1].Op == wire.OpCloseSession
	requests = by.FilterWrites(requests)
	if n.localSessions != nil && !n.isLocal(id) && (len(requests) == 0 || closes) {
		n.w.locals.onClosed(n, id)
	}
	if len(requests) > 0 {
		n.sendToLeader(&peermsg.SubmitRequest{JoinAttemptID: n.joinAttempt, Requests: requests})
	}
}

// isLocal reports whether a session is a local one of this server.
func (n *node) isLocal(id wire.SessionID) bool {
	if n.localSessions == nil {
		return false
	}
	_, is := n.localSessions.ExpiryTimes(n.now(), 0)[id]
	return is
}

// tickLocal closes the server's local sessions that have expired.
func (n *node) tickLocal() {
	if n.machine.IsCutOff() {
		return
	}
	for _, id := range n.clients.Tick(n.now()) {
		n.w.locals.onExpired(n, id)
		n.responder.ExpireLocalSession(&responder.ExpireLocalSession{Session: id})
	}
	n.deliver()
}

// localSessionModel is the checker's model of all sessions that were created as local sessions.
type localSessionModel map[wire.SessionID]*localSession

type localSession struct {
	node        *node
	incarnation int
	lastHeardAt time.Duration // when the client was last heard of
	heardLateAt time.Duration // when a request last came after the timeout
	timeout     time.Duration // as negotiated by the last connection to this server
	cxid        wire.Xid      // cxid of the session's last committed write
	ended       bool          // the session has ended, or is global
}

// onAttached updates the checker's model of local sessions when a connection is attached to its session.
func (l localSessionModel) onAttached(c *conn) {
	if !c.local {
		return
	}
	s := l[c.session]
	if s == nil {
		s = &localSession{node: c.node, incarnation: c.node.incarnation}
		l[c.session] = s
		c.node.w.result.LocalSessions++
	}
	if s.node != c.node || s.incarnation != c.node.incarnation || s.ended {
		c.node.w.fail(SessionSemantics, "%v has local session %v, which has ended or belongs to %v", c.node, c.session, s.node)
	}
	s.lastHeardAt = c.node.w.now
	s.timeout = c.Timeout()
}

// onHeard records a request. One that comes after the timeout, and waits in a slow role's mailbox, may not revive the session.
func (l localSessionModel) onHeard(c *conn) {
	s := l[c.session]
	if s == nil {
		return
	}
	isLate := c.node.w.now-s.lastHeardAt >= s.timeout
	if isLate {
		s.heardLateAt = c.node.w.now
	}
	if !isLate || !c.node.hasSlowRole() {
		s.lastHeardAt = c.node.w.now
	}
}

// onExpired is called when a server expires a local session. It checks that the client has been silent for the session's
// timeout.
func (l localSessionModel) onExpired(n *node, id wire.SessionID) {
	s := l[id]
	if s == nil {
		return // the client disconnected before it was attached
	}
	s.ended = true
	if n.w.now-s.heardLateAt <= 2*maxActorDelay {
		return // the client was silent for its timeout, and the touch is still on its way to the role
	}
	for _, c := range n.w.clients {
		if c.session == id && n.w.now-s.lastHeardAt < s.timeout*95/100 {
			n.w.fail(SessionSemantics, "%v expires local session %v early: its timeout is %v, and its last heartbeat was at %v",
				n, id, s.timeout, s.lastHeardAt)
		}
	}
}

// onCommitted checks that a local session's writes are committed in the order sent, even across connections.
func (l localSessionModel) onCommitted(w *world, r *schema.Record, out znode.Outcome) {
	s := l[r.Session]
	if s == nil || r.Cxid <= s.cxid || w.history.sessions[r.Session] != nil && out.Err != wire.SessionExpired {
		w.fail(RequestSemantics, "local session %v: cxid %d is committed out of order, after %+v", r.Session, r.Cxid, s)
		return
	}
	s.cxid = r.Cxid
}

// onClosed notes that a client has closed its session at server n. Only the session's own server can close it.
func (l localSessionModel) onClosed(n *node, id wire.SessionID) {
	if s := l[id]; s != nil && s.node == n {
		s.ended = true
	}
}

// onUpgraded records that a local session has been upgraded to a global session.
func (l localSessionModel) onUpgraded(w *world, r *schema.Record) {
	if s := l[r.Session]; s != nil {
		w.result.UpgradedSessions++
		s.ended = true
		w.history.sessions[r.Session].cxid = s.cxid
	}
}

// checkGone is called when a client is told that its session has ended. It checks that a live local session was not
// expired early.
func (l localSessionModel) checkGone(c *client) {
	s := l[c.session]
	if s == nil || s.ended || c.conn == nil || s.node != c.conn.node || s.incarnation != c.conn.incarnation {
		return
	}
	if c.w.now-s.lastHeardAt < c.limit()/2 {
		c.w.fail(SessionSemantics, "client %d is told by %v that its live local session %v has expired", c.id, s.node, c.session)
	}
}

// isLive reports whether a client's session is local and has not ended.
func (l localSessionModel) isLive(c *client) bool {
	s := l[c.session]
	return s != nil && !s.ended && s.incarnation == s.node.incarnation
}
