package link

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

// The gRPC transport is the fallback for peers of cluster version 7 and before, and for a proxy that passes only HTTP/2.
// Each stream has a connection of its own.

// grpcOutbound is the sending end of a gRPC stream. It queues messages for a goroutine, because gRPC blocks a sender on
// flow control.
type grpcOutbound struct {
	grpc.ClientStream
	client *grpc.ClientConn
	wake   chan struct{}

	mu    sync.Mutex
	queue []any
}

// openGRPC makes one attempt to open a gRPC stream to the peer. The stream ends with ctx.
func (p *peerConn) openGRPC(ctx context.Context, firstAddress int) (*grpcOutbound, error) {
	conn, _, err := p.connectSecurely(ctx, firstAddress)
	if err != nil {
		return nil, err
	}
	var used atomic.Bool
	client, err := grpc.NewClient("passthrough:///"+logicalAddress(p.peer),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			if used.Swap(true) {
				return nil, errors.New("the connection has ended")
			}
			return conn, nil
		}),
		grpc.WithTransportCredentials(insecure.NewCredentials()), // conn has TLS already, if it is configured
		grpc.WithStaticStreamWindowSize(flowWindow), grpc.WithStaticConnWindowSize(flowWindow),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: connectTimeout}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: p.network.keepaliveTimeout()}))
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	stream, err := remote.NewRemotingClient(client).Receive(ctx, grpc.ForceCodecV2(newCodec()))
	if err != nil {
		_ = conn.Close() // gRPC has closed it already, unless ctx ended first
		return nil, errors.Join(err, client.Close())
	}
	s := &grpcOutbound{ClientStream: stream, client: client, wake: make(chan struct{}, 1)}
	go s.sendQueued(ctx)
	return s, nil
}

// SendMsg implements transportStream.
func (o *grpcOutbound) SendMsg(m any) error {
	o.mu.Lock()
	o.queue = append(o.queue, m)
	o.mu.Unlock()
	select {
	case o.wake <- struct{}{}:
	default:
	}
	return nil
}

// sendQueued sends the queued messages until ctx ends, and then closes the connection.
func (o *grpcOutbound) sendQueued(ctx context.Context) {
	defer o.client.Close()
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.wake:
		}
		o.mu.Lock()
		batch := o.queue
		o.queue = nil
		o.mu.Unlock()
		for _, m := range batch {
			_ = o.ClientStream.SendMsg(m) // RecvMsg reports the error, with the peer's reason
		}
	}
}

// keepaliveTimeout is gRPC's keepalive timeout. It is at least PeerTimeout and MaxSilence, so that the link's heartbeats detect a dead
// peer before gRPC does.
func (n *Network) keepaliveTimeout() time.Duration {
	return max(2*time.Second, n.o.PeerTimeout, n.o.MaxSilence)
}

// serveGRPC starts the gRPC server, which gets its connections from serveLink.
func (n *Network) serveGRPC() {
	n.server = grpc.NewServer(
		grpc.MaxRecvMsgSize(maxBatch),
		grpc.ForceServerCodecV2(newCodec()),
		grpc.StaticStreamWindowSize(flowWindow), grpc.StaticConnWindowSize(flowWindow),
		grpc.MaxConcurrentStreams(1),
		grpc.MaxHeaderListSize(16<<10),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: time.Second, Timeout: n.keepaliveTimeout()}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 500 * time.Millisecond, PermitWithoutStream: true}),
		grpc.ChainUnaryInterceptor(n.refuseUnary),
		grpc.ChainStreamInterceptor(n.interceptInbound),
	)
	remote.RegisterRemotingServer(n.server, n.service)
	go func() { _ = n.server.Serve(grpcListener{n}) }() // Serve returns when the network is closed
}

// grpcListener yields the connections of the gRPC transport, until the network is closed.
type grpcListener struct{ *Network }

// Accept implements net.Listener.
func (l grpcListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.grpcConns:
		return c, nil
	case <-l.done.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (grpcListener) Close() error { return nil }

// grpcConn is an accepted connection whose first bytes have been read ahead.
type grpcConn struct {
	net.Conn
	reader io.Reader
	origin streamOrigin
}

// Read implements net.Conn.
func (c grpcConn) Read(b []byte) (int, error) { return c.reader.Read(b) }

// RemoteAddr implements net.Conn.
func (c grpcConn) RemoteAddr() net.Addr { return c.origin }
