package connection

import (
	"slices"
	"time"

	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// A connection retains its unanswered writes. When its server has a leader again, it catches up: it sends a barrier to the
// leader, and waits until the tree has applied all that the leader had accepted before. Then it resubmits the writes that
// are still unanswered, in order and ahead of any later request.
//
// No write is applied twice. A new leader's history has all records of earlier epochs that will ever be committed. The same
// leader drops what a server has sent before it rejoined, and orders the barrier behind what it has accepted. So a write
// that is unanswered after the barrier will never be committed, and neither will the connection's later writes.
//
// No write is applied late: see claim.go for its own session, and interruption.go for others.

// unansweredWrites are the writes that a connection has submitted, and that the tree has not applied.
type unansweredWrites struct {
	count int
	// retained has the last of these writes, and normally all. The flow window bounds them, and accounts for their memory.
	retained []schema.Record
	// hasUpgrade is set from the upgrade of a local session until no write is unanswered.
	hasUpgrade bool
}

// maxIdleCapacity is the capacity that a connection without unanswered writes keeps for the next ones.
const maxIdleCapacity = 2

// add retains a copy of the writes, because the server's role filters them in place.
func (u *unansweredWrites) add(writes []schema.Record) {
	u.count += len(writes)
	u.retained = append(u.retained, writes...)
	for i := range writes {
		// The record that changes the membership names no session, so a reconfig may take effect without a reply.
		if writes[i].Op == wire.OpReconfig {
			u.forget()
		}
	}
}

// forget makes the outcome of the writes so far unknown, should the leader be lost before they are answered.
func (u *unansweredWrites) forget() { u.retained = nil }

// remove releases the n oldest writes.
func (u *unansweredWrites) remove(n int) {
	u.count -= n
	answered := max(len(u.retained)-u.count, 0)
	clear(u.retained[:answered])
	switch {
	case u.count > 0:
		u.retained = u.retained[answered:]
	case cap(u.retained) > maxIdleCapacity:
		*u = unansweredWrites{}
	default:
		*u = unansweredWrites{retained: u.retained[:0]}
	}
}

func (u *unansweredWrites) areAllRetained() bool { return len(u.retained) == u.count }

// SetLeader sets the leader that the connection's writes go to. Call it before LeaderFound, and before Connect.
func (c *Conn) SetLeader(l sessions.LeaderInfo) { c.leader = l }

// submit sends writes to the leader for the first time.
func (c *Conn) submit(writes []schema.Record, do []Effect) []Effect {
	c.writes.add(writes)
	closesLocalSession := writes[len(writes)-1].Op == wire.OpCloseSession && (c.isLocalSession || c.writes.hasUpgrade)
	// A server forgets a local session as soon as it is closed, and would drop the session's resubmitted writes.
	if closesLocalSession || c.leader.IsZooKeeper {
		c.writes.forget()
	}
	return append(do, &sessions.Submit{Requests: writes})
}

// resubmit sends the unanswered writes to the leader again.
func (c *Conn) resubmit(do []Effect) []Effect {
	if c.writes.count == 0 {
		return do
	}
	return append(do, &sessions.Submit{Requests: slices.Clone(c.writes.retained)})
}

// HasUnansweredWrites reports whether the connection has submitted a write that the tree has not applied.
func (c *Conn) HasUnansweredWrites() bool { return c.writes.count > 0 }

// OnWritesAnswered releases the oldest n unanswered writes, which the tree has applied.
func (c *Conn) OnWritesAnswered(n int) {
	if n == 0 {
		return
	}
	c.writes.remove(n)
	if c.leaderState == hasLeader {
		c.interruptedAt = time.Time{}
	}
}
