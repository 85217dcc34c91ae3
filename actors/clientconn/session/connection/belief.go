package connection

import (
	"time"

	"troupe/cluster/sessions"
)

// A library counts from the last packet that it has received, so a watch event prolongs its belief in the session, although the
// client's own packets may be lost. The disconnection may be lost too. So late output touches the session. That touch renews no
// lease, because events would then keep the session of a dead client for ever.
//
// For example, a session has a timeout of 30 s, and the last ping arrives at 0 s. An event at 15 s makes the library believe until
// 35 s, and its touch moves the expiry from 30 s to 45 s. Nothing is sent after 28 s, when the lease ends. If the first event comes
// at 25 s, the library has given up, and the session expires at 30 s.

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// hasGlobalSession reports whether the client can have ephemeral znodes.
func (c *Conn) hasGlobalSession() bool { return c.session != 0 && !c.isLocalSession && !c.readOnly }

// heardAt returns the time of the client's last activity, which may be its connect request.
func (c *Conn) heardAt() time.Time { return latest(c.lastActiveAt, c.lastTouchAt) }

func (c *Conn) outputProlongsBelief(now time.Time) bool {
	return c.hasGlobalSession() && sessions.MayBelieve(c.timeout, now.Sub(latest(c.heardAt(), c.beliefProlongedAt)))
}

// isSilentWithoutLease reports whether a client of a standalone server has been silent for as long as a lease lasts.
func (c *Conn) isSilentWithoutLease(now time.Time) bool {
	return c.lease == nil && c.hasGlobalSession() && now.Sub(c.heardAt()) >= sessions.LeaseTime(c.timeout)
}

// MayHaveExpired reports whether the session could expire at any moment, so that earlier output must not arrive any more.
func (c *Conn) MayHaveExpired(now time.Time) bool {
	return c.lease.HasExpired(now) || c.isSilentWithoutLease(now)
}

// reportOutput touches the session if that is due. Output without a leader needs no touch, because a leader assumes that a server
// has answered its clients until it joins.
func (c *Conn) reportOutput(now time.Time, do []Effect) []Effect {
	c.beliefProlongedAt = now
	sinceTouch := now.Sub(latest(c.lastTouchAt, c.outputReportedAt))
	if c.leaderState == awaitingLeader || !sessions.NeedsTouch(c.timeout, sinceTouch) {
		return do
	}
	c.outputReportedAt = now
	return append(do, &sessions.Touch{Session: c.session})
}
