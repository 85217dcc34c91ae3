package link

import (
	"context"
	"encoding/binary"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"troupe/actors/actortest/wait"
	"troupe/actors/internal/actortest/deadport"
	"troupe/cluster/silence"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// rawStream is a connection on which a test sends the packets of a link itself.
type rawStream struct {
	t    *testing.T
	conn net.Conn
}

func openStream(t *testing.T, s *testServer) *rawStream { return &rawStream{t: t, conn: raw(t, s)} }

// batch wraps a MessageBatch in a RemoteMessage.
func batch(b *remote.MessageBatch) *remote.RemoteMessage {
	return &remote.RemoteMessage{MessageType: &remote.RemoteMessage_MessageBatch{MessageBatch: b}}
}

// framed returns a batch as servers send it, with one frame. f may change it.
func framed(b []byte, f func(*remote.MessageBatch)) *remote.RemoteMessage {
	data, err := proto.Marshal(&wrapperspb.BytesValue{Value: b})
	if err != nil {
		panic(err)
	}
	m := &remote.MessageBatch{TypeNames: []string{"google.protobuf.BytesValue"}, Targets: []*actor.PID{actor.NewPID("server-1", "quorum")},
		Envelopes: []*remote.MessageEnvelope{{MessageData: data}}}
	if f != nil {
		f(m)
	}
	return batch(m)
}

// validHello returns a valid Hello from server 2 to server 1.
func validHello() []byte {
	return packHello(&peermsg.Hello{Server: 2, ProcessID: incarnations.Add(1), Members: []peermsg.Member{{ID: 1, Voter: true}, {ID: 2, Voter: true}},
		LinkVersions: peermsg.VersionRange{Low: minLinkVersion, High: maxLinkVersion}, Nonce: 5})
}

// connectRequest is the first message on a stream.
func connectRequest() *remote.RemoteMessage {
	return &remote.RemoteMessage{MessageType: &remote.RemoteMessage_ConnectRequest{ConnectRequest: &remote.ConnectRequest{
		ConnectionType: &remote.ConnectRequest_ServerConnection{ServerConnection: &remote.ServerConnection{SystemId: "x", Address: "server-2"}}}}}
}

// refused sends messages, and returns the status with which the stream ends.
func (a *rawStream) refused(messages ...*remote.RemoteMessage) *status.Status {
	a.t.Helper()
	sent := []byte(tcpPreface)
	for _, m := range messages {
		sent = append(sent, messagePacket(a.t, m)...)
	}
	if err := a.conn.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		a.t.Fatal(err)
	}
	_, _ = a.conn.Write(sent) // the server may end the stream before it has read everything
	packets := newPacketConn(plainSegment(a.conn))
	if _, err := readPreface(packets.reader); err != nil {
		return status.Convert(err)
	}
	for {
		m := new(remote.RemoteMessage)
		if _, err := packets.read(m, maxBatch, nil); err != nil {
			return status.Convert(err)
		}
		if m.GetConnectResponse() == nil {
			a.t.Fatalf("unexpected response from the server: %v", m)
		}
	}
}

// TestInboundStream_AcceptsOnlyPeerFrames: a message ends its stream, and is counted, if it would crash a Remote
// without a guard, or reach anything but the stream's own process. Actors and links are not affected.
func TestInboundStream_AcceptsOnlyPeerFrames(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	var reached atomic.Int64
	victim, err := a.system.Root.SpawnNamed(actor.PropsFromFunc(func(c actor.Context) {
		if _, started := c.Message().(*actor.Started); !started {
			reached.Add(1)
		}
	}), "victim")
	if err != nil {
		t.Fatal(err)
	}
	system := func(name string, m proto.Message, target *actor.PID) *remote.RemoteMessage {
		data, err := proto.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		return framed(nil, func(b *remote.MessageBatch) {
			b.TypeNames[0], b.Envelopes[0].MessageData, b.Targets[0] = name, data, target
		})
	}
	receiverActor := actor.NewPID("server-1", "quorum")
	here := actor.NewPID("server-1", "victim")
	// An unguarded remote would dial the addresses in a message, so the messages name a port that this test holds.
	elsewhere := deadport.Closed(t)
	of := func(f func(*remote.MessageBatch)) *remote.RemoteMessage { return framed(validHello(), f) }
	for name, m := range map[string]*remote.RemoteMessage{
		// Each of the next six messages would crash a Proto.Actor remote that does not validate its input.
		"unknown type":         of(func(b *remote.MessageBatch) { b.TypeNames[0] = "no.such.Type" }),
		"type out of range":    of(func(b *remote.MessageBatch) { b.Envelopes[0].TypeId = 5 }),
		"target out of range":  of(func(b *remote.MessageBatch) { b.Envelopes[0].Target = 5 }),
		"serializer":           of(func(b *remote.MessageBatch) { b.Envelopes[0].SerializerId = 2 }),
		"terminated nobody":    system("actor.Terminated", &actor.Terminated{}, receiverActor),
		"terminated elsewhere": system("actor.Terminated", &actor.Terminated{}, here),
		// Without validation, each of the remaining messages would reach an actor that peers must not address.
		"negative type":   of(func(b *remote.MessageBatch) { b.Envelopes[0].TypeId = -1 }),
		"negative target": of(func(b *remote.MessageBatch) { b.Envelopes[0].Target = -1 }),
		"json":            of(func(b *remote.MessageBatch) { b.Envelopes[0].SerializerId = 1 }),
		"no targets":      of(func(b *remote.MessageBatch) { b.Targets = nil }),
		"another actor":   of(func(b *remote.MessageBatch) { b.Targets[0] = here }),
		"activator":       of(func(b *remote.MessageBatch) { b.Targets[0].Id = "activator" }),
		"local name":      of(func(b *remote.MessageBatch) { b.Targets[0].Address = "nonhost" }),
		"relay":           of(func(b *remote.MessageBatch) { b.Targets[0].Address = elsewhere }),
		"a sender":        of(func(b *remote.MessageBatch) { b.Senders = []*actor.PID{actor.NewPID(elsewhere, "x")} }),
		"sender index":    of(func(b *remote.MessageBatch) { b.Envelopes[0].Sender = 1 }),
		"a header": of(func(b *remote.MessageBatch) {
			b.Envelopes[0].MessageHeader = &remote.MessageHeader{HeaderData: map[string]string{"a": "b"}}
		}),
		"stop":            system("actor.Stop", &actor.Stop{}, here),
		"stop the stream": system("actor.Stop", &actor.Stop{}, receiverActor),
		"poison":          system("actor.PoisonPill", &actor.PoisonPill{}, here),
		"watch":           system("actor.Watch", &actor.Watch{Watcher: actor.NewPID(elsewhere, "x")}, here),
		"not a value":     of(func(b *remote.MessageBatch) { b.Envelopes[0].MessageData = []byte{1, 2, 3} }),
		"an empty value":  of(func(b *remote.MessageBatch) { b.Envelopes[0].MessageData = []byte{0x0a, 0} }),
		"nothing":         of(func(b *remote.MessageBatch) { b.Envelopes[0].MessageData = nil }),
		"two values":      of(func(b *remote.MessageBatch) { b.Envelopes[0].MessageData = []byte{0x0a, 1, 1, 0x0a, 1, 1} }),
		"an empty batch, then garbage": of(func(b *remote.MessageBatch) {
			b.Envelopes = append([]*remote.MessageEnvelope{{}}, b.Envelopes...)
		}),
		"a frame first":    framed(encodeFrameHeader(kindMessages, 5, 1), nil),
		"a long hello":     framed(append([]byte{kindHello}, make([]byte, peermsg.MaxHelloBytes)...), nil),
		"a bad hello":      framed([]byte{kindHello, 0xdd, 0xff, 0xff, 0xff, 0xff}, nil),
		"an unknown frame": framed([]byte{200}, nil),
		"disconnect":       {MessageType: &remote.RemoteMessage_DisconnectRequest{DisconnectRequest: &remote.DisconnectRequest{}}},
		"an answer":        {MessageType: &remote.RemoteMessage_ConnectResponse{ConnectResponse: &remote.ConnectResponse{}}},
		"no message":       {},
		"a client":         {MessageType: &remote.RemoteMessage_ConnectRequest{ConnectRequest: &remote.ConnectRequest{ConnectionType: &remote.ConnectRequest_ClientConnection{ClientConnection: &remote.ClientConnection{}}}}},
		"an empty request": {MessageType: &remote.RemoteMessage_ConnectRequest{}},
	} {
		for _, first := range []bool{true, false} {
			before := a.net.Counters().BadFrames.Load()
			x := openStream(t, a)
			messages := []*remote.RemoteMessage{m}
			if !first {
				messages = []*remote.RemoteMessage{connectRequest(), m}
			}
			if st := x.refused(messages...); st.Code() != codes.FailedPrecondition {
				t.Errorf("%s: status = %v, want FailedPrecondition", name, st)
			}
			if n := a.net.Counters().BadFrames.Load(); n != before+1 {
				t.Errorf("%s: counted %d times, want 1", name, n-before)
			}
		}
	}
	exchange(t, a, b)
	a.system.Root.Send(victim, "alive?")
	wait.Until(t, "the actor answers", func() bool { return reached.Load() > 0 })
	if n := reached.Load(); n != 1 {
		t.Errorf("%d messages reached the actor, want only this test's own", n)
	}
	if len(a.links[2].downs) > 0 {
		t.Error("the link went down")
	}
	if n := strings.Count(a.log.String(), "stream refused"); n == 0 || n > 20 {
		t.Errorf("%d refusals were logged, want 1 to 20", n)
	}
	if strings.Contains(a.log.String(), "panic") || strings.Contains(a.log.String(), "proto.actor") {
		t.Errorf("a message has passed the guard:\n%s", a.log.String())
	}
}

// TestGuard_RejectsImpostorWhileLinkIsUp: a second stream with a valid Hello of server 2 is refused while the link to
// server 2 is up. The frames that follow are dropped.
func TestGuard_RejectsImpostorWhileLinkIsUp(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	x := openStream(t, a)
	st := x.refused(connectRequest(), framed(validHello(), nil), framed(encodeFrameHeader(kindGoodbye, 5, 1), nil))
	if !strings.Contains(st.Message(), "id 2 is in use") {
		t.Errorf("got %v, want a text with \"id 2 is in use\"", st)
	}
	exchange(t, a, b)
	if len(a.links[2].downs) > 0 {
		t.Errorf("the link went down: %v", <-a.links[2].downs)
	}
}

// TestGuard_RecoversFromPanics: if a message passes all checks and Remote panics nevertheless, only the
// stream ends.
func TestGuard_RecoversFromPanics(t *testing.T) {
	t.Parallel()
	_, a, _ := pair(t, setup{})
	err := a.net.serveStream(a.inbound(2).conn, panickingStream{})
	if status.Code(err) != codes.InvalidArgument {
		t.Errorf("error = %v, want the status InvalidArgument", err)
	}
	a.log.has(t, "a bug")
}

// TestLink_BreaksOnBadFrames: the link goes down on a malformed frame, and on a frame with an unexpected sequence
// number or nonce.
func TestLink_BreaksOnBadFrames(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	for name, f := range map[string]func(l *Link) []byte{
		"gap":        func(l *Link) []byte { return encodeFrameHeader(kindMessages, l.id, l.peerConn.framesSent()+2) },
		"repetition": func(l *Link) []byte { return encodeFrameHeader(kindMessages, l.id, l.peerConn.framesSent()) },
		"other link": func(l *Link) []byte { return encodeFrameHeader(kindMessages, l.id+1, l.peerConn.framesSent()+1) },
		"short":      func(l *Link) []byte { return encodeFrameHeader(kindMessages, l.id, l.peerConn.framesSent()+1)[:12] },
		"kind":       func(l *Link) []byte { return encodeFrameHeader(99, l.id, l.peerConn.framesSent()+1) },
		"length": func(l *Link) []byte {
			return append(encodeFrameHeader(kindMessages, l.id, l.peerConn.framesSent()+1), 0xff, 0xff, 0xff, 0xff, 0x7f)
		},
		"heartbeat": func(l *Link) []byte {
			return append(encodeFrameHeader(kindHeartbeat, l.id, l.peerConn.framesSent()+1), 1)
		},
		"acknowledges the future": func(l *Link) []byte {
			return appendHeartbeat(encodeFrameHeader(kindHeartbeat, l.id, l.peerConn.framesSent()+1), silence.Heartbeat{Received: 1 << 40})
		},
		"announces too much": func(l *Link) []byte {
			return binary.AppendUvarint(encodeFrameHeader(kindAnnouncement, l.id, l.peerConn.framesSent()+1), 1<<62)
		},
		"empty piece": func(l *Link) []byte { return encodeFrameHeader(kindFragment, l.id, l.peerConn.framesSent()+1) },
	} {
		t.Run(name, func(t *testing.T) {
			b.sendRawFrame(1, f)
			receive(t, "down", a.links[2].downs)
			receive(t, "down", b.links[1].downs)
			awaitLinkUp(t, a, b)
			exchange(t, a, b)
			if n := len(a.links[2].got); n > 0 {
				t.Errorf("%d messages were delivered, want none", n)
			}
		})
	}
}

// sendRawFrame sends the raw frame that f builds, so that a test can send frames that a link never would.
func (s *testServer) sendRawFrame(peer wire.ServerID, f func(*Link) []byte) {
	e, done := s.links[peer], make(chan struct{})
	onHello := func() {
		p, frame := e.link.peerConn, f(e.link)
		p.mu.Lock()
		p.frameLocked(frame)
		p.mu.Unlock()
		close(done)
	}
	e.onHello.Store(&onHello)
	s.send(peer, &streamOpened{}) // makes the link actor send a Hello, which runs the hook on the actor's goroutine
	receive(s.t, "the frame goes out", done)
}

type panickingStream struct{ grpc.ServerStream }

func (panickingStream) Context() context.Context { return context.Background() }
func (panickingStream) RecvMsg(any) error        { panic("a bug") }
