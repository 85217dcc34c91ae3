package connection

import (
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// A request for a new session waits for the next leader, like a write. A library that is disconnected instead fails the
// requests that its application has already made.
//
// If the lost leader had the request, the session may exist. The connection then asks the tree after a sync with the new leader,
// and resumes that session instead of opening a second one. If the client has gone by then, the connection closes the session.

// opensSession reports whether the client waits for a new session that a later leader can give it.
func (c *Conn) opensSession() bool {
	isConnecting := c.state > Connecting && c.state < Serving
	return isConnecting && c.connectRequest.Session == 0 && !c.readOnly && !c.leader.IsZooKeeper
}

// mayHaveCreatedSession reports whether a session may exist that the client has not been told of.
func (c *Conn) mayHaveCreatedSession() bool { return c.opensSession() && c.hasAskedLeader }

// holdNewSession makes the request wait for a leader. All its waits together last no longer than the session would.
func (c *Conn) holdNewSession(now time.Time, do []Effect) []Effect {
	if c.leaderState == awaitingLeader {
		return do
	}
	c.leaderState = awaitingLeader
	c.round++
	if c.isOrphan() {
		return do
	}
	left := min(c.timeout, c.limits.maxInterruption()) - now.Sub(c.connectedAt)
	return append(do, WaitForLeader{TimerID: c.round, Timeout: max(left, 0)})
}

// reopenSession takes the request up again under a new leader.
func (c *Conn) reopenSession(now time.Time, do []Effect) []Effect {
	c.leaderState = hasLeader
	c.round++
	c.lastTouchAt = now // the lease begins with this leader's answer
	if c.hasAskedLeader {
		return c.revalidate(ReverifyingAfterSync, do)
	}
	c.state = VerifyingSession
	return append(do, new(c.validationRequest()))
}

// RefuseNewSession disconnects a client that waits for a new session, because this server has no prospect of a leader.
func (c *Conn) RefuseNewSession(do []Effect) []Effect {
	if !c.opensSession() {
		return do
	}
	return c.stopWaiting(NotServing, do)
}

// closeUnusedSession ends a connection whose client has gone, and the session that was created for it, if there is one.
func (c *Conn) closeUnusedSession(s responder.CreatedSession, isLocal bool, do []Effect) []Effect {
	if s.ID != 0 && c.leaderState == hasLeader {
		end := sessions.NewInternalRecord(s.ID, s.Generation, &wire.CloseSession{})
		if isLocal {
			end.Flags = schema.FlagLocalSession
		}
		do = append(do, &sessions.Submit{Requests: []schema.Record{end}})
	}
	return c.stop(nil, do)
}
