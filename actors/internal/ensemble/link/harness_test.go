package link

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/supervise"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// waitTimeout is how long a test waits for something that has to happen.
const waitTimeout = 45 * time.Second

// TestMain lets more tests run in parallel than there are CPUs, since most of them mainly wait.
func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "10"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// logged is a log buffer that tests can search. go test -v also prints its lines.
type logged struct{ logtest.Buffer }

func (l *logged) Write(p []byte) (int, error) {
	if testing.Verbose() {
		_, _ = os.Stderr.Write(p)
	}
	return l.Buffer.Write(p)
}

// has waits until there is a line that contains all of the words.
func (l *logged) has(t testing.TB, words ...string) {
	t.Helper()
	wait.Until(t, fmt.Sprintf("a log line with %q", words), func() bool {
		for line := range strings.Lines(l.String()) {
			all := true
			for _, w := range words {
				all = all && strings.Contains(line, w)
			}
			if all {
				return true
			}
		}
		return false
	})
}

func receive[T any](t testing.TB, what string, from <-chan T) T {
	t.Helper()
	select {
	case v := <-from:
		return v
	case <-time.After(waitTimeout):
		t.Fatalf("not within %v: %s", waitTimeout, what)
		panic("not reached")
	}
}

// testNetwork connects servers, and lets a test disturb their connections.
type testNetwork struct {
	mu    sync.Mutex
	at    map[wire.ServerID]string // the servers' addresses, by id
	conns map[*testConn]bool
	holes map[[2]wire.ServerID]bool // directed pairs of servers between which all traffic is dropped
}

func newTestNetwork() *testNetwork {
	return &testNetwork{at: map[wire.ServerID]string{}, conns: map[*testConn]bool{}, holes: map[[2]wire.ServerID]bool{}}
}

func (f *testNetwork) address(id wire.ServerID) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.at[id]
}

func (f *testNetwork) setAddress(id wire.ServerID, address string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.at[id] = address
}

// blackhole starts or stops dropping all traffic from one server to another. While it is on, neither server can connect
// to the other.
func (f *testNetwork) blackhole(from, to wire.ServerID, on bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.holes[[2]wire.ServerID{from, to}] = on
}

func (f *testNetwork) lost(from, to wire.ServerID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.holes[[2]wire.ServerID{from, to}]
}

// reset closes all connections that a server has opened to another.
func (f *testNetwork) reset(from, to wire.ServerID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for c := range f.conns {
		if c.from == from && c.to == to {
			_ = c.Conn.Close()
		}
	}
}

// freeze silently drops all traffic on the existing connections, in both directions, including their close. New
// connections work.
func (f *testNetwork) freeze() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for c := range f.conns {
		c.frozen.Store(true)
	}
}

func (f *testNetwork) dialer(from wire.ServerID, dead *atomic.Bool) func(context.Context, wire.ServerID, string) (net.Conn, error) {
	return func(ctx context.Context, to wire.ServerID, addr string) (net.Conn, error) {
		if dead.Load() || f.lost(from, to) || f.lost(to, from) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		var d net.Dialer
		raw, err := d.DialContext(ctx, "tcp", addr)
		if err != nil {
			return nil, err
		}
		c := &testConn{Conn: raw, f: f, from: from, to: to}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.conns[c] = true
		return c, nil
	}
}

// testConn is a connection between two servers of a testNetwork.
type testConn struct {
	net.Conn
	f        *testNetwork
	from, to wire.ServerID
	frozen   atomic.Bool
}

func (c *testConn) Close() error {
	c.f.mu.Lock()
	delete(c.f.conns, c)
	c.f.mu.Unlock()
	return c.Conn.Close()
}

func (c *testConn) Write(b []byte) (int, error) {
	if c.frozen.Load() {
		return len(b), nil
	}
	if c.f.lost(c.from, c.to) {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func (c *testConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if err != nil || !c.f.lost(c.to, c.from) && !c.frozen.Load() {
			return n, err
		}
	}
}

// testServer is one server of a test: a Network, and links to others.
type testServer struct {
	t       testing.TB
	f       *testNetwork
	id      wire.ServerID
	system  *actor.ActorSystem
	net     *Network
	log     *logged
	hello   atomic.Pointer[peermsg.Hello]
	links   map[wire.ServerID]*testLink
	closing sync.Once
	dead    atomic.Bool // the server cannot open connections any more
}

// testLink is a link of a testServer.
type testLink struct {
	pid     *actor.PID
	ups     chan peermsg.Hello
	downs   chan error
	got     chan []byte
	deliver atomic.Pointer[func([]byte) error]
	check   atomic.Pointer[func(peermsg.Hello) error]
	onHello atomic.Pointer[func()] // called for the next Hello, on the link's goroutine
	isUp    atomic.Bool
	link    *Link
}

type setup struct {
	security quorumport.Security
	timeout  time.Duration
	bind     string
	change   func(*NetworkOptions)
	stepped  bool // the links' clocks advance only when the test calls tick
}

// tested wraps a link actor so that the test can run functions inside it. With a manual clock, it also drops the link's
// timer messages.
type tested struct {
	*Link
	stepped bool
}

// Receive implements actor.Actor.
func (t tested) Receive(c actor.Context) {
	if do, is := c.Message().(func(actor.Context, *Link)); is {
		do(c, t.Link)
	} else if _, ticks := c.Message().(*tick); !ticks || !t.stepped {
		t.Link.Receive(c)
	}
}

// inside runs do within the link actor, since only that actor may access the Link's fields.
func (s *testServer) inside(peer wire.ServerID, do func(actor.Context, *Link)) {
	s.t.Helper()
	done := make(chan struct{})
	s.send(peer, func(c actor.Context, l *Link) { do(c, l); close(done) })
	receive(s.t, "the link's actor answers", done)
}

// tick advances the link's clock by one heartbeat interval.
func (s *testServer) tick(peer wire.ServerID) {
	s.t.Helper()
	s.inside(peer, func(c actor.Context, l *Link) { l.onTick(c, l.clock.last.Add(l.clock.tick)) })
}

// inbound returns the stream that comes from a server whose link is up.
func (s *testServer) inbound(peer wire.ServerID) (in *inboundStream) {
	s.t.Helper()
	s.inside(peer, func(_ actor.Context, l *Link) { in = l.in })
	return in
}

var incarnations atomic.Uint64

// start starts a server with links to others.
func (f *testNetwork) start(t testing.TB, id wire.ServerID, peers []wire.ServerID, o setup) *testServer {
	t.Helper()
	s := f.listen(t, id, peers, o)
	s.publish()
	for _, p := range peers {
		s.link(p, o)
	}
	return s
}

// publish makes the network know the server's address, so that others can connect to it.
func (s *testServer) publish() { s.f.setAddress(s.id, s.net.Addr().String()) }

// listen starts a server without links. Other servers do not know its address yet.
func (f *testNetwork) listen(t testing.TB, id wire.ServerID, peers []wire.ServerID, o setup) *testServer {
	t.Helper()
	log := &logged{}
	z := zerolog.New(log).With().Int("server", int(id)).Logger()
	if o.bind == "" {
		o.bind = "127.0.0.1:0"
	}
	s := &testServer{t: t, f: f, id: id, log: log, links: map[wire.ServerID]*testLink{},
		system: actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(z)))}
	members := []peermsg.Member{{ID: id, Voter: true}}
	addresses := map[wire.ServerID]string{}
	for _, p := range peers {
		members = append(members, peermsg.Member{ID: p, Voter: true})
		addresses[p] = "" // the test network resolves this peer's address at dial time
	}
	s.hello.Store(&peermsg.Hello{ProcessID: incarnations.Add(1), Members: members})
	options := NetworkOptions{System: s.system, Self: id, Bind: o.bind, Addresses: addresses, Resolve: f.address,
		Security: o.security, Dial: f.dialer(id, &s.dead), Log: z,
		PeerTimeout: 10 * waitTimeout}
	if o.change != nil {
		o.change(&options)
	}
	var err error
	s.net, err = Listen(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	return s
}

func (s *testServer) close() { s.closing.Do(s.net.Close) }

// link starts the link to a server.
func (s *testServer) link(peer wire.ServerID, o setup) *testLink {
	e := &testLink{ups: make(chan peermsg.Hello, 1000), downs: make(chan error, 1000), got: make(chan []byte, 100_000)}
	if o.timeout == 0 {
		o.timeout = 5 * time.Second
	}
	l := New(Options{Network: s.net, Peer: peer, PeerTimeout: o.timeout,
		Hello: func() peermsg.Hello {
			if f := e.onHello.Swap(nil); f != nil {
				(*f)()
			}
			return *s.hello.Load()
		},
		CheckHello: func(h peermsg.Hello) error {
			if f := e.check.Load(); f != nil {
				return (*f)(h)
			}
			return nil
		},
		OnUp: func(_ actor.Context, h peermsg.Hello) {
			if e.isUp.Swap(true) {
				s.t.Error("OnUp was called twice without OnDown")
			}
			e.ups <- h
		},
		OnDown: func(_ actor.Context, why error) {
			if !e.isUp.Swap(false) {
				s.t.Error("OnDown was called without OnUp")
			}
			e.downs <- why
		},
		Deliver: func(b []byte) error {
			if !e.isUp.Load() {
				s.t.Error("a message was delivered while the link was down")
			}
			if f := e.deliver.Load(); f != nil {
				return (*f)(b)
			}
			e.got <- b
			return nil
		},
		Log: s.net.o.Log})
	e.link = l
	e.pid = s.system.Root.SpawnPrefix(supervise.Props(s.net.o.Log, "link", func() actor.Actor { return tested{l, o.stepped} }), "link")
	s.links[peer] = e
	return e
}

func one(m []byte) *role.Send { return &role.Send{Messages: []peermsg.Parts{{m}}} }

func (s *testServer) send(peer wire.ServerID, message any) {
	if m, ok := message.(*role.Send); ok {
		s.net.Sender(peer).Send(*m)
		return
	}
	s.system.Root.Send(s.links[peer].pid, message)
}

// pair starts two servers, and waits until their link is up.
func pair(t testing.TB, o setup) (f *testNetwork, a, b *testServer) {
	t.Helper()
	f = newTestNetwork()
	a, b = f.start(t, 1, []wire.ServerID{2}, o), f.start(t, 2, []wire.ServerID{1}, o)
	awaitLinkUp(t, a, b)
	return f, a, b
}

// awaitLinkUp waits until the link of two servers is up on both sides.
func awaitLinkUp(t testing.TB, a, b *testServer) {
	t.Helper()
	receive(t, "up here", a.links[b.id].ups)
	receive(t, "up there", b.links[a.id].ups)
}

// discard is a logger for benchmarks, which drops its output.
var discard = zerolog.New(io.Discard)

// wiretap records all bytes that are sent and received on a server's connections.
type wiretap struct{ logged }

// tapped is a connection whose bytes a wiretap records.
type tapped struct {
	net.Conn
	spy *wiretap
}

func (s *wiretap) dialer(next func(context.Context, wire.ServerID, string) (net.Conn, error)) func(context.Context, wire.ServerID, string) (net.Conn, error) {
	return func(ctx context.Context, to wire.ServerID, addr string) (net.Conn, error) {
		c, err := next(ctx, to, addr)
		if err != nil {
			return nil, err
		}
		return &tapped{c, s}, nil
	}
}

func (s *wiretap) keep(b []byte) {
	_, _ = s.Buffer.Write(b) // cannot fail
}

func (c *tapped) Write(b []byte) (int, error) {
	c.spy.keep(b)
	return c.Conn.Write(b)
}

func (c *tapped) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.spy.keep(b[:n])
	return n, err
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(discard)))
}

func plainSegment(c net.Conn) *segment {
	socket := &quorumport.Socket{Conn: c}
	return &segment{stream: socket, socket: socket, isPlain: true, closer: socket}
}
