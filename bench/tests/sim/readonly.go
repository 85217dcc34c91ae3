package sim

import (
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// serviceLevel returns whether the server currently serves all requests, only reads, or nothing.
func (n *node) serviceLevel() connection.ServiceLevel {
	switch {
	case n.stuck != nil && n.stuck.refusing:
	case n.serving:
		return connection.ServeAll
	case n.reader != nil:
		return connection.ServeReadOnly
	case n.expectsLeader:
		return connection.ServeSoon
	}
	return connection.ServeNothing
}

// tickReader enters read-only mode if there has been no leader for long enough, and expires its sessions.
func (n *node) tickReader() {
	if n.serving {
		n.lastHadLeaderAt = n.now()
	}
	if n.machine.EnterReadOnly(n.now() - n.lastHadLeaderAt) {
		n.tracef("serves reads")
		if at := n.position(); at.NeedSnapshot || at.LostLog {
			n.w.fail(Durability, "%v serves reads, although its data may be incomplete or wrong: %+v", n, at.LogPosition())
		}
		n.reader = sessions.NewReadOnlySessions(n.id, n.w.o.PlantedBug.localSessions(n), tickInterval, n.now(), n.wall())
	}
	if n.reader != nil {
		for _, id := range n.reader.Tick(n.now()) {
			n.w.locals.onExpired(n, id)
			n.responder.ExpireLocalSession(&responder.ExpireLocalSession{Session: id})
		}
		n.deliver()
	}
}

// StopReadOnlyRole implements lifecycle.Host. It stops the read-only role, after a short delay.
func (n *node) StopReadOnlyRole() {
	reader := n.reader
	n.after(n.actorDelay(), func() {
		if reader != nil && n.reader == reader {
			n.reader = nil
			n.performNodeEffects(n.machine.OnReadOnlyRoleStopped())
		}
	})
}

// EndReadOnlyMode implements lifecycle.Host.
func (n *node) EndReadOnlyMode() {
	if n.reader != nil {
		n.reader = nil
		n.performNodeEffects(n.machine.OnReadOnlyRoleStopped())
	}
	for _, c := range n.conns {
		if c.readOnly {
			c.leaderLost(0)
		}
	}
}

// serveReadOnly handles a connection's request on a read-only server.
func (c *conn) serveReadOnly(f connection.Effect) {
	n := c.node
	if n.reader == nil {
		return // the server has a leader again, which the connection is about to learn
	}
	switch f := f.(type) {
	case *sessions.Admit:
		a := n.reader.Admit(f, n.now())
		if at, ok := a.(sessions.Attach); ok {
			n.w.readers[at.Session] = !n.isLocal(at.Session)
			n.w.result.ReadOnlySessions++
		}
		n.answerToTree(a)
	case *sessions.Touch:
		n.reader.Touch(f.Session, n.now())
	case *sessions.Submit:
		n.reader.Submit(f)
		if id := f.Requests[0].Session; !n.isLocal(id) {
			n.w.locals.onClosed(n, id)
		}
	default:
		n.w.fail(RequestSemantics, "%v is read-only, but a connection requests %T", n, f)
	}
}

// checkRead checks that a read-only server rejects everything but reads.
func (c *client) checkRead(o *op, a *replyFields) {
	changes := o.kind == opSet || o.kind == opCreate || o.kind == creatingEphemeral || o.kind == opBuild || o.kind == opSync
	if changes != (a.err == wire.NotReadOnly) {
		c.w.fail(RequestSemantics, "client %d gets %v in reply to %v from a read-only server", c.id, a.err, o.kind)
	}
}

// checkResumed checks that no leader resumes a session that should have ended with read-only mode.
func (w *world) checkResumed(n *node, a *peermsg.OpenSessionReply) {
	if a.Session != 0 && !a.IsNew && w.readers[a.Session] {
		w.fail(SessionSemantics, "%v resumes session %v, which should have ended with read-only mode", n, a.Session)
	}
}

// drawReads returns a random delay for read-only mode; 0 disables the mode.
func (w *world) drawReads() time.Duration {
	return pick(w, []time.Duration{0, 200 * time.Millisecond, time.Second})
}
