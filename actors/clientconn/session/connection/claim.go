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
// a later leader. If the leader knows that the older connections are closed, a barrier takes the place of the claim, and
// consumes no zxid.

// sharesSessions reports whether other Troupe servers may have a connection of the client's session.
func (c *Conn) sharesSessions() bool { return c.lease != nil && !c.leader.IsZooKeeper }

// takeOverSession orders a resumed session's requests behind all writes of its earlier connections that will ever be applied.
func (c *Conn) takeOverSession(isSole bool, do []Effect) []Effect {
	if c.readOnly || c.leader.IsZooKeeper {
		return do
	}
	mayBeElsewhere := c.sharesSessions() && !c.isLocalSession
	if mayBeElsewhere && !isSole {
		return c.claimSession(do)
	}
	c.reliesOnLeader = mayBeElsewhere
	var b batch
	c.awaitLeader(&responder.Sync{Conn: c.id, Barrier: true}, &b) // the earlier connection's writes may still be in flight
	return b.send(c, do)
}

func (c *Conn) claimSession(do []Effect) []Effect {
	c.reliesOnLeader = false
	claim := schema.NewSessionClaim(c.session, c.generation)
	claim.Auth = c.identities
	var b batch
	c.propose(claim, &b)
	return b.send(c, do)
}

// abandonLocalSession keeps the connection that a local session may still have at its own server from outliving a leader
// change. The client is about to learn here that the session has expired, and will go on with a new one.
func (c *Conn) abandonLocalSession(do []Effect) []Effect {
	q := c.connectRequest
	mayBeLocal := c.limits.LocalSessions && sessions.MayBeLocal(q.Session) && len(q.Password) <= wire.PasswordSize
	if !c.sharesSessions() || !mayBeLocal {
		return do
	}
	notice := schema.NewAbandonedSession(q.Session, q.Password)
	notice.Auth = c.identities
	return append(do, &sessions.Submit{Requests: []schema.Record{notice}})
}
