package quorumport

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"time"
)

// Inbound is an accepted TCP connection. Until Trust is called, it counts against a quota, and may send few bytes.
type Inbound struct {
	Socket
	// Stream is what the user reads and writes: the connection itself, or TLS on top of it.
	Stream net.Conn
	// FromUnknownHost says that the connection is unauthenticated, and not from a member's address.
	FromUnknownHost bool

	port        *Port
	ctx         context.Context
	cancel      context.CancelFunc
	quota       int
	certificate *x509.Certificate // the peer's verified certificate; nil without TLS
	peeked      []byte            // bytes read ahead to detect the protocol, which Read returns first
	read        atomic.Int64      // bytes read before the connection was trusted
	trusted     atomic.Bool
	expiry      *time.Timer // nil unless the connection counts against its quota; guarded by Port.mu
	restarts    int         // of expiry; guarded by Port.mu
	expiryCause atomic.Pointer[error]
}

// IsPlain reports whether the connection has no TLS, so that Socket may be written directly.
func (c *Inbound) IsPlain() bool { return c.Stream == net.Conn(c) }

// Context returns a context that ends when this server closes the connection.
func (c *Inbound) Context() context.Context { return c.ctx }

// String returns the remote address, with the ids of the members that have this IP address.
func (c *Inbound) String() string { return c.port.memberHosts.describe(c.RemoteAddr()) }

// RemoteIP returns the source address.
func (c *Inbound) RemoteIP() netip.Addr {
	return c.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
}

// IsFromMemberHost reports whether the source address belongs to a member, and may block on a DNS lookup. For addresses
// that the cache does not list, at most MaxUnauthenticated callers wait at a time, and any further one gets false at once.
func (c *Inbound) IsFromMemberHost() bool {
	p := c.port
	if !p.memberHosts.isMemberIP(c.RemoteIP(), false) {
		defer p.awaitingDNS.Add(-1)
		if p.awaitingDNS.Add(1) > MaxUnauthenticated {
			return false
		}
	}
	return p.memberHosts.isMemberIP(c.RemoteIP(), true)
}

// VerifyHostname checks, with quorum TLS, that the caller's certificate is valid for a server's address.
func (c *Inbound) VerifyHostname(address string) error {
	return c.port.o.Security.verifyDialerHostname(c.certificate, certifiedHosts(c.port.o.Resolver, address))
}

func (c *Inbound) expire() {
	why := fmt.Errorf("the peer did not authenticate within %v; if it is a member, %s", c.port.o.HandshakeTimeout, mtuAdvice)
	if cause := c.expiryCause.Load(); cause != nil {
		why = *cause
	}
	c.Drop()
	c.LogRefusal("connection cut", why)
}

// SetExpiryCause sets what is logged if the handshake times out.
func (c *Inbound) SetExpiryCause(err error) { c.expiryCause.Store(&err) }

// maxExpiryRestarts allows for the steps before a link's Hello: its preface, and its connect request.
const maxExpiryRestarts = 2

// RestartExpiry gives a member's address the whole timeout for the next step of its handshake, which takes a round trip.
func (c *Inbound) RestartExpiry() {
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	if c.quota == memberQuota && c.restarts < maxExpiryRestarts && c.expiry != nil && c.expiry.Stop() {
		c.restarts++
		c.expiry.Reset(c.port.o.HandshakeTimeout)
	}
}

// StopExpiry stops the handshake's timeout. The other limits remain.
func (c *Inbound) StopExpiry() {
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	if c.expiry != nil {
		c.expiry.Stop()
	}
}

// Trust lifts the connection's limits.
func (c *Inbound) Trust() {
	c.trusted.Store(true)
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	c.leaveQuotaLocked()
}

// IsTrusted reports whether Trust has been called.
func (c *Inbound) IsTrusted() bool { return c.trusted.Load() }

func (c *Inbound) leaveQuotaLocked() {
	if c.expiry != nil {
		c.expiry.Stop()
		c.expiry = nil
		c.port.untrusted[c.quota]--
	}
}

// Drop closes the connection at once, without sending the peer an error.
func (c *Inbound) Drop() {
	c.port.mu.Lock()
	c.leaveQuotaLocked()
	delete(c.port.open, c)
	c.port.mu.Unlock()
	c.cancel()
	_ = c.Socket.Close() // it may be closed already, and unsent data do not matter
}

// Close implements net.Conn.
func (c *Inbound) Close() error { c.Drop(); return nil }

// Reject drops the connection, and logs why, unless the error only says that either side has closed it.
func (c *Inbound) Reject(why error) {
	if c.port.done.Err() != nil || errors.Is(why, net.ErrClosed) || isAbandoned(why) {
		c.Drop()
		return
	}
	c.port.rejected.Add(1)
	c.Drop()
	c.LogRefusal("connection refused", why)
}

// LogRefusal logs, at a bounded rate, why the connection or its content was rejected.
func (c *Inbound) LogRefusal(what string, why error) {
	if p := c.port; p.refusalFilters[c.quota].IsNew(c.RemoteIP().String() + " " + what + " " + ErrorWithoutPorts(why)) {
		p.memberHosts.wait()
		p.o.Log.Warn().Str("code", "quorum_connection_rejected").Stringer("from", c).Str("what", what).Err(why).
			Msg("rejected traffic on the quorum port")
	}
}

var errTooManyBytes = errors.New("the peer sent too many bytes before it authenticated")

// Read implements net.Conn.
func (c *Inbound) Read(b []byte) (int, error) {
	if len(c.peeked) > 0 {
		n := copy(b, c.peeked)
		c.peeked = c.peeked[n:]
		return n, nil
	}
	n, err := c.Socket.Read(b)
	if err == nil && !c.trusted.Load() && c.read.Add(int64(n)) > MaxUnauthenticatedBytes {
		c.port.rejected.Add(1)
		c.Drop()
		return 0, errTooManyBytes
	}
	return n, err
}
