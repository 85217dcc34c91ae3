package sessions

import (
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Clients handles the session requests of a server's own clients: it answers those for local sessions and forwards the
// rest to the leader. It lives as long as one leader or follower role. After End it does nothing; connections close, or
// retry with the next role.
//
// A role starts without the server's local sessions, because read-only mode may still be using them. OwnLocalSessions
// hands them over before the first client request. Until then, committed records may upgrade some of them, so Clients
// collects the ids of created sessions for OwnLocalSessions. If the role ends first, End returns these ids.
type Clients struct {
	*Forwarder
	localSessions         *Local           // nil unless this role owns the server's local sessions
	awaitsLocalSessions   bool             // the server has local sessions, which this role has not been given yet
	createdBeforeHandover []wire.SessionID // sessions created before this role was given the local sessions
	hasConnections        bool             // see ConnectionsRouted
	ended                 bool
}

// NewClients returns the Clients for one attempt to join a leader. If the server has local sessions enabled,
// OwnLocalSessions must be called.
func NewClients(join peermsg.JoinAttemptID, localSessionsEnabled bool) *Clients {
	return &Clients{Forwarder: NewForwarder(join), awaitsLocalSessions: localSessionsEnabled}
}

// OwnLocalSessions takes over the server's local sessions when the server starts serving. It returns false and does
// nothing if this role already owns them or has ended.
func (c *Clients) OwnLocalSessions(local *Local, now time.Duration) bool {
	if !c.awaitsLocalSessions {
		return false
	}
	local.MarkGlobal(c.createdBeforeHandover)
	local.noteRoleChange()
	local.resume(now)
	c.localSessions = local
	c.awaitsLocalSessions = false
	c.createdBeforeHandover = nil
	return true
}

// ConnectionsRouted tells a role that the server's connections have been told to use it. Until then they may answer
// pings whose touches go to the previous role, and are lost.
type ConnectionsRouted struct{}

// OnConnectionsRouted gives each local session its full timeout, as a new leader does for global sessions.
func (c *Clients) OnConnectionsRouted(now time.Duration) {
	if c.localSessions != nil && !c.hasConnections {
		c.hasConnections = true
		c.localSessions.resume(now)
	}
}

// End releases the local sessions and drops the pending requests. If OwnLocalSessions was never called, it returns the
// sessions created meanwhile, which must be passed to Local.MarkGlobal before the next OwnLocalSessions.
func (c *Clients) End() (created []wire.SessionID) {
	c.Forwarder.End()
	created = c.createdBeforeHandover
	c.localSessions = nil
	c.awaitsLocalSessions = false
	c.createdBeforeHandover = nil
	c.ended = true
	return created
}

// Admit attaches a connection to a session. It returns either the answer or a request for the leader.
func (c *Clients) Admit(q *Admit, now time.Duration) (Answer, *peermsg.OpenSessionRequest) {
	switch {
	case c.ended:
		return nil, nil
	case c.localSessions != nil:
		if a := c.localSessions.Admit(q, now); a != nil {
			return a, nil
		}
	case q.PasswordUnverified:
		return RefuseSession{q.Conn}, nil
	}
	return nil, c.Forwarder.Admit(q)
}

// FilterWrites returns the records to send to the leader for one connection's writes.
func (c *Clients) FilterWrites(requests []schema.Record) []schema.Record {
	switch {
	case c.ended:
		return nil
	case c.localSessions == nil:
		return requests
	}
	return c.localSessions.FilterWrites(requests)
}

// OnCommitted completes the upgrades of local sessions to global ones. It must be called with every committed record,
// before the tree applies it.
func (c *Clients) OnCommitted(records []schema.Record) {
	switch {
	case c.localSessions != nil:
		c.localSessions.OnCommitted(records)
	case c.awaitsLocalSessions:
		for i := range records {
			if r := &records[i]; r.Op == wire.OpCreateSession {
				c.createdBeforeHandover = append(c.createdBeforeHandover, r.Session)
			}
		}
	}
}

// Touch restarts a local session's timeout. It returns false for other sessions, whose activity must be reported to the
// leader.
func (c *Clients) Touch(id wire.SessionID, now time.Duration) bool {
	if c.ended {
		return true
	}
	return c.localSessions != nil && c.localSessions.Touch(id, now)
}

// Tick advances the clock and returns the expired local sessions. None expires before OnConnectionsRouted, because
// its client cannot reach this role until then.
func (c *Clients) Tick(now time.Duration) []wire.SessionID {
	if c.localSessions == nil || !c.hasConnections {
		return nil
	}
	return c.localSessions.Tick(now)
}
