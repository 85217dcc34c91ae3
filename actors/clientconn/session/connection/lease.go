package connection

import (
	"time"

	"troupe/cluster/sessions"
)

// The reasons for closing a connection whose lease has expired.
const (
	ClientSilent Reason = "connection closed: the client has been silent for nearly its session timeout"
	LeaderSilent Reason = "connection closed: no leader has confirmed the client's heartbeats for nearly its session timeout"
)

// WhyExpired returns the reason for closing a connection whose lease has expired.
func WhyExpired(l *sessions.Lease) Reason {
	if l.ClientWasSilent() {
		return ClientSilent
	}
	return LeaderSilent
}

// UseLease makes the connection hold a lease once it has a global session. It must precede Connect.
func (c *Conn) UseLease(l *sessions.Lease) { c.lease = l }

// Lease returns the connection's lease, or nil. Any goroutine may call it.
func (c *Conn) Lease() *sessions.Lease { return c.lease }

// HasLeaseExpired reports whether the connection has held a lease, and has lost it.
func (c *Conn) HasLeaseExpired(now time.Time) bool {
	return c.holdsLease() && c.lease.Remaining(now) <= 0
}

func (c *Conn) holdsLease() bool { return c.lease != nil && c.hasGlobalSession() }

// BeforeSend must be called before the client is sent anything, and its effects precede the output. If the output could outlast
// the session, it ends the connection instead, and returns false.
func (c *Conn) BeforeSend(now time.Time, do []Effect) (_ []Effect, allowed bool) {
	switch {
	case !c.HasSession():
		return do, true
	case !c.lease.AllowSend(now):
		return c.stop(closeWithReason(WhyExpired(c.lease), "timeout", c.timeout.String()), do), false
	case !c.outputProlongsBelief(now):
		return do, true
	case c.isSilentWithoutLease(now):
		return c.stop(closeWithReason(ClientSilent, "timeout", c.timeout.String()), do), false
	}
	return c.reportOutput(now, do), true
}

// OnConnectAnswered must be called once the client has its session. The client counts its timeout from then on, while the
// lease began with the connect request, so a slow attachment is followed by a touch.
func (c *Conn) OnConnectAnswered(now time.Time, do []Effect) []Effect {
	return c.KeepAlive(now, do)
}

// renewUnderNewLeader repeats a touch that no leader has acknowledged. The client's next ping might come too late.
func (c *Conn) renewUnderNewLeader(do []Effect) []Effect {
	c.outputReportedAt = time.Time{} // that touch may be lost too
	if c.lease.Covers(c.lastActiveAt) {
		return do
	}
	return c.touch(do)
}
