package quorumport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"
)

// These limits bound the cost of unauthenticated connections: their number in each quota, and the bytes that each may
// send. Options.HandshakeTimeout bounds their lifetime.
const (
	MaxUnauthenticated      = 128
	MaxUnauthenticatedBytes = 128 << 10
)

// Connections from members' addresses have a separate quota, so that unknown hosts cannot exhaust it.
const (
	unknownHostQuota = iota
	memberQuota
	quotas
)

// acceptRetryPause follows an error such as a lack of file descriptors.
const acceptRetryPause = 50 * time.Millisecond

// acceptAll accepts connections until the listener or the port is closed.
func (p *Port) acceptAll(l net.Listener) {
	defer l.Close()
	p.mu.Lock()
	if p.done.Err() != nil {
		p.mu.Unlock()
		return
	}
	p.listeners[l] = true
	p.serving.Add(1)
	p.mu.Unlock()
	defer p.serving.Done()
	for raw, err := l.Accept(); !errors.Is(err, net.ErrClosed); raw, err = l.Accept() {
		if err != nil {
			p.o.Log.Debug().Err(err).Msg("the quorum port cannot accept a connection")
			time.Sleep(acceptRetryPause)
			continue
		}
		p.serving.Go(func() { p.accept(raw) })
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.listeners, l)
}

// accept admits and authenticates a connection, and passes it on.
func (p *Port) accept(raw net.Conn) {
	tuneRetransmission(raw)
	c := &Inbound{Conn: raw, port: p}
	c.ctx, c.cancel = context.WithCancel(p.done)
	err := p.admit(c)
	var isRequest bool
	if err == nil {
		isRequest, err = p.authenticate(c)
	}
	switch {
	case err != nil:
		c.Reject(err)
	case isRequest:
		p.serveRequest(c)
	default:
		p.serveLink(c)
	}
}

// admit counts a new connection against its quota and starts its timeout, or returns why it is refused.
func (p *Port) admit(c *Inbound) error {
	known := p.memberHosts.isMemberIP(c.RemoteIP(), false)
	if !p.o.Security.Authenticates() {
		known = c.IsFromMemberHost()
		c.FromUnknownHost = !known
	}
	if known {
		c.quota = memberQuota
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.done.Err() != nil {
		return net.ErrClosed
	}
	if p.untrusted[c.quota] >= MaxUnauthenticated {
		return errors.New("too many unauthenticated connections")
	}
	p.untrusted[c.quota]++
	p.open[c] = true
	c.expiry = time.AfterFunc(p.o.HandshakeTimeout, c.expire)
	return nil
}

// authenticate performs the TLS handshake if there is one, and finds out whether the connection is for a request.
func (p *Port) authenticate(c *Inbound) (isRequest bool, err error) {
	if !p.o.Security.Authenticates() {
		c.Stream = c
		err := c.peek()
		return err == nil && c.peeked[0] == '{', err
	}
	handshake := p.o.Security.beginHandshake(false, nil)
	secured := tls.Server(c, handshake.config)
	if err := secured.HandshakeContext(p.done); err != nil {
		return false, explainTLSError(err)
	}
	c.Stream = secured
	state := secured.ConnectionState()
	c.certificate = state.PeerCertificates[0]
	return state.NegotiatedProtocol == requestProtocol, handshake.finish(&c.Socket, state)
}

// peek reads the first byte, which distinguishes a link, TLS and a request.
func (c *Inbound) peek() error {
	first := make([]byte, 1)
	if _, err := c.Conn.Read(first); err != nil {
		return fmt.Errorf("the peer does not answer: %w", err)
	}
	switch first[0] {
	case 'P', '{': // the first byte of a link's preface, or of a JSON request
		c.peeked = first
		return nil
	case 0x16:
		return errors.New("the peer uses TLS: it has a quorum secret or quorum TLS, and this server has neither")
	}
	return errors.New("the peer does not speak Troupe's quorum protocol")
}
