package sessions

import "time"

// Lease is a server's proof that the session of one of its connections cannot have expired. The server answers the
// client only while the lease lasts.
//
// The leader acknowledges a touch only after a quorum has confirmed that it still leads. That leader expires the
// session no sooner than a timeout after the touch has arrived. A later leader was established after the confirmation,
// and restarts all timeouts. Either way the session lasts for its timeout from when the touch was sent.
//
// For example, a session has a timeout of 16 s. Its client pings at 0 s, and the leader acknowledges that touch. The pings
// at 5 s and 10 s are answered, but their touches get no acknowledgement. The server disconnects the client at 15 s, and
// the session expires at 16.7 s at the earliest, unless the client has reached another server by then.
//
// Clocks need not agree. Their rates may differ by up to one part in leaseMargin, and a server's monotonic clock must
// keep running while the server is paused.
//
// A connection, its server's role and the stall monitor share the Lease, so that a renewal costs no message to the
// connection, and an expiry needs no actor. A nil Lease never expires.
type Lease struct {
	mu         Locker
	timeout    time.Duration // 0 until Start
	renewedAt  time.Time     // when the last acknowledged touch was sent
	heardAt    time.Time     // the client's last activity that came in time for a renewal
	answeredAt time.Time     // when the client was last sent anything
}

// Locker guards a Lease against the goroutines of its drivers.
type Locker interface {
	Lock()
	Unlock()
}

// Unshared is the Locker for a driver with one goroutine.
type Unshared struct{}

// Lock implements Locker.
func (Unshared) Lock() {}

// Unlock implements Locker.
func (Unshared) Unlock() {}

// NewLease returns a Lease that has not begun.
func NewLease(mu Locker) *Lease { return &Lease{mu: mu} }

// leaseMargin is the divisor of the share of a timeout by which a lease is shorter.
const leaseMargin = 16

// LeaseTime returns how long a renewal lasts.
func LeaseTime(timeout time.Duration) time.Duration { return timeout - timeout/leaseMargin }

// Start begins the lease of a global session. sentAt is no later than the request that has attached the session.
func (l *Lease) Start(timeout time.Duration, sentAt time.Time) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timeout = timeout
	l.renewedAt = sentAt
}

// Release ends the lease of a connection that has no client any more, so that Check reports nothing.
func (l *Lease) Release() { l.Start(0, time.Time{}) }

func (l *Lease) end() time.Time { return l.renewedAt.Add(LeaseTime(l.timeout)) }

// Renew handles the acknowledgement of a touch. It does not revive an expired lease, because the leader also
// acknowledges the touch of a session that has expired.
func (l *Lease) Renew(sentAt, now time.Time) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Before(l.end()) && sentAt.After(l.renewedAt) {
		l.renewedAt = sentAt
	}
}

// NoteActivity records that the client has shown that it is alive. A client that wakes up just before the end of the lease,
// or later, has left the leader no time, and still counts as silent.
func (l *Lease) NoteActivity(at time.Time) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.end().Sub(at) > l.timeout/leaseMargin {
		l.heardAt = at
	}
}

// ClientWasSilent reports why a lease has expired: the client has given no cause for a renewal. Otherwise no leader has
// acknowledged the client's activity.
func (l *Lease) ClientWasSilent() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.heardAt.Sub(l.renewedAt) < TouchInterval(l.timeout)
}

// Covers reports whether the lease needs no renewal for client activity at the given time.
func (l *Lease) Covers(activity time.Time) bool {
	if l == nil {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.timeout == 0 || activity.Sub(l.renewedAt) < TouchInterval(l.timeout)
}

// Remaining returns how long the lease lasts without a renewal.
func (l *Lease) Remaining(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.end().Sub(now)
}

// HasExpired reports whether the lease has begun, and has run out.
func (l *Lease) HasExpired(now time.Time) bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.timeout != 0 && !now.Before(l.end())
}

// AllowSend reports whether the server may send the client a reply or an event, and records that it does.
func (l *Lease) AllowSend(now time.Time) bool {
	if l == nil {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.answeredAt = now
	return l.timeout == 0 || now.Before(l.end())
}

// Check reports whether the client must be disconnected. If not, the answer stays the same until the returned time, which
// is zero if the lease has not begun or has expired.
//
// A client that has been sent nothing since about the last renewal stays connected. Its library gives the connection up after
// two thirds of the timeout without a reply. If it is frozen instead, its connection ends with its session, as in ZooKeeper.
func (l *Lease) Check(now time.Time) (disconnect bool, until time.Time) {
	if l == nil {
		return false, time.Time{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.timeout == 0:
		return false, time.Time{}
	case now.Before(l.end()):
		return false, l.end()
	}
	return NeedsTouch(l.timeout, l.answeredAt.Sub(l.renewedAt)), time.Time{}
}
