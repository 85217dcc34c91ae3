package connection

import (
	"slices"

	"troupe/wire"
)

// A closeSession outlives its socket. The C and Go clients wait only a second or so for the reply, and their locks would
// otherwise stay for a whole session timeout after the next election.
//
// The connection stays attached to the tree, which ends it if the session moves or expires. It waits for a leader without a
// limit, since it holds no socket and there is at most one for each session. The next leader gets only the closeSession: the
// client has given up its other writes, and may have looked for them in a new session.

// OnClientClosed handles the end of the client's side of the connection. Requests that wait here are still carried out
// while the leader stays.
func (c *Conn) OnClientClosed(do []Effect) []Effect {
	if c.IsServing() && (len(c.queue) > 0 || c.inDryRun()) && c.findCloseSession() == nil {
		c.state = ClientClosed
		return do
	}
	return c.disconnect(c.endReason, do) // the close reason is nil unless an earlier request had already ended the connection
}

// disconnect closes the socket. It also ends the connection, unless that has a closeSession to carry out.
func (c *Conn) disconnect(why *CloseReason, do []Effect) []Effect {
	if c.isOrphan() {
		return do
	}
	if c.mayHaveCreatedSession() { // see new_session.go
		c.orphanedClose = &Frame{Op: wire.OpCloseSession}
		c.queue = nil
		return append(do, CloseSocket{why})
	}
	c.orphanedClose = c.findCloseSession()
	if c.orphanedClose == nil {
		return c.stop(why, do)
	}
	c.state = max(c.state, ClientClosed)
	c.lease.Release()
	return append(do, CloseSocket{why})
}

// isOrphan reports whether the connection has no socket any more, and only closes its session.
func (c *Conn) isOrphan() bool { return c.orphanedClose != nil }

// findCloseSession returns the unanswered request that closes a global session, or nil.
func (c *Conn) findCloseSession() *Frame {
	switch {
	case c.state < Serving, c.state == Ended:
		return nil
	case c.isLocalSession, c.readOnly, c.writes.hasUpgrade, !c.writes.areAllRetained():
		return nil
	case c.authResult != nil: // a failed authentication must occupy its socket for the whole delay
		return nil
	}
	if n := len(c.writes.retained); n > 0 && c.writes.retained[n-1].Op == wire.OpCloseSession {
		r := &c.writes.retained[n-1]
		return &Frame{Xid: r.Cxid, Op: r.Op, Body: r.Body, Request: r.Request, Err: r.DecodeErr}
	}
	if i := slices.IndexFunc(c.queue, func(f Frame) bool { return f.Op == wire.OpCloseSession }); i >= 0 {
		return new(c.queue[i])
	}
	return nil
}

// resubmitCloseSession sends an orphan's closeSession to a new leader, and drops its other requests.
func (c *Conn) resubmitCloseSession(do []Effect) []Effect {
	c.leaderState = hasLeader
	c.writes = unansweredWrites{}
	c.pending = nil
	c.queue = nil
	c.ephemeralCheck = checkPassed // its answer may wait for a dropped request
	return c.advance([]Frame{*c.orphanedClose}, do)
}
