package connection

import (
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// UngrantedEphemeral is why a connection that has resumed a session is closed.
const UngrantedEphemeral Reason = "connection closed: its session has an ephemeral znode outside its writable grants, and cannot be resumed"

// isConfined reports whether the client needs grants.
func (c *Conn) isConfined() bool {
	return c.limits.Grants != nil && c.limits.Grants().Confines(c.identities)
}

// writeConfined orders the write of a client that needs grants, or refuses it.
func (c *Conn) writeConfined(f *Frame, b *batch) {
	admitted, refusal := c.limits.Grants().AdmitWrite(c.identities, f.Request)
	if refusal != nil {
		reply := &responder.PrecomputedReply{Zxid: responder.UseLastAppliedZxid, Err: wire.NoAuth,
			RefusedWrite: &responder.RefusedWrite{Record: c.newRecord(f), Refusal: *refusal}}
		if multi, ok := f.Request.(*wire.Multi); ok {
			reply.Err = wire.OK
			reply.Body = znode.FailedMulti(len(multi.Ops), refusal.Index, wire.NoAuth)
		}
		c.replyPreset(f, b, reply)
		return
	}
	if admitted != f.Request {
		var e wire.Encoder
		e.EncodeRequest(admitted)
		f = new(*f) // the driver still reads the original
		f.Op = admitted.Op()
		f.Request = admitted
		f.Body = e.Bytes()
	}
	c.write(f, b)
}

// ephemeralCheck is the state of checking a resumed session's ephemerals. A client that has lost its grant would otherwise
// keep its locks for as long as it runs.
//
// A client resumes its session before it authenticates, so the check waits for its first request after that. A failed
// check closes the connection, and leaves the session to expire. The client may still move to a server with a newer file.
type ephemeralCheck uint8

const (
	checkPassed ephemeralCheck = iota // or not needed
	checkDue
	checkPending // all requests wait for the tree's answer
)

// needsEphemeralCheck reports whether a request shows that the client of a resumed session has finished authenticating.
func (c *Conn) needsEphemeralCheck(f *Frame) bool {
	if c.ephemeralCheck != checkDue {
		return false
	}
	switch f.Op {
	case wire.OpAuth, wire.OpSasl, wire.OpSetWatches, wire.OpSetWatches2: // some libraries send these in any order
		return c.lastFrameAt.Sub(c.connectedAt) > c.timeout
	}
	return len(c.limits.RequiredAuthSchemes) == 0 || c.authenticated() // otherwise the request ends the connection
}

// startEphemeralCheck asks the tree, behind the writes of the session's earlier connections.
func (c *Conn) startEphemeralCheck(waiting []Frame, b *batch) {
	c.ephemeralCheck = checkPending
	c.queue = waiting
	b.treeRequests = append(b.treeRequests,
		responder.QueuedRequest{PrecedingWrites: c.forwarded, Request: &wire.GetEphemerals{}, ChecksEphemerals: true})
}

// AwaitsEphemeralCheck reports whether the resumed session may still be refused because of its ephemerals.
func (c *Conn) AwaitsEphemeralCheck() bool { return c.ephemeralCheck != checkPassed }

// OnEphemeralsChecked handles the tree's answer.
func (c *Conn) OnEphemeralsChecked(m *responder.EphemeralsChecked, do []Effect) []Effect {
	if c.state >= Ending {
		return do
	}
	if m.UngrantedPath != "" {
		return c.stop(closeWithReason(UngrantedEphemeral, "session", c.session.String(), "path", m.UngrantedPath), do)
	}
	c.ephemeralCheck = checkPassed
	return c.routeQueued(do)
}
