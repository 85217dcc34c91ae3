package quorumport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"syscall"
	"time"

	"troupe/actors/ensemble/resolver"
)

// Dialer opens connections to the quorum ports of other servers.
type Dialer struct {
	Security Security
	Resolver *resolver.Resolver
	// LocalAddress is the source IP address. If it is "" or unusable, the kernel picks one.
	LocalAddress string
	// Check, if set, returns why a Target.Address must not be dialed, or nil.
	Check func(address string) error
}

// Target says where and how to dial.
type Target struct {
	Address string // host:port, or several separated by |
	// FirstAddress selects the address to try first. A caller that dials again increments it, since an address may accept
	// connections although the server does not answer there.
	FirstAddress int
	ForLink      bool // the connection is for a link, and not for a request
	// StepTimeout, unless it is 0, limits the TCP handshake. The connection then has a read deadline of twice that time.
	StepTimeout time.Duration
	// MaxRoundTrip, unless it is 0, aborts most slower attempts: see ErrRTTTooHigh.
	MaxRoundTrip time.Duration
	// Connect, if set, replaces the TCP dial. It is for tests.
	Connect func(context.Context) (net.Conn, error)
}

// Outbound is a connection that this server has dialed.
type Outbound struct {
	net.Conn  // Socket, or TLS on top of it
	Socket    *Socket
	opened    time.Time
	ifRefused string // the likely causes if the peer closes at once, without sending anything
}

// Close implements net.Conn. It sends no TLS alert: after a write has timed out, that would have the wrong sequence
// number, and the peer would report a bad record MAC.
func (c *Outbound) Close() error { return c.Socket.Close() }

// IsPlain reports whether the connection has no TLS, so that Socket may be written directly.
func (c *Outbound) IsPlain() bool { return c.Conn == net.Conn(c.Socket) }

// ExplainFirstRead names the cause if the peer has sent nothing, which is how it rejects a caller.
func (c *Outbound) ExplainFirstRead(err error) error {
	return explainDialedHandshake(err, c.opened, c.ifRefused)
}

// Dial connects to the first of a server's addresses that answers, and authenticates.
func (d Dialer) Dial(ctx context.Context, t Target) (*Outbound, error) {
	if d.Check != nil {
		if err := d.Check(t.Address); err != nil {
			return nil, err
		}
	}
	raw, err := d.connect(ctx, t)
	if d.LocalAddress != "" && cannotBind(err) {
		d.LocalAddress = ""
		raw, err = d.connect(ctx, t)
	}
	if err != nil {
		return nil, err
	}
	tuneRetransmission(raw)
	socket := &Socket{Conn: raw}
	opened := time.Now()
	if t.StepTimeout > 0 {
		if err := raw.SetReadDeadline(opened.Add(2 * t.StepTimeout)); err != nil {
			return nil, errors.Join(err, raw.Close())
		}
	}
	if !d.Security.Authenticates() {
		return &Outbound{socket, socket, opened, plaintextAdvice}, nil
	}
	handshake := d.Security.beginHandshake(true, certifiedHosts(d.Resolver, t.Address))
	if !t.ForLink {
		handshake.config.NextProtos = []string{requestProtocol}
	}
	secured := tls.Client(socket, handshake.config)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // a canceled handshake has closed it already
		return nil, explainDialedHandshake(err, opened, tlsAdvice)
	}
	if err := handshake.finish(socket, secured.ConnectionState()); err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return &Outbound{secured, socket, opened, credentialsAdvice}, nil
}

// connect opens the TCP connection.
func (d Dialer) connect(ctx context.Context, t Target) (net.Conn, error) {
	if t.StepTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, t.StepTimeout)
		defer cancel()
	}
	if t.Connect != nil {
		return t.Connect(ctx)
	}
	interval := requestRedialInterval
	if t.ForLink {
		interval = LinkRedialInterval
	}
	return dialHedged(ctx, interval, func(ctx context.Context, turn int) (net.Conn, error) {
		maxRoundTrip := t.MaxRoundTrip
		if turn%unlimitedTurns == 0 {
			maxRoundTrip = 0
		}
		return d.dialOnce(ctx, t.Address, t.FirstAddress+turn, maxRoundTrip)
	})
}

// cannotBind reports whether a dial failed because LocalAddress is unusable: it may be a NAT address, or IPv4 while the
// peer has IPv6.
func cannotBind(err error) bool {
	var kind *net.AddrError
	return errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EINVAL) || errors.As(err, &kind)
}
