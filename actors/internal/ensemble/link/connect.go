package link

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"time"

	"troupe/actors/ensemble/quorumport"
)

// The pause between two attempts to connect grows from minConnectPause to maxConnectPause.
const minConnectPause, maxConnectPause = 20 * time.Millisecond, 100 * time.Millisecond

// connectUntilOpen opens a stream to the peer, and retries until it succeeds or ctx ends. A value on retry ends a pause.
func (p *peerConn) connectUntilOpen(ctx context.Context, retry <-chan struct{}) (*tcpOutbound, error) {
	for pause := minConnectPause; ctx.Err() == nil; pause = min(pause*6/5, maxConnectPause) {
		if s, err := p.connect(ctx); err == nil { // dialFailed has reported an error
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

// connect makes one attempt to open a stream.
func (p *peerConn) connect(ctx context.Context) (*tcpOutbound, error) {
	firstAddress := p.countDial()
	if err := p.ruleOutZooKeeper(ctx, firstAddress); err != nil {
		return nil, err
	}
	return p.openTCP(ctx, firstAddress)
}

// openTCP connects to the peer, and exchanges the preface of the TCP transport. The stream ends with ctx.
func (p *peerConn) openTCP(ctx context.Context, firstAddress int) (*tcpOutbound, error) {
	conn, err := p.connectSecurely(ctx, firstAddress)
	if err != nil {
		return nil, err
	}
	packets := newPacketConn(&segment{stream: conn, socket: conn.Socket, isPlain: conn.IsPlain(), closer: conn.Socket})
	defer context.AfterFunc(ctx, packets.cancel)()
	conn.Socket.SetNonblocking()
	sentAt := time.Now()
	_, _ = io.WriteString(conn, tcpPreface)                        // if this fails, so does the read
	defer time.AfterFunc(4*p.dialTimeout(), packets.cancel).Stop() // the read deadline covers only the first byte
	answer, err := readPreface(conn)
	p.prefaceTime.Store(int64(time.Since(sentAt)))
	switch {
	case err == nil && string(answer) == tcpPreface:
		return newTCPOutbound(ctx, packets), nil
	case err == nil:
		err = fmt.Errorf("the peer answers in another protocol, so it is no Troupe server, or %w", errOlderRelease)
		p.dialFailed(err)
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

// connectSecurely is dialPeer for a new stream, whose failures are reported.
func (p *peerConn) connectSecurely(ctx context.Context, firstAddress int) (*outboundConn, error) {
	c, err := p.dialPeer(ctx, firstAddress, p.dialTimeout())
	if err != nil {
		p.dialFailed(err)
		return nil, err
	}
	return &outboundConn{Outbound: c, peerConn: p}, nil
}

// dialPeer dials the peer, and performs the TLS handshake if peers authenticate.
func (p *peerConn) dialPeer(ctx context.Context, firstAddress int, step time.Duration) (*quorumport.Outbound, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	n := p.network
	target := quorumport.Target{Address: n.address(p.peer), FirstAddress: firstAddress, ForLink: true,
		StepTimeout: step, MaxRoundTrip: n.o.PeerTimeout}
	if n.o.Dial != nil {
		target.Connect = func(ctx context.Context) (net.Conn, error) { return n.o.Dial(ctx, p.peer, target.Address) }
	}
	return n.dialer.Dial(ctx, target)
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
	tcp atomic.Pointer[tcpInbound] // the connection's stream
}

func (c *inboundConn) segment() *segment {
	return &segment{stream: c.Stream, socket: &c.Socket, isPlain: c.IsPlain(), closer: c}
}

// serveLink answers every preface with this server's own, which also tells ruleOutZooKeeper what listens here.
func (n *Network) serveLink(accepted *quorumport.Inbound) {
	preface, _ := readPreface(accepted.Stream)
	accepted.RestartExpiry()
	if string(preface) == tcpPreface {
		n.serveTCP(&inboundConn{Inbound: accepted})
		return
	}
	_, _ = io.WriteString(accepted.Stream, tcpPreface)
	time.AfterFunc(statusLinger, accepted.Drop)
}
