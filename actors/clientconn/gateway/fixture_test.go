package gateway

import (
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/admission"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/protoactor"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// fixture runs a gateway and its session actors on a fake clock, with a tree and a role that grant every session. Each
// method returns when all actors are idle.
type fixture struct {
	*testing.T
	harness  *actortest.Harness
	gateway  *Gateway
	listener *fakeListener
	serve    *Serve
	log      logtest.Buffer

	// Written by the actors.
	sessions    map[watch.ConnID]*actor.PID
	identities  []wire.ID // of the latest session
	listenerErr error
}

func withFixture(t *testing.T, test func(*fixture)) {
	protoactor.PoolIdleWorkers(false) // no goroutine may enter or outlive the bubble
	defer protoactor.PoolIdleWorkers(true)
	session.KeepPoller(false)
	defer session.KeepPoller(true)
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // Proto.Actor's throttle for dead letters has a goroutine
		f := &fixture{T: t, harness: actortest.New(t), sessions: make(map[watch.ConnID]*actor.PID),
			listener: &fakeListener{conns: make(chan net.Conn), errs: make(chan error, 1)}}
		cfg := config.Default()
		f.gateway = New(Options{Listener: f.listener, Config: &cfg, State: state.New(), Metrics: metrics.NewRegistry(), Log: zerolog.New(&f.log),
			Admission: admission.New(admission.Options{MaxOutstanding: 100}), OnListenerError: func(err error) { f.listenerErr = err }})
		f.harness.Start("gateway", func() actor.Actor { return f.gateway })
		server := f.harness.NewRecorder("the tree and the role", f.answer)
		f.serve = &Serve{TreePID: server.PID, RolePID: server.PID}
		f.tell(f.serve)
		test(f)
		if len(f.gateway.sessions) != f.gateway.limits.open+len(f.gateway.overflow.conns) {
			t.Errorf("%d connections hold %d slots, want one each outside the overflow", len(f.gateway.sessions), f.gateway.limits.open)
		}
	})
}

func (f *fixture) answer(c actor.Context) {
	switch m := c.Message().(type) {
	case *tree.Connect:
		f.sessions[m.Conn] = m.Actor
		c.Send(m.Actor, &responder.ConnectResult{})
	case *sessions.Admit:
		f.identities = m.Auth
		c.Send(f.sessions[watch.ConnID(m.Conn)], &responder.Attached{Session: 7})
	case *responder.CatchUp:
		c.Send(f.sessions[m.Conn], &responder.CaughtUp{Round: m.Round})
	case func(*actor.RootContext):
		m(c.ActorSystem().Root)
	}
}

func (f *fixture) tell(m any) { f.send(f.harness.Actor, m) }

func (f *fixture) send(to *actor.PID, m any) {
	f.harness.Send(to, m)
	synctest.Wait()
}

// withRoot calls the function outside the gateway, as the stall monitor does.
func (f *fixture) withRoot(call func(*actor.RootContext)) { f.send(f.serve.RolePID, call) }

// pipeFrom returns both ends of a connection from 192.0.2.host.
func pipeFrom(host byte) (net.Conn, *InProcessConn) {
	near, far := net.Pipe()
	return near, &InProcessConn{Conn: far, ClientAddr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, host}), 1)}
}

func (f *fixture) dial(host byte) net.Conn {
	near, far := pipeFrom(host)
	f.listener.conns <- struct{ net.Conn }{far} // hides the type, so that it counts as a connection from outside
	synctest.Wait()
	return near
}

// connect returns a connection that has asked for a session of 8 s.
func (f *fixture) connect(host byte) net.Conn { return f.askForSession(f.dial(host)) }

func (f *fixture) askForSession(c net.Conn) net.Conn {
	var e wire.Encoder
	e.ConnectRequestFrame(&wire.ConnectRequest{Timeout: 8000})
	_, _ = c.Write(e.Bytes()) // the gateway may have closed the connection
	if response, isClosed := readAvailable(c); isClosed == (len(response) > 0) {
		f.Errorf("got %x, closed: %t; want either a session or a close", response, isClosed)
	}
	return c
}

func readAvailable(c net.Conn) (output []byte, isClosed bool) {
	_ = c.SetReadDeadline(time.Now().Add(1)) // fails only after a close, which the read reports
	output, err := io.ReadAll(c)
	synctest.Wait()
	return output, err == nil
}

// expect compares the states of connections, as in "open closed".
func (f *fixture) expect(want string, conns ...net.Conn) {
	f.Helper()
	var states []string
	for _, c := range conns {
		_, isClosed := readAvailable(c)
		states = append(states, map[bool]string{false: "open", true: "closed"}[isClosed])
	}
	if got := strings.Join(states, " "); got != want {
		f.Errorf("the connections are %q, want %q", got, want)
	}
}

type fakeListener struct {
	net.Listener
	conns chan net.Conn
	errs  chan error
}

func (l *fakeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case err := <-l.errs:
		return nil, err
	}
}

func (l *fakeListener) Close() error {
	l.errs <- net.ErrClosed
	return nil
}
