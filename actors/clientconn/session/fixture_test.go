package session

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/protoactor"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// fixture runs a session actor on a fake clock. The test plays the client, the tree, the role and the gateway. Each method
// returns when the actor has nothing left to do, so a test can also state what does not happen. The socket has no buffer.
type fixture struct {
	*testing.T
	Options // a test may change them before its first step

	system  *actor.ActorSystem
	pid     *actor.PID
	client  net.Conn
	input   chan []byte
	log     logtest.Buffer
	touches atomic.Int64

	mu      sync.Mutex
	inboxes [3][]any // by the index in receivers
}

var receivers = [...]string{"tree", "role", "gateway"}

// ended are the last messages of an actor.
const ended = "tree Detach, gateway Ended"

func withFixture(t *testing.T, test func(*fixture)) {
	new(reader).end() // starts the process's poller, which must stay outside the bubble
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{T: t, input: make(chan []byte, 100), system: actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))}
		registry, log := metrics.NewRegistry(), zerolog.New(&f.log)
		f.Options = Options{ID: 1, RemoteIP: "127.0.0.1", ReleaseSlot: func() {}, Tree: f.recorder(0), Role: f.recorder(1), Gateway: f.recorder(2),
			Stats: registry.AddConnection(1, netip.MustParseAddrPort("127.0.0.1:1")),
			Settings: &Settings{SharedLimits: testShared(100, 1<<20, 1<<25), MaxOutstanding: 10, MaxFrameBytes: 1 << 20, ConnectTimeout: 10 * time.Second,
				MaxSessionTimeout: time.Hour, MaxLeaderWait: 3 * time.Second,
				Auth: new(Authenticator), FourLetterWords: fakeWords{}, Metrics: registry, Log: log, DisconnectLog: disconnects.New(nil, log)}}
		f.client, f.Conn = net.Pipe()
		go func() {
			for b := range f.input {
				_, _ = f.client.Write(b) // the server may have closed the connection
			}
		}()
		defer f.shutDown()
		test(f)
	})
}

func (f *fixture) shutDown() {
	close(f.input)
	f.hangUp()
	f.tell(&Close{})
	f.DisconnectLog.Close()
	f.system.Shutdown()
	time.Sleep(time.Minute) // Proto.Actor's throttle for dead letters has a goroutine
}

// spawn does without the pool of workers, which outlive the bubble.
func (f *fixture) spawn(receive actor.ReceiveFunc) *actor.PID {
	checked := actor.ReceiveFunc(func(c actor.Context) {
		defer func() {
			if p := recover(); p != nil {
				f.Errorf("%T causes a panic: %v", c.Message(), p)
			}
		}()
		receive(c)
	})
	return f.system.Root.Spawn(protoactor.Props(func() actor.Actor { return checked }, actor.WithDispatcher(actor.NewDefaultDispatcher(300))))
}

func (f *fixture) recorder(i int) *actor.PID {
	return f.spawn(func(c actor.Context) {
		switch m := c.Message().(type) {
		case actor.SystemMessage:
		case *sessions.Touch:
			f.touches.Add(1)
		default:
			f.mu.Lock()
			defer f.mu.Unlock()
			f.inboxes[i] = append(f.inboxes[i], m)
		}
	})
}

// settle starts the actor if necessary, and waits until it is idle.
func (f *fixture) settle() {
	if f.pid == nil {
		f.pid = f.spawn(New(f.Options).Receive)
	}
	synctest.Wait()
}

func (f *fixture) tell(messages ...any) {
	f.settle()
	for _, m := range messages {
		f.system.Root.Send(f.pid, m)
		f.settle()
	}
}

func (f *fixture) send(frames ...[]byte) {
	f.input <- slices.Concat(frames...)
	f.settle()
}

func (f *fixture) pass(d time.Duration) {
	time.Sleep(d)
	f.settle()
}

func (f *fixture) hangUp() {
	_ = f.client.Close() // cannot fail for a pipe
	f.settle()
}

func connectFrame(q wire.ConnectRequest) []byte {
	var e wire.Encoder
	e.ConnectRequestFrame(&q)
	return e.Bytes()
}

// connect gives the client the new session 7, with a timeout of 4 s.
func (f *fixture) connect() { f.connectWith(wire.ConnectRequest{Timeout: 4000}) }

func (f *fixture) connectWith(q wire.ConnectRequest) {
	f.send(connectFrame(q))
	f.tell(&responder.ConnectResult{}, &responder.Attached{Session: 7, Generation: 1})
	if q.Session == 0 {
		f.expectMessages("tree Connect, role Admit")
	} else {
		f.expectMessages("tree Connect, role Admit, role Sync")
		f.tell(&responder.Deliver{AnsweredSyncs: 1})
	}
	output, _ := f.read()
	if r, err := wire.DecodeConnectResponse(readFrame(f.T, bytes.NewReader(output))); err != nil || r.Session != 7 {
		f.Fatalf("the connect response is %+v, %v; want session 7", r, err)
	}
}

// read returns all that the server has for the client now. That takes a nanosecond.
func (f *fixture) read() (output []byte, isClosed bool) {
	_ = f.client.SetReadDeadline(time.Now().Add(1)) // fails only after a close, which the read reports
	output, err := io.ReadAll(f.client)
	f.settle()
	return output, err == nil
}

// expectReplies compares the xids and results that the client reads, as in "1 Ok, 2 NoAuth, closed".
func (f *fixture) expectReplies(want string) {
	f.Helper()
	var got []string
	output, isClosed := f.read()
	for r := bytes.NewReader(output); r.Len() > 0; {
		header := wire.NewDecoder(readFrame(f.T, r)).ReplyHeader()
		got = append(got, fmt.Sprintf("%d %v", header.Xid, header.Err))
	}
	if isClosed {
		got = append(got, "closed")
	}
	expectEqual(f.T, "the client's input", strings.Join(got, ", "), want)
}

// expectMessages compares the receivers and types of the actor's messages since the last call, and returns the messages.
func (f *fixture) expectMessages(want string) (messages []any) {
	f.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	var got []string
	for i, inbox := range f.inboxes {
		for _, m := range inbox {
			got = append(got, receivers[i]+" "+reflect.TypeOf(m).Elem().Name())
		}
		messages = append(messages, inbox...)
	}
	clear(f.inboxes[:])
	expectEqual(f.T, "the actor's messages", strings.Join(got, ", "), want)
	return messages
}

func (f *fixture) expectLog(part string) {
	f.Helper()
	if log := f.log.String(); !strings.Contains(log, part) || strings.Contains(log, "SECRET") {
		f.Errorf("the log is %s, want %s and no secret", log, part)
	}
}

func expectEqual[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %#v, want %#v", what, got, want)
	}
}

func getDataFrame(xid wire.Xid) []byte { return requestFrame(xid, &wire.GetData{Path: "/a"}) }

func deliverBody(xid wire.Xid, body wire.Body) *responder.Deliver {
	m := deliverReplies(xid)
	m.Replies[0].Body = body
	return m
}

func deliverData(xid wire.Xid, size int) *responder.Deliver {
	return deliverBody(xid, &wire.DataReply{Data: make([]byte, size)})
}
