package link

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync/atomic"
	"time"

	"troupe/actors/ensemble/quorumport"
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
	socket.SetNonblocking()
	sentAt := time.Now()
	_, _ = io.WriteString(conn, tcpPreface)                        // if this fails, so does the read
	defer time.AfterFunc(4*p.dialTimeout(), packets.cancel).Stop() // the read deadline covers only the first byte
	answer, err := readPreface(packets.reader)
	p.prefaceTime.Store(int64(time.Since(sentAt)))
	switch {
	case err == nil && string(answer) == tcpPreface:
		return newTCPOutbound(ctx, packets, socket, &p.spare), nil
	case err == nil:
		err = errOtherProtocol
	case !errors.Is(err, os.ErrDeadlineExceeded) && ctx.Err() == nil:
		err = errNoAnswer
	}
	packets.cancel()
	return nil, err
}

// roundTrip estimates the round-trip time of the outbound stream's path. It is 0 on a path that no timeout has to allow for.
func (p *peerConn) roundTrip() time.Duration {
	measured := time.Duration(p.prefaceTime.Load())
	if measured < stepTimeout/2 {
		return 0
	}
	return min(measured, stepTimeout<<maxTimeoutDoublings)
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
func (p *peerConn) connectSecurely(ctx context.Context, firstAddress int) (net.Conn, *quorumport.Socket, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	n := p.network
	target := quorumport.Target{Address: n.address(p.peer), FirstAddress: firstAddress, ForLink: true,
		StepTimeout: p.dialTimeout(), MaxRoundTrip: n.o.PeerTimeout}
	if n.o.Dial != nil {
		target.Connect = func(ctx context.Context) (net.Conn, error) { return n.o.Dial(ctx, p.peer, target.Address) }
	}
	c, err := n.dialer.Dial(ctx, target)
	if err != nil {
		p.dialFailed(err)
		return nil, nil, err
	}
	p.dialed.Store(c.Socket)
	return &outboundConn{Outbound: c, peerConn: p}, c.Socket, nil
}

// outboundConn is a connection that this server has dialed. If the peer closes it without sending anything, that counts
// as a failed dial, because a peer that rejects a connection cannot send an error before a stream is open.
type outboundConn struct {
	*quorumport.Outbound
	peerConn *peerConn
	read     atomic.Bool
}

// Read implements net.Conn.
func (c *outboundConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.read.Swap(true) {
		// The peer has answered; if clearing the deadline fails, so does the next read.
		_ = c.SetReadDeadline(time.Time{})
	}
	if err != nil && !c.read.Swap(true) && !errors.Is(err, net.ErrClosed) {
		c.peerConn.dialFailed(c.ExplainFirstRead(err))
	}
	return n, err
}

// inboundConn is a connection that the quorum port has accepted for a link.
type inboundConn struct {
	*quorumport.Inbound
	tcp atomic.Pointer[tcpInbound] // the connection's stream if it uses the TCP transport
}

// streamOrigin is the remote address of a stream, which is all that gRPC tells an interceptor about a connection.
type streamOrigin struct {
	net.Addr
	conn *inboundConn
}

// serveLink passes a connection to the transport that its preface selects.
func (n *Network) serveLink(accepted *quorumport.Inbound) {
	origin := streamOrigin{accepted.RemoteAddr(), &inboundConn{Inbound: accepted}}
	preface, _ := readPreface(accepted.Stream) // after an error, gRPC's read fails too, and it closes the connection
	accepted.RestartExpiry()
	if string(preface) == tcpPreface && !n.o.grpcOnly {
		n.serveTCP(origin)
		return
	}
	select {
	case n.grpcConns <- grpcConn{accepted.Stream, io.MultiReader(bytes.NewReader(preface), accepted.Stream), origin}:
	case <-accepted.Context().Done():
	}
}
