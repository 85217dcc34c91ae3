package connection

import (
	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// A client that gives up a connection may reconnect, and read whether its last write has happened. That answer must stay
// true, although the old connection may still hold the write, on a server that does not know of the move.
//
// The leader drops the writes of an older connection, but it keeps the generations only in memory. For example, a client
// sends a create to server 1, which is partitioned. The client moves to the leader, server 3, and finds no znode. Server 3
// dies, and the other two elect a leader that knows nothing of the move. Server 1 would resubmit the create.
//
// So a connection that resumes a session first writes a claim, a record that changes nothing, and its reads wait behind
// that. Every server that applies the claim ends the session's older connection, before that connection can catch up with
// a later leader.

// sharesSessions reports whether other Troupe servers may have a connection of the client's session.
func (c *Conn) sharesSessions() bool { return c.lease != nil && !c.leader.IsZooKeeper }

// claimSession orders a resumed session's requests behind all writes of its earlier connections that will ever be applied.
func (c *Conn) claimSession(do []Effect) []Effect {
	var b batch
	switch {
	case c.readOnly, c.leader.IsZooKeeper:
	case c.sharesSessions() && !c.isLocalSession:
		claim := schema.NewSessionClaim(c.session, c.generation)
		claim.Auth = c.identities
		c.propose(claim, &b)
	default: // this server has ended the earlier connection, whose writes may still be in flight
		c.awaitLeader(&responder.Sync{Conn: c.id, Barrier: true}, &b)
	}
	return b.send(c, do)
}

// abandonLocalSession ends the connection that a local session may still have at its own server. The client is about to
// learn here that the session has expired, and will go on with a new one.
func (c *Conn) abandonLocalSession(do []Effect) []Effect {
	q := c.connectRequest
	if !c.sharesSessions() || !sessions.MayBeLocal(q.Session) || len(q.Password) > wire.PasswordSize {
		return do
	}
	notice := schema.NewAbandonedSession(q.Session, q.Password)
	notice.Auth = c.identities
	return append(do, &sessions.Submit{Requests: []schema.Record{notice}})
}
