package link

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/inject"
	"troupe/wire/peermsg"
)

// Any client of an unprotected Proto.Actor remote could stop its actors, make it dial other hosts, or crash the process
// with one message. So a guard admits only batches of frames that are addressed to the receiver
// actor (type quorum). It handles Hellos itself, and passes other frames to the remote only from a stream that a link
// has accepted.

// serveStream passes an inbound stream through the guard to the remote, until it ends.
func (n *Network) serveStream(conn *inboundConn, ss grpc.ServerStream) (err error) {
	in := &inboundStream{network: n, conn: conn, ctx: ss.Context(), answer: make(chan any, 1)}
	var fresh bool
	in.pid, fresh = n.o.System.ProcessRegistry.Add(in, "stream$"+strconv.FormatUint(n.streamCounter.Add(1), 10))
	if !fresh {
		return status.Error(codes.Internal, "closed")
	}
	in.delivery.MessageBatch = &remote.MessageBatch{TypeNames: deliveredTypes, Targets: []*actor.PID{n.receiverActor},
		Senders: []*actor.PID{in.pid}, Envelopes: []*remote.MessageEnvelope{{}}}
	if s, ok := ss.(*tcpInbound); ok {
		s.chunkMemory = in.chunkMemory
	}
	defer func() {
		if p := recover(); p != nil { // the panic would end this process
			in.closeAfterPanic(fmt.Errorf("panic: %v", p))
			err = in.closeReason
		}
		n.o.System.ProcessRegistry.Remove(in.pid)
		in.onEnded(err)
	}()
	return remote.Remoting_ServiceDesc.Streams[0].Handler(n.service, &guardedStream{ss, in})
}

// inboundStream is a stream from a peer. It also implements actor.Process, so that it can appear as the sender of its
// frames and receive their acknowledgements. Only the goroutine that reads the stream may use the fields above
// incoming.
type inboundStream struct {
	network           *Network
	conn              *inboundConn
	ctx               context.Context
	pid               *actor.PID
	peerConn          *peerConn                 // state of the peer named in the stream's Hello
	accepted          bool                      // the link has accepted the stream's handshake
	unverifiedReplies int                       // handshake replies sent while the source address is unverified
	closeReason       error                     // why the stream is being closed; nil while it is not
	unread            []*remote.MessageEnvelope // frames of the last batch that have not been processed yet
	awaitingAck       bool                      // the receiver actor has a frame that it has not acknowledged yet
	answer            chan any
	// delivery is the batch of one frame that the remote reads. It is reused, since the remote has finished with it when
	// it asks for the next.
	delivery remote.RemoteMessage_MessageBatch
	inboundState
}

// guardedStream wraps an inbound stream, so that Proto.Actor's remote reads only validated messages.
type guardedStream struct {
	grpc.ServerStream
	in *inboundStream
}

// RecvMsg implements grpc.ServerStream. It passes to Proto.Actor's remote only the initial connect request, and then
// one validated frame per call.
func (g *guardedStream) RecvMsg(message any) error {
	in := g.in
	m := message.(*remote.RemoteMessage)
	for in.awaitAnswer(); in.closeReason == nil; {
		if len(in.unread) > 0 {
			if in.deliverNextFrame(m) {
				return nil
			}
			continue
		}
		if err := g.ServerStream.RecvMsg(m); err != nil {
			return err
		}
		if m.GetConnectRequest().GetServerConnection() != nil && in.peerConn == nil {
			in.conn.RestartExpiry()
			return nil
		}
		if in.network.o.NoServerID {
			return status.Error(codes.Unavailable, "the peer has no server id yet")
		}
		if data := chunkOf(m); data != nil {
			if in.deliverChunk(m, data) {
				return nil
			}
			continue
		}
		if err := in.check(m.GetMessageBatch()); err != nil {
			in.closeMalformed(err)
		}
		in.unread = m.GetMessageBatch().GetEnvelopes()
	}
	return in.closeReason
}

// awaitAnswer blocks until the receiver actor has acknowledged the stream's previous frame.
func (in *inboundStream) awaitAnswer() {
	if !in.awaitingAck {
		return
	}
	in.awaitingAck = false
	select {
	case answer := <-in.answer:
		if err, failed := answer.(error); failed {
			in.closeAfterPanic(err)
		}
	case <-in.network.done.Done():
		in.closeReason = status.FromContextError(in.network.done.Err()).Err()
	}
}

// deliverNextFrame processes the next unread frame of the batch. If the frame is for the receiver actor, deliverNextFrame stores it in
// m and returns true. Hellos are handled here instead.
func (in *inboundStream) deliverNextFrame(m *remote.RemoteMessage) bool {
	e := in.unread[0]
	in.unread = in.unread[1:]
	switch b, _ := leadingField(fieldValue, e.MessageData); {
	case inject.Lost(inject.KindPeerMessage):
	case b[0] == kindHello:
		in.onHello(b[1:])
	case !in.accepted:
		in.closeMalformed(errNoHandshake)
	default:
		in.setDelivery(m, typeIDFrame, e.MessageData)
	}
	return in.awaitingAck
}

// deliverChunk stores a chunk in m, and returns true, unless the chunk is dropped.
func (in *inboundStream) deliverChunk(m *remote.RemoteMessage, data []byte) bool {
	switch {
	case inject.Lost(inject.KindPeerMessage):
	case !in.accepted:
		in.closeMalformed(errNoHandshake)
	default:
		in.setDelivery(m, typeIDChunk, data)
	}
	return in.awaitingAck
}

var errNoHandshake = errors.New("the peer did not start the connection with a handshake message")

// deliveredTypes lists the only types that reach the remote.
var deliveredTypes = []string{typeIDFrame: frameTypeName, typeIDChunk: chunkTypeName}

const (
	typeIDFrame = iota
	typeIDChunk
)

// setDelivery stores in m a batch for the receiver actor. Only its data come from the peer.
func (in *inboundStream) setDelivery(m *remote.RemoteMessage, typeID int32, data []byte) {
	// Envelopes index into the batch's lists, and only Sender counts from 1.
	*in.delivery.MessageBatch.Envelopes[0] = remote.MessageEnvelope{TypeId: typeID, Sender: 1, SerializerId: framesID, MessageData: data}
	m.MessageType = &in.delivery
	in.awaitingAck = true
}

// check returns an error unless b is a batch of frames that are addressed to this server's receiver actor.
func (in *inboundStream) check(b *remote.MessageBatch) error {
	if b == nil {
		return errors.New("protocol error: the peer sent a message that is neither a message batch nor the initial connect request")
	}
	if len(b.GetSenders()) > 0 {
		return errors.New("protocol error: the peer's message batch names a sender, which the quorum protocol does not allow")
	}
	for _, e := range b.GetEnvelopes() {
		switch {
		case e == nil || e.SerializerId != 0 || e.TypeId < 0 || int(e.TypeId) >= len(b.TypeNames) ||
			b.TypeNames[e.TypeId] != frameTypeName:
			return errors.New("the peer sent a message that is not part of Troupe's quorum protocol")
		case e.Sender != 0 || e.SenderRequestId != 0 || e.TargetRequestId != 0 || e.MessageHeader != nil:
			return errors.New("protocol error: the peer's message has an unexpected sender, request id or header")
		case e.Target < 0 || int(e.Target) >= len(b.Targets) || b.Targets[e.Target].GetId() != receiverID:
			return errors.New("protocol error: the peer's message is addressed to an unknown recipient")
		case b.Targets[e.Target].Address != logicalAddress(in.network.o.Self):
			return fmt.Errorf("wrong server at this address: the peer has reached %s, but expected %q; %s",
				logicalAddress(in.network.o.Self), truncateForLog(b.Targets[e.Target].Address),
				in.network.myidHint("compare the addresses of the servers, and their myid files",
					"addresses have changed, and ensemble.servers must list the current ones"))
		case !in.accepted && len(e.MessageData) > peermsg.MaxHelloBytes+16:
			return errors.New("the peer's first message exceeds the size limit for a handshake")
		case !isBytesValue(e.MessageData):
			return errors.New("protocol error: the payload of the peer's message is not a valid protobuf BytesValue")
		}
	}
	return nil
}

// isBytesValue reports whether b is a BytesValue that is not empty.
func isBytesValue(b []byte) bool {
	value, rest := leadingField(fieldValue, b)
	return len(value) > 0 && len(rest) == 0
}

// truncateForLog truncates untrusted text for a log line.
func truncateForLog(s string) string { return s[:min(len(s), 40)] }

// SendUserMessage implements actor.Process. It receives the receiver actor's response to each frame: an acknowledgement
// or an error.
func (in *inboundStream) SendUserMessage(_ *actor.PID, answer any) { in.answer <- answer }

// SendSystemMessage implements actor.Process. An inbound stream ignores system messages.
func (*inboundStream) SendSystemMessage(*actor.PID, any) {}

// Stop implements actor.Process.
func (*inboundStream) Stop(*actor.PID) {}

// onHello decodes a peer's Hello and verifies the peer's identity. It then passes the Hello to the link actor, and
// waits for that actor to accept or reject it. The stream is not read in the meantime.
func (in *inboundStream) onHello(b []byte) {
	h, err := peermsg.UnpackHello(b)
	if errors.Is(err, peermsg.ErrShortHello) {
		err = fmt.Errorf("the server at %v %w", in.conn.RemoteIP(), errOlderRelease)
	}
	if err != nil {
		in.closeMalformed(err)
		return
	}
	if err := in.checkIdentity(&h); err != nil {
		in.refuse(err)
		in.conn.LogRefusal("stream refused", err)
		return
	}
	in.peerConn = in.network.peers.get(h.Server)
	if in.peerConn == nil {
		in.refuse(fmt.Errorf("server %d has just been removed from the membership", h.Server))
		return
	}
	if hold := in.network.hold.Load(); hold != nil {
		(*hold).OnHello(h)
	}
	// This precedes the confirmation of the source address, which needs the link's actor. That dials only the listed address.
	if f := in.network.onLinkRequest.Load(); f != nil && !h.OptionalLink && in.unverifiedReplies == 0 {
		(*f)(h.Server)
	}
	if in.conn.FromUnknownHost && !in.accepted && !in.isSourceConfirmed(&h) {
		return
	}
	in.conn.StopExpiry()
	if in.network.isolated.Load() {
		in.closeReason = status.Error(codes.Unavailable, peerrpc.ErrIsolated.Error())
		return
	}
	g := &helloReceived{in, h, make(chan error, 1)}
	in.peerConn.deliverHello(g)
	defer in.peerConn.dropHello(g)
	select {
	case err := <-g.verdict:
		if err != nil {
			in.refuse(err)
			return
		}
		in.accepted = true
		in.conn.Trust()
	case <-in.ctx.Done():
		in.closeReason = status.FromContextError(in.ctx.Err()).Err()
	case <-time.After(in.network.o.helloTimeout):
		in.closeReason = status.Error(codes.Unavailable, "not ready")
	}
}

// checkIdentity verifies that the caller may use the server id in its Hello.
func (in *inboundStream) checkIdentity(h *peermsg.Hello) error {
	if h.Server == in.network.o.Self {
		return fmt.Errorf("the peer has the same id as this server, %d: %s", h.Server,
			in.network.myidHint("compare their myid files, which may be the same or swapped", "addresses have changed, or a disk was cloned"))
	}
	p := in.network.peers.get(h.Server)
	if p == nil {
		if err := in.admitUnlisted(h); err != nil {
			return err
		}
		p = in.network.peers.get(h.Server)
	}
	switch {
	case p == nil: // the peer was removed in the meantime; onHello rejects it
	case in.peerConn != nil && in.peerConn != p:
		return fmt.Errorf("the peer has changed its id from %d to %d", in.peerConn.peer, h.Server)
	default:
		return in.conn.VerifyHostname(in.network.address(p.peer))
	}
	return nil
}

// admitUnlisted asks the SetNonMemberHandler callback whether a non-member may connect.
func (in *inboundStream) admitUnlisted(h *peermsg.Hello) error {
	n := in.network
	f := n.onUnlisted.Load()
	unknown := fmt.Errorf("server %d %s %d", h.Server, nonMemberErrorText, n.o.Self)
	switch {
	case f == nil || h.Address == "":
		return unknown
	case len(n.peers.all()) >= maxServers:
		return fmt.Errorf("%w, which cannot accept another peer: it has reached the limit of %d servers", unknown, maxServers)
	}
	known := *h
	// An unauthenticated caller could make this server dial a third party, and a wildcard would lead back to this server.
	announced, _ := netip.ParseAddrPort(h.Address) // a host name is no wildcard
	useSource := !n.o.Security.Authenticates() || announced.Addr().IsUnspecified()
	if useSource {
		known.Address = net.JoinHostPort(in.conn.RemoteIP().String(), portNumber(h.Address))
	}
	if err := (*f)(known); err != nil {
		return fmt.Errorf("%w; %w", unknown, err)
	}
	return nil
}

// refuse ends the stream with a reason, which the other side receives.
func (in *inboundStream) refuse(err error) {
	in.network.counters.StreamsRefused.Add(1)
	in.closeReason = status.Error(codes.FailedPrecondition, err.Error())
}

// closeMalformed closes the stream because of a protocol violation.
func (in *inboundStream) closeMalformed(err error) {
	in.network.counters.BadFrames.Add(1)
	in.refuse(err)
	in.conn.LogRefusal("stream refused: malformed or unexpected message", err)
}

// closeAfterPanic closes the stream because its input has caused a panic.
func (in *inboundStream) closeAfterPanic(err error) {
	in.conn.LogRefusal("a peer's message caused a panic in the transport library (Proto.Actor remote); the stream is closed", err)
	in.closeReason = status.Error(codes.InvalidArgument, "refused")
}

// onEnded notifies the link that the stream has ended. It closes the connection a second later, so that the peer still
// receives the error.
func (in *inboundStream) onEnded(err error) {
	time.AfterFunc(time.Second, in.conn.Drop)
	if in.peerConn != nil {
		in.peerConn.notifyLink(&inboundClosed{in, streamError(err)})
	}
}

// close closes the stream's TCP connection at once.
func (in *inboundStream) close() { in.conn.Drop() }
