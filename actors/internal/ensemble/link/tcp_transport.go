package link

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"troupe/actors/ensemble/quorumport"
)

// The TCP transport carries the streams of Proto.Actor's remote as packets on plain connections. A message is written by
// the goroutine that sends it, and delivered by the goroutine that reads it.
//
// Each server dials the other, because the handshake proves that each is reachable at its listed address. Once the link
// is up, the two streams are merged onto one connection, so that TCP's acknowledgements travel with data. The server
// with the higher id moves its stream, between two messages:
//
//	on the connection that it has dialed     packetMerge: the stream continues on the other connection
//	on the connection that it has accepted   packetMerge: the stream continues here
//
// The other server answers the first with packetMergeAck, and that connection is closed. From then on, the end of either
// stream ends both.

// tcpOutbound is the sending end of a stream.
type tcpOutbound struct {
	ctx    context.Context
	dialed *packetConn
	// mergeTarget is the accepted connection that the stream should move to, from when the link is up.
	mergeTarget atomic.Pointer[packetConn]
	merged      atomic.Bool   // the stream has moved to mergeTarget
	released    chan struct{} // closed when the peer has moved its stream to dialed, which tcpInbound then reads
}

func newTCPOutbound(ctx context.Context, dialed *packetConn) *tcpOutbound {
	context.AfterFunc(ctx, dialed.cancel)
	return &tcpOutbound{ctx: ctx, dialed: dialed, released: make(chan struct{})}
}

// SendMsg sends a RemoteMessage without blocking.
func (o *tcpOutbound) SendMsg(message any) error {
	m := message.(*remote.RemoteMessage)
	conn := o.dialed
	if target := o.mergeTarget.Load(); target != nil && o.mayMerge(m) {
		if !o.merged.Swap(true) {
			context.AfterFunc(o.ctx, target.cancel)
			o.dialed.write(packetMerge)
			target.write(packetMerge)
		}
		conn = target
	}
	return conn.writeMessage(m)
}

// mayMerge reports whether m may be sent on the merged connection. The peer can merge only when its link is up too,
// which the last Hello brings about.
func (o *tcpOutbound) mayMerge(m *remote.RemoteMessage) bool {
	return o.merged.Load() || firstFrameKind(m) != kindHello
}

// firstFrameKind returns the kind of a batch's first frame, or 0 if there is none or it is a chunk.
func firstFrameKind(m *remote.RemoteMessage) byte {
	envelopes := m.GetMessageBatch().GetEnvelopes()
	if len(envelopes) == 0 || chunkOf(m) != nil {
		return 0
	}
	value, _ := leadingField(fieldValue, envelopes[0].MessageData)
	if len(value) == 0 {
		return 0
	}
	return value[0]
}

// RecvMsg returns the peer's connect response, and after that blocks until the stream ends.
func (o *tcpOutbound) RecvMsg(message any) error {
	kind, err := o.dialed.read(message.(*remote.RemoteMessage), quorumport.MaxUnauthenticatedBytes, nil)
	conn := o.dialed
	switch {
	case err != nil || kind == packetMessage:
		return err
	case kind == packetMerge && !o.merged.Load():
		close(o.released)
	case kind == packetMergeAck && o.merged.Load():
		o.dialed.cancel()
		conn = o.mergeTarget.Load()
	default:
		return errBadPacket
	}
	<-conn.closed
	return conn.cause
}

// tcpInbound is the receiving end of a stream. It implements grpc.ServerStream for Proto.Actor's remote.
type tcpInbound struct {
	ctx      context.Context
	cancel   context.CancelFunc
	counters *Counters
	socket   *inboundConn
	accepted *packetConn
	current  *packetConn                 // the connection that carries the stream; only for the reading goroutine
	reverse  atomic.Pointer[tcpOutbound] // the link's other stream, if the peer may merge onto its connection
	mergedTo atomic.Pointer[packetConn]  // the connection that carries the stream after a merge

	chunkMemory func(size int) []byte // see readPacket
}

// serveTCP answers the preface of a connection, and passes its stream to Proto.Actor's remote.
func (n *Network) serveTCP(a *inboundConn) {
	a.SetNonblocking()
	s := &tcpInbound{counters: n.counters, socket: a, accepted: newPacketConn(a.segment())}
	s.current = s.accepted
	s.ctx, s.cancel = context.WithCancel(a.Context())
	context.AfterFunc(s.ctx, s.accepted.cancel)
	a.tcp.Store(s)
	_, _ = io.WriteString(a.Stream, tcpPreface) // if this fails, so does the first read
	go func() {
		if kind, err := s.accepted.reader.Peek(1); err == nil && kind[0] == packetResume {
			n.serveResume(a, s.accepted.reader)
			return
		}
		err := n.serveStream(a, s)
		s.current.writeStatus(err)
		time.AfterFunc(statusLinger, s.cancel)
	}()
}

// statusLinger is how long a connection stays open after its stream has ended, so that the peer receives the reason.
const statusLinger = time.Second

// RecvMsg implements grpc.ServerStream.
func (i *tcpInbound) RecvMsg(message any) error {
	for {
		limit := maxBatch
		if !i.socket.IsTrusted() {
			limit = quorumport.MaxUnauthenticatedBytes
		}
		kind, err := i.current.read(message.(*remote.RemoteMessage), limit, i.chunkMemory)
		switch {
		case err != nil:
		case kind == packetMessage, kind == packetChunk:
			return nil
		case kind == packetMerge && i.socket.IsTrusted():
			err = i.followMerge()
		default:
			err = fmt.Errorf("%w (unexpected type %d)", errBadPacket, kind)
		}
		if errors.Is(err, errBadPacket) {
			i.counters.BadFrames.Add(1)
			i.counters.StreamsRefused.Add(1)
			i.socket.LogRefusal("stream refused: malformed or unexpected message", err)
			return status.Error(codes.FailedPrecondition, err.Error())
		}
		if err != nil {
			return err
		}
	}
}

// followMerge continues the stream on the connection that this server has dialed.
func (i *tcpInbound) followMerge() error {
	out := i.reverse.Swap(nil)
	if out == nil { // the peer's link came up just as this server's outbound stream ended
		return status.Error(codes.Unavailable, "the connection in the other direction has ended")
	}
	select {
	case <-out.released:
	case <-out.dialed.closed:
		return out.dialed.cause
	case <-i.ctx.Done():
		return errCanceled
	}
	i.current = out.dialed
	i.mergedTo.Store(out.dialed)
	context.AfterFunc(i.ctx, out.dialed.cancel)
	i.accepted.write(packetMergeAck)
	go func() {
		_, _ = i.accepted.reader.ReadByte() // returns when the peer has the acknowledgement, and closes its end
		i.accepted.conn.release()           // not Close, which would end the stream
	}()
	return nil
}

// SendMsg implements grpc.ServerStream. The remote sends only its connect response.
func (i *tcpInbound) SendMsg(message any) error {
	return i.accepted.writeMessage(message.(*remote.RemoteMessage))
}

// Context implements grpc.ServerStream.
func (i *tcpInbound) Context() context.Context { return i.ctx }

// SetHeader implements grpc.ServerStream. The transport has no metadata.
func (*tcpInbound) SetHeader(metadata.MD) error { return nil }

// SendHeader implements grpc.ServerStream.
func (*tcpInbound) SendHeader(metadata.MD) error { return nil }

// SetTrailer implements grpc.ServerStream.
func (*tcpInbound) SetTrailer(metadata.MD) {}

// allowMerge lets the two streams of a link that has come up share one connection.
func (p *peerConn) allowMerge(accepted *inboundConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state != open {
		return
	}
	in, out := accepted.tcp.Load(), p.stream.transport
	if p.network.o.Self > p.peer {
		out.mergeTarget.Store(in.accepted)
	} else {
		in.reverse.Store(out)
	}
}
