package link

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// transportStream is the sending end of a stream, on either transport.
type transportStream interface {
	// SendMsg sends a RemoteMessage without blocking.
	SendMsg(m any) error
	// RecvMsg returns the peer's connect response, and after that blocks until the stream ends.
	RecvMsg(m any) error
}

// The pause between two attempts to connect grows from minConnectPause to maxConnectPause.
const minConnectPause, maxConnectPause = 20 * time.Millisecond, 100 * time.Millisecond

// connectUntilOpen opens a stream to the peer, and retries until it succeeds or ctx ends. A value on retry ends a pause.
func (p *peerConn) connectUntilOpen(ctx context.Context, retry <-chan struct{}) (transportStream, error) {
	for pause := minConnectPause; ctx.Err() == nil; pause = min(pause*6/5, maxConnectPause) {
		if s, err := p.negotiate(ctx); err == nil { // dialFailed has reported an error
			return s, nil
		}
		select {
		case <-ctx.Done():
		case <-retry:
			pause = minConnectPause
		case <-time.After(pause - rand.N(pause/10)):
		}
	}
	return nil, errCanceled
}

var (
	errOtherProtocol = errors.New("the peer answers in another protocol")
	errNoAnswer      = errors.New("the peer closed the connection without an answer")
)

// negotiate makes one attempt to open a stream on the TCP transport, or else on gRPC. The choice is not remembered between
// attempts, so a peer may be upgraded or rolled back at any time.
func (p *peerConn) negotiate(ctx context.Context) (transportStream, error) {
	firstAddress := p.countDial()
	if err := p.ruleOutZooKeeper(ctx, firstAddress); err != nil {
		return nil, err
	}
	if p.network.o.grpcOnly {
		return p.openGRPC(ctx, firstAddress)
	}
	direct, err := p.openTCP(ctx, firstAddress)
	if !errors.Is(err, errOtherProtocol) && !errors.Is(err, errNoAnswer) {
		return direct, err
	}
	grpcCtx, cancelGRPC := context.WithCancel(ctx)
	fallback, grpcErr := p.openGRPC(grpcCtx, firstAddress)
	if grpcErr != nil {
		cancelGRPC()
		return nil, grpcErr
	}
	// No answer may come from a proxy that passes only HTTP/2, but also from one whose server was not up a moment ago.
	if errors.Is(err, errNoAnswer) {
		if direct, err := p.openTCP(ctx, firstAddress); err == nil {
			cancelGRPC()
			return direct, nil
		}
	}
	context.AfterFunc(ctx, cancelGRPC)
	return fallback, nil
}

// openTCP connects to the peer, and exchanges the preface of the TCP transport. The stream ends with ctx.
func (p *peerConn) openTCP(ctx context.Context, firstAddress int) (*tcpOutbound, error) {
	conn, socket, err := p.connectSecurely(ctx, firstAddress)
	if err != nil {
		return nil, err
	}
	packets := newPacketConn(conn, socket)
	defer context.AfterFunc(ctx, packets.cancel)()
	socket.switchToTCPTransport()
	_, _ = io.WriteString(conn, tcpPreface)                        // if this fails, so does the read
	defer time.AfterFunc(4*p.dialTimeout(), packets.cancel).Stop() // the read deadline covers only the first byte
	answer, err := readPreface(packets.reader)
	switch {
	case err == nil && string(answer) == tcpPreface:
		return newTCPOutbound(ctx, packets, socket), nil
	case err == nil:
		err = errOtherProtocol
	case !errors.Is(err, os.ErrDeadlineExceeded) && ctx.Err() == nil:
		err = errNoAnswer
	}
	packets.cancel()
	return nil, err
}

// readPreface reads until it has all of tcpPreface or a byte that differs from it, and returns what it has read.
func readPreface(r io.Reader) ([]byte, error) {
	b := make([]byte, 0, len(tcpPreface))
	for len(b) < len(tcpPreface) && string(b) == tcpPreface[:len(b)] {
		n, err := r.Read(b[len(b):len(tcpPreface)])
		b = b[:len(b)+n]
		if err != nil {
			return b, err
		}
	}
	return b, nil
}

// connectSecurely dials the peer, and performs the TLS handshake if peers authenticate. It returns the connection to
// read and write, and the socket below it.
func (p *peerConn) connectSecurely(ctx context.Context, firstAddress int) (net.Conn, *switchableConn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	raw, err := p.dialSocket(ctx, firstAddress)
	if err != nil {
		return nil, nil, err
	}
	socket := &switchableConn{Conn: raw}
	opened := time.Now()
	if err := raw.SetReadDeadline(time.Now().Add(2 * p.dialTimeout())); err != nil {
		return nil, nil, errors.Join(err, raw.Close())
	}
	if !p.network.o.Security.authenticates() {
		const advice = "check that its membership lists this server's address, and whether it requires a quorum secret or quorum TLS"
		return &outboundConn{Conn: socket, peerConn: p, opened: opened, ifRefused: advice}, socket, nil
	}
	secured := tls.Client(socket, p.network.o.Security.config(true, p.hosts()))
	if err := secured.HandshakeContext(ctx); err != nil {
		err = explainDialedHandshake(err, opened, tlsAdvice)
		p.dialFailed(err)
		_ = raw.Close() // a canceled handshake has closed it already
		return nil, nil, err
	}
	return &outboundConn{Conn: secured, peerConn: p, opened: opened, ifRefused: credentialsAdvice}, socket, nil
}

// outboundConn is a connection that this server has dialed. If the peer closes it without sending anything, that counts
// as a failed dial, because a peer that rejects a connection cannot send an error before a stream is open.
type outboundConn struct {
	net.Conn
	peerConn  *peerConn
	opened    time.Time
	ifRefused string // the likely causes if the peer closes at once, without sending anything
	read      atomic.Bool
}

// Read implements net.Conn.
func (c *outboundConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.read.Swap(true) {
		// The peer has answered; if clearing the deadline fails, so does the next read.
		_ = c.SetReadDeadline(time.Time{})
	}
	if err != nil && !c.read.Swap(true) && !errors.Is(err, net.ErrClosed) {
		c.peerConn.dialFailed(explainDialedHandshake(err, c.opened, c.ifRefused))
	}
	return n, err
}

// switchableConn is a socket whose writes block, as TLS handshakes and gRPC expect, until switchToTCPTransport.
type switchableConn struct {
	net.Conn
	reader io.Reader
	writer *socketWriter

	bytesRead atomic.Uint64
}

// switchToTCPTransport must not run concurrently with Read or Write.
func (c *switchableConn) switchToTCPTransport() {
	c.reader = newSocketReader(c.Conn)
	c.writer = newSocketWriter(c.Conn)
}

// Read implements net.Conn.
func (c *switchableConn) Read(b []byte) (int, error) {
	var r io.Reader = c.Conn
	if c.reader != nil {
		r = c.reader
	}
	n, err := r.Read(b)
	c.bytesRead.Add(uint64(n))
	return n, err
}

// Write implements net.Conn.
func (c *switchableConn) Write(b []byte) (int, error) {
	if c.writer != nil {
		return c.writer.Write(b)
	}
	return c.Conn.Write(b)
}
