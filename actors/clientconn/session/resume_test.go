package session

import (
	"bytes"
	"io"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// resuming starts a session actor for a client that reconnects. The test acts as the client, the tree and the leader.
// The returned channel gets the actor's messages to the tree, the leader and the gateway, and the returned function
// sends a message to the actor.
func resuming(t *testing.T) (client io.ReadWriter, asked chan any, tell func(any)) {
	t.Helper()
	return resumingWithLimits(t, testShared(100, 1<<20, 1<<25))
}

// resumingWithLimits starts a session actor for a reconnecting client like resuming does, under the given server-wide limits.
func resumingWithLimits(t *testing.T, all *SharedLimits, prepare ...func(*Session)) (client io.ReadWriter, asked chan any, tell func(any)) {
	t.Helper()
	return connecting(t, 7, all, prepare...)
}

// connecting starts a session actor whose client asks for a session, or for a new one if id is 0.
func connecting(t *testing.T, id wire.SessionID, all *SharedLimits, prepare ...func(*Session)) (client io.ReadWriter, asked chan any, tell func(any)) {
	t.Helper()
	system := actor.NewActorSystem()
	t.Cleanup(system.Shutdown)
	asked = make(chan any, 100)
	spawn := func(a actor.Actor) *actor.PID {
		return system.Root.Spawn(supervise.Props(zerolog.Nop(), "test", func() actor.Actor { return a }))
	}
	note := spawn(actor.ReceiveFunc(func(c actor.Context) {
		if _, is := c.Message().(actor.SystemMessage); !is {
			asked <- c.Message()
		}
	}))
	server, conn := pair(t)
	registry := metrics.NewRegistry()
	s := New(Options{Conn: server, ReleaseSlot: func() {}, ID: 1, RemoteIP: "127.0.0.1", Gateway: note, Tree: note, Role: note,
		Stats: registry.AddConnection(1, netip.MustParseAddrPort("127.0.0.1:1")), Settings: &Settings{SharedLimits: all, MaxOutstanding: 10,
			MaxFrameBytes: 1 << 20, ConnectTimeout: time.Minute,
			MinSessionTimeout: time.Second, MaxSessionTimeout: time.Minute, MaxLeaderWait: time.Minute, Metrics: registry,
			Auth: new(Authenticator), Log: zerolog.Nop(), DisconnectLog: disconnects.New(nil, zerolog.Nop())}})
	for _, f := range prepare {
		f(s)
	}
	pid := spawn(s)
	var e wire.Encoder
	e.ConnectRequestFrame(&wire.ConnectRequest{Timeout: 4000, Session: id, Password: make([]byte, wire.PasswordSize)})
	write(t, conn, e.Bytes())
	return conn, asked, func(m any) {
		if r, ok := m.(*LeaderFound); ok {
			r.Tree, r.Role = note, note
		}
		system.Root.Send(pid, m)
	}
}

// resumed starts a session actor like resuming does, and also completes the client's reconnection to its session.
func resumed(t *testing.T) (client io.ReadWriter, asked chan any, tell func(any)) {
	t.Helper()
	return resumedWithLimits(t, testShared(100, 1<<20, 1<<25))
}

// resumedWithLimits starts a session actor whose client has reconnected to its session, under the given server-wide limits.
func resumedWithLimits(t *testing.T, all *SharedLimits, prepare ...func(*Session)) (client io.ReadWriter, asked chan any, tell func(any)) {
	t.Helper()
	client, asked, tell = resumingWithLimits(t, all, prepare...)
	must[*tree.Connect](t, asked)
	tell(&responder.ConnectResult{ConnectVerdict: responder.Accepted})
	must[*sessions.Admit](t, asked)
	tell(&responder.Attached{Session: 7, Generation: 1, Timeout: 4000, Password: make([]byte, wire.PasswordSize)})
	switch m := must[any](t, asked).(type) {
	case *sessions.Submit: // the claim, in an ensemble
		tell(&responder.Deliver{AnsweredWrites: 1})
	case *responder.Sync:
		if m.CanOvertakeWrites {
			t.Error("the barrier of a resumed session may overtake the writes of its previous connection")
		}
		tell(&responder.Deliver{AnsweredSyncs: 1})
	default:
		t.Fatalf("got %T %+v, want the claim or the barrier of a resumed session", m, m)
	}
	return client, asked, tell
}

// must returns the next message, which must be of type T. It skips keepalives, which depend on timing.
func must[T any](t *testing.T, from chan any) T {
	t.Helper()
	for {
		switch m := wait.Receive(t, from).(type) {
		case T:
			return m
		case *sessions.Touch:
		default:
			t.Fatalf("unexpected message %T %+v", m, m)
		}
	}
}

// TestResume_ReportsSessionExpiryThatOnlyTheLeaderKnowsYet: the leader says that the session has ended, and then the
// tree confirms it. The client is told that its session has expired.
func TestResume_ReportsSessionExpiryThatOnlyTheLeaderKnowsYet(t *testing.T) {
	client, asked, tell := resuming(t)
	must[*tree.Connect](t, asked)
	tell(&responder.ConnectResult{ConnectVerdict: responder.Accepted})
	if a := must[*sessions.Admit](t, asked); a.Session != 7 {
		t.Errorf("got %+v; want session 7", a)
	}
	tell(&responder.SessionGone{})
	if y := must[*responder.Revalidate](t, asked); y.Session != 7 {
		t.Errorf("got %+v; want session 7", y)
	}
	tell(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound})
	b, err := io.ReadAll(client)
	if err != nil || len(b) < 4 {
		t.Fatalf("got %x, %v; want a connect response", b, err)
	}
	if r, err := wire.DecodeConnectResponse(b[4:]); err != nil || r.Session != 0 || r.Timeout != 0 {
		t.Errorf("got %+v, %v; want session 0 and timeout 0 (expired)", r, err)
	}
}

// TestSession_DisconnectsIfLeaderAndLocalStateDisagreeOnExpiry: the tree still knows a session that has ended according
// to the leader, even after a sync. The connection is closed, and does not go on asking.
func TestSession_DisconnectsIfLeaderAndLocalStateDisagreeOnExpiry(t *testing.T) {
	client, asked, tell := resuming(t)
	must[*tree.Connect](t, asked)
	tell(&responder.ConnectResult{ConnectVerdict: responder.Accepted})
	must[*sessions.Admit](t, asked)
	tell(&responder.SessionGone{})
	must[*responder.Revalidate](t, asked)
	tell(&responder.ConnectResult{ConnectVerdict: responder.Accepted})
	must[*sessions.Admit](t, asked)
	tell(&responder.SessionGone{})
	if b, err := io.ReadAll(client); err != nil || len(b) > 0 {
		t.Errorf("got %x, %v; want a close without a reply", b, err)
	}
}

// TestSession_DryRunsLargeWritesBeforeProposing: a large write is proposed only if its dry run passes, and later
// requests wait for it. After a leader change the dry run is repeated.
func TestSession_DryRunsLargeWritesBeforeProposing(t *testing.T) {
	client, asked, tell := resumed(t)
	large, small := setDataFrame(100_000), setDataFrame(1)
	write(t, client, bytes.Join([][]byte{large, small, large, small}, nil))
	trial := func() {
		t.Helper()
		if y := must[*responder.DryRun](t, asked); len(y.Record.Body) < 100_000 {
			t.Fatalf("got a dry run of %d bytes, want at least 100000", len(y.Record.Body))
		}
	}
	submitted := func(least, most int) {
		t.Helper()
		if m := must[*sessions.Submit](t, asked); len(m.Requests) != 1 || len(m.Requests[0].Body) < least || len(m.Requests[0].Body) > most {
			t.Fatalf("got %d writes, the first of %d bytes; want one of %d to %d bytes", len(m.Requests), len(m.Requests[0].Body), least, most)
		}
	}
	reply := []wire.Reply{{Xid: 1, Err: wire.BadVersion}}

	trial()
	tell(&responder.Deliver{Replies: reply, AnsweredSyncs: 1})
	submitted(0, 100)
	tell(&responder.Deliver{Replies: reply, AnsweredWrites: 1})
	trial()
	tell(&LeaderLost{})
	tell(&responder.NeedsProposal{}) // sent by the tree before it learned of the leader loss
	tell(&LeaderFound{})
	tell(&responder.CaughtUp{Round: must[*responder.CatchUp](t, asked).Round})
	trial()
	tell(&responder.NeedsProposal{})
	submitted(100_000, 100_100)
	submitted(0, 100)
}

// TestClosedConnection_AbandonsInFlightWritesWhenLeaderIsLost: the actor of a closed connection waits until the leader
// has finished its requests. It stops at once if the leader is lost, since it would hold shared credits forever.
func TestClosedConnection_AbandonsInFlightWritesWhenLeaderIsLost(t *testing.T) {
	client, asked, tell := resumed(t)
	write(t, client, setDataFrame(1))
	must[*sessions.Submit](t, asked)
	tell(&Close{Reason: io.ErrUnexpectedEOF})
	must[*tree.Detach](t, asked)
	must[*Ended](t, asked)

	client, asked, tell = resumed(t)
	write(t, client, setDataFrame(1))
	must[*sessions.Submit](t, asked)
	write(t, client, setDataFrame(100_000))
	must[*responder.DryRun](t, asked)
	tell(&ReadFailed{io.EOF})
	tell(&LeaderLost{})
	must[*tree.Detach](t, asked)
	must[*Ended](t, asked)
}

// TestSession_CloseFlushesEarlierLargeReplies: a client that closes its session gets all earlier replies first, also if they are
// too large for the socket.
func TestSession_CloseFlushesEarlierLargeReplies(t *testing.T) {
	client, asked, tell := resumed(t)
	var e wire.Encoder
	e.ConnectResponseFrame(&wire.ConnectResponse{Timeout: 4000, Session: 7, Password: make([]byte, wire.PasswordSize)})
	if _, err := io.ReadFull(client, make([]byte, len(e.Bytes()))); err != nil {
		t.Fatal(err)
	}
	e.Reset()
	e.RequestFrame(1, &wire.GetData{Path: "/a"})
	e.RequestFrame(2, &wire.CloseSession{})
	write(t, client, e.Bytes())
	must[*responder.Requests](t, asked)
	must[*sessions.Submit](t, asked)
	large := []wire.Reply{{Xid: 1, Body: &wire.DataReply{Data: make([]byte, 16<<20)}}}
	e.Reset()
	e.ReplyFrame(&large[0])
	tell(&responder.Deliver{Replies: large})
	if _, err := io.ReadFull(client, make([]byte, len(e.Bytes()))); err != nil {
		t.Fatal(err)
	}
	for over := time.After(50 * time.Millisecond); over != nil; {
		select {
		case m := <-asked:
			if _, alive := m.(*sessions.Touch); !alive {
				t.Fatalf("got %T before the last reply was read, want only Touch", m)
			}
		case <-over:
			over = nil
		}
	}
	tell(&responder.Deliver{Replies: []wire.Reply{{Xid: 2}}})
	tell(&responder.Ended{Reason: "closed by the client"})
	if b, err := io.ReadAll(client); err != nil || len(b) < wire.ReplyHeaderSize {
		t.Errorf("got %x, %v; want a reply before the close", b, err)
	}
}

// TestSession_SlowReaderStaysAlive: reading a long reply keeps the session alive, since the client's pings may wait behind it.
func TestSession_SlowReaderStaysAlive(t *testing.T) {
	_, asked, tell := resumed(t)
	time.Sleep(sessions.TouchInterval(4 * time.Second))
	tell(&SocketWritten{})
	must[*sessions.Touch](t, asked)
}

// TestSession_FinishesPendingWriteAfterClientHangsUp: the client disconnects during the dry run of a large write. The write is still executed, and the
// malformed request behind it ends the connection. If only a sync is unanswered, the connection ends at once.
func TestSession_FinishesPendingWriteAfterClientHangsUp(t *testing.T) {
	client, asked, tell := resumed(t)
	badAuth := []byte{0, 0, 0, 8, 0xff, 0xff, 0xff, 0xfc, 0, 0, 0, byte(wire.OpAuth)}
	write(t, client, append(setDataFrame(100_000), badAuth...))
	must[*responder.DryRun](t, asked)
	tell(&ReadFailed{io.EOF})
	tell(&responder.NeedsProposal{})
	must[*sessions.Submit](t, asked)
	must[*tree.Detach](t, asked)
	must[*tree.Drain](t, asked) // the actor asks to be notified when the leader has finished the write
	tell(&tree.Drained{})
	must[*Ended](t, asked)

	client, asked, tell = resumed(t)
	var e wire.Encoder
	e.RequestFrame(1, &wire.Sync{Path: "/"})
	write(t, client, e.Bytes())
	must[*responder.Sync](t, asked)
	tell(&ReadFailed{io.EOF})
	must[*tree.Detach](t, asked)
}

// TestSession_ReleasesAdmissionCapacityDespiteUnreadReplies: a session has moved to another connection, and the old one
// has unread replies. The old connection still releases its admission capacity once the leader has finished its
// requests.
func TestSession_ReleasesAdmissionCapacityDespiteUnreadReplies(t *testing.T) {
	all := testShared(100, 1<<20, 1<<25)
	client, asked, tell := resumedWithLimits(t, all)
	var e wire.Encoder
	e.RequestFrame(1, &wire.GetData{Path: "/"})
	e.RequestFrame(2, &wire.SetData{Path: "/"})
	e.RequestFrame(3, &wire.Sync{Path: "/"})
	e.RequestFrame(4, &wire.Exists{Path: "/"})
	write(t, client, e.Bytes())
	must[*responder.Requests](t, asked)
	must[*sessions.Submit](t, asked)
	must[*responder.Sync](t, asked)
	tell(&responder.Deliver{Replies: []wire.Reply{{Xid: 1, Body: &wire.DataReply{Data: make([]byte, 32<<20)}}}})
	tell(&responder.Ended{Reason: "moved"})
	must[*tree.Drain](t, asked)
	if got := all.LaneUsage(admission.LaneWrites); got != 4 {
		t.Fatalf("the requests at the leader hold %d credits, want the 4 of their batch", got)
	}
	tell(&tree.Drained{})
	wait.Until(t, "all credits are released", func() bool { return all.LaneUsage(admission.LaneWrites) == 0 })
}

// TestSession_LargeRepliesAreLoggedOnce: a client that reads a large znode again and again does not fill the log.
func TestSession_LargeRepliesAreLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	registry := metrics.NewRegistry()
	s := New(Options{Stats: registry.AddConnection(1, netip.MustParseAddrPort("127.0.0.1:1")), Settings: &Settings{SharedLimits: testShared(1, 1, 1<<25),
		Metrics: registry, MaxFrameBytes: 1000, DisconnectLog: disconnects.New(nil, zerolog.New(&log)), Log: zerolog.New(&log)}})
	for range 10 {
		s.encode(new(wire.Encoder), &wire.Reply{Body: &wire.DataReply{Data: make([]byte, 2000)}})
	}
	if n := strings.Count(log.String(), "large reply"); n != 1 || registry.LargeReplies.Load() != 10 {
		t.Errorf("10 large replies were logged %d times and counted %d times, want 1 and 10: %s", n, registry.LargeReplies.Load(), log.String())
	}
}

// TestSession_LastZxidIgnoresWatchEvents: the last zxid is that of the last reply, and not of an event, which has none.
func TestSession_LastZxidIgnoresWatchEvents(t *testing.T) {
	registry := metrics.NewRegistry()
	s := New(Options{Stats: registry.AddConnection(1, netip.AddrPort{}), Settings: &Settings{SharedLimits: testShared(1, 1, 1<<25), Metrics: registry}})
	s.markReplied(&responder.Deliver{Replies: []wire.Reply{{Xid: 1, Zxid: 5},
		{Xid: wire.XidWatchEvent, Zxid: ^wire.Zxid(0), Body: &wire.WatchEvent{}}}}, 1, nil)
	if z := s.o.Stats.LastZxid.Load(); z != 5 {
		t.Errorf("got %#x; want last zxid 5", z)
	}
}

// TestSession_WaitsForEarlierWritesAfterMalformedAuth: the actor of a connection that was cut off waits until the leader has finished the
// writes before the malformed request.
func TestSession_WaitsForEarlierWritesAfterMalformedAuth(t *testing.T) {
	client, asked, _ := resumed(t)
	var e wire.Encoder
	e.RequestFrame(1, &wire.SetData{Path: "/"})
	e.RequestFrame(wire.XidAuth, &wire.Auth{Scheme: "x"})
	b := e.Bytes()
	b[len(b)-6] = 99 // corrupt a length field of the request
	write(t, client, b)
	must[*sessions.Submit](t, asked)
	must[*tree.Detach](t, asked)
	must[*tree.Drain](t, asked)
}
