package link

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/status"

	"troupe/actors/ensemble/quorumport"
)

// RejectedError is the error with which a peer has rejected this server's stream.
type RejectedError struct{ Reason string }

func (r *RejectedError) Error() string { return r.Reason }

// nonMemberErrorText is a substring of the error with which every release rejects a non-member. Peers match on it, so it is part
// of the protocol and must not change.
const nonMemberErrorText = "is not in the list of server"

func (r *RejectedError) isNonMember() bool { return strings.Contains(r.Reason, nonMemberErrorText) }

// dialLogDelay is how long dials may fail before a warning is logged: servers that start together do not all listen at
// once.
const dialLogDelay = time.Second

// dialFailed counts a failed dial, and logs it unless the same cause was logged recently. It
// does not retry: connectUntilOpen does.
func (p *peerConn) dialFailed(err error) {
	if p.network.done.Err() != nil {
		return
	}
	p.network.counters.DialFailures.Add(1)
	var late net.Error
	timedOut := errors.As(err, &late) && late.Timeout()
	p.mu.Lock()
	if timedOut || errors.Is(err, quorumport.ErrHandshakeTimeout) {
		p.dialTimeouts = min(p.dialTimeouts+1, maxTimeoutDoublings)
	}
	if p.failingSince.IsZero() {
		p.failingSince = time.Now()
	}
	since := p.failingSince
	p.mu.Unlock()
	p.setDialError(err)
	if why := quorumport.ErrorWithoutPorts(err); time.Since(since) >= dialLogDelay && p.dialLogFilter.IsNew(why) {
		p.network.o.Log.Warn().Str("code", "peer_unreachable").Int64("peer", int64(p.peer)).Str("address", p.network.address(p.peer)).
			Time("since", since).Str("why", why).
			Msg("a peer server cannot be reached")
	}
}

// countDial counts a dial, and returns the number of earlier dials since a stream was last open. Successive dials
// rotate through a peer's addresses, since an address may accept connections although the peer does not answer there.
func (p *peerConn) countDial() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dials++
	return p.dials - 1
}

// dialTimeout returns the timeout of one connection step. It doubles with each dial that times out, in case this
// machine is overloaded.
func (p *peerConn) dialTimeout() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return stepTimeout << p.dialTimeouts
}

// open is the gRPC client interceptor that gives Proto.Actor's remote its outbound streams. It never uses the remote's
// own gRPC connection.
func (n *Network) open(ctx context.Context, _ *grpc.StreamDesc, conn *grpc.ClientConn, _ string,
	_ grpc.Streamer, _ ...grpc.CallOption) (grpc.ClientStream, error) {
	p, removed := n.peers.byLogicalAddress(conn.Target())
	if p == nil {
		return nil, fmt.Errorf("unknown server %s", conn.Target())
	}
	s := &outStream{peerConn: p, retry: make(chan struct{}, 1), announced: make(chan struct{})}
	s.announce = sync.OnceFunc(func() { close(s.announced) })
	s.ctx, s.cancel = context.WithCancel(ctx)
	p.onStreamOpening(s)
	if removed {
		s.cancel()
	}
	s.transport, s.openErr = p.connectUntilOpen(s.ctx, s.retry)
	return s, nil
}

// noAddresses is a gRPC resolver that never finds an address, so that the remote's own connections never dial.
type noAddresses struct{}

// Scheme implements resolver.Builder. It replaces the resolver that the remote's call of grpc.Dial uses.
func (noAddresses) Scheme() string { return "passthrough" }

// Build implements resolver.Builder.
func (a noAddresses) Build(resolver.Target, resolver.ClientConn, resolver.BuildOptions) (resolver.Resolver, error) {
	return a, nil
}

// ResolveNow implements resolver.Resolver.
func (noAddresses) ResolveNow(resolver.ResolveNowOptions) {}

// Close implements resolver.Resolver.
func (noAddresses) Close() {}

// SendMsg implements grpc.ClientStream. It never blocks, and never fails: RecvMsg reports the end of the stream.
func (s *outStream) SendMsg(m any) error {
	if s.openErr == nil && s.transport.SendMsg(m) != nil {
		s.cancel()
	}
	return nil
}

// RecvMsg implements grpc.ClientStream. The first call returns the peer's connect response. The peer sends nothing else
// on this stream, so the second call blocks until the stream ends.
func (s *outStream) RecvMsg(m any) error {
	if !s.answered {
		s.answered = true
		s.awaitConnectResponse(m.(*remote.RemoteMessage))
		return nil
	}
	err := s.openErr
	if err == nil {
		err = s.transport.RecvMsg(m)
		if err == nil {
			err = errors.New("protocol violation: the peer sent data on a connection on which it should only receive")
		}
	}
	s.cancel()
	select {
	case <-s.announced:
	case <-time.After(time.Second):
	}
	s.peerConn.onStreamEnded(s, streamError(err), func() {
		s.peerConn.network.o.System.EventStream.Publish(&remote.EndpointTerminatedEvent{Address: logicalAddress(s.peerConn.peer)})
	})
	s.peerConn.network.peers.closeRemoved(s.peerConn)
	return io.EOF // the event above has already told Proto.Actor's remote that the stream has ended
}

// awaitConnectResponse waits, with a timeout, for the peer's connect response.
func (s *outStream) awaitConnectResponse(m *remote.RemoteMessage) {
	if s.openErr == nil {
		limit := time.AfterFunc(4*s.peerConn.dialTimeout(), s.cancel)
		s.openErr = s.transport.RecvMsg(m)
		limit.Stop()
	}
	if _, ok := m.MessageType.(*remote.RemoteMessage_ConnectResponse); ok && s.openErr == nil {
		s.peerConn.onStreamOpened(s)
		return
	}
	if s.openErr == nil {
		s.openErr = errors.New("the peer does not speak Troupe's quorum protocol")
	}
	m.MessageType = &remote.RemoteMessage_ConnectResponse{ConnectResponse: &remote.ConnectResponse{}}
}

// CloseSend implements grpc.ClientStream. The remote calls it when it has stopped using the stream.
func (s *outStream) CloseSend() error {
	s.cancel()
	return nil
}

// Context implements grpc.ClientStream.
func (s *outStream) Context() context.Context { return s.ctx }

// Header implements grpc.ClientStream.
func (s *outStream) Header() (metadata.MD, error) { return nil, nil }

// Trailer implements grpc.ClientStream.
func (s *outStream) Trailer() metadata.MD { return nil }

// streamError converts a stream's final gRPC status into a RejectedError if the peer rejected the stream.
func streamError(err error) error {
	st, ok := status.FromError(err)
	if !ok {
		return err
	}
	switch st.Code() {
	case codes.PermissionDenied, codes.FailedPrecondition, codes.InvalidArgument:
		return &RejectedError{st.Message()}
	case codes.Canceled:
		return errClosedLocally
	}
	return errors.New(st.Message())
}

// errClosedLocally is the error of a stream that this server has closed itself.
var errClosedLocally = errors.New("cut")
