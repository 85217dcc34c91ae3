package connection

import "time"

// ZooKeeper applies a write for at most syncLimit after its server has last heard from the leader: by then the leader has
// dropped that server, and the server its clients. A client that gives up and opens a new session may rely on that, since no
// claim orders a new session behind the old one. So a connection keeps the same limit.
//
// For example, a server is frozen for 20 s, and a create waits in its socket. The server notices the loss of its leader only
// when it resumes, and rejoins at once. Its connections have hardly waited, but their time is up. That includes those
// without a request, which TCP may yet retransmit.

// OutOfTouch is the reason for closing a connection whose writes could be applied too late.
const OutOfTouch Reason = "connection closed: this server has been frozen or without a leader for longer than syncLimit"

// maxInterruption returns how long an interruption may last for a connection to outlive it. A very short syncLimit still leaves
// the time to notice the loss of a leader, and to elect another.
func (l *Limits) maxInterruption() time.Duration {
	return max(l.SyncLimit, l.MaxLeaderWait, 3*l.PeerTimeout)
}

// NoteInterruption records that this server has been out of touch with its leader since the given time. Call it before
// LeaderLost, if that comes later.
func (c *Conn) NoteInterruption(since time.Time) {
	if c.state < Serving { // it does not outlive a leader
		return
	}
	if c.interruptedAt.IsZero() || since.Before(c.interruptedAt) {
		c.interruptedAt = since
	}
}

// interruptionLeft returns how much longer the present interruption may last.
func (c *Conn) interruptionLeft(now time.Time) time.Duration {
	return c.limits.maxInterruption() - now.Sub(c.interruptedAt)
}

// FreezeMeter measures for how long a server has been frozen since it was last in touch with its leader, by the gaps between
// regular ticks.
//
// For example, a server is frozen for 8 s, runs for a moment, and is frozen for 8 s again. That is one interruption of 16 s, even
// if a reply of the leader has waited in its socket. It is one of 8 s if the leader has answered a request from that moment.
type FreezeMeter struct {
	Limits *Limits

	tickedAt time.Time
	thawedAt time.Time
	frozen   time.Duration // the sum of the freezes in the present interruption
}

// Tick must be called much more often than each PeerTimeout. A shorter gap costs no server its leader, and does not count.
//
// It reports whether a freeze has just ended. The driver then sends its role a sessions.ContactCheck.
func (m *FreezeMeter) Tick(now time.Time) (hasThawed bool) {
	last := m.tickedAt
	m.tickedAt = now
	if last.IsZero() {
		return false
	}
	if last.Sub(m.thawedAt) > m.Limits.maxInterruption() { // the server has kept a leader that confirms nothing, such as ZooKeeper
		m.frozen = 0
	}
	// The monotonic clock stops while a machine is suspended. A step of the wall clock at worst disconnects clients that
	// are losing their leader at that moment.
	gap := max(now.Sub(last), now.Round(0).Sub(last.Round(0)))
	if gap <= max(m.Limits.PeerTimeout, time.Second) {
		return false
	}
	m.frozen += gap
	m.thawedAt = now
	return true
}

// OnContact ends the interruption, if no freeze has followed the Tick at which the confirmed check was made.
func (m *FreezeMeter) OnContact(checkedAt time.Time) {
	if !checkedAt.Before(m.thawedAt) {
		m.frozen = 0
	}
}

// Take returns how long the server has recently been frozen, and starts afresh.
func (m *FreezeMeter) Take(now time.Time) time.Duration {
	m.Tick(now)
	frozen := m.frozen
	m.frozen = 0
	return frozen
}
