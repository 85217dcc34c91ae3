package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/wire"
)

// recorder keeps the requests that a server gets.
type recorder struct {
	mu   sync.Mutex
	reqs []wire.Request
}

func (r *recorder) answer(c *fakeConn, q request) (wire.Reply, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reqs = append(r.reqs, q.req)
	if e, ok := q.req.(*wire.Exists); ok && strings.Contains(e.Path, "missing") {
		return wire.Reply{Err: wire.NoNode}, true
	}
	if q.op == wire.OpGetData || q.op == wire.OpExists || q.op == wire.OpGetChildren2 || q.op == wire.OpAddWatch {
		return wire.Reply{Zxid: 42, Body: emptyBody(q.op)}, true
	}
	return wire.Reply{}, true
}

func emptyBody(op wire.OpCode) wire.Body {
	switch op {
	case wire.OpGetData:
		return &wire.DataReply{}
	case wire.OpExists:
		return &wire.StatReply{}
	case wire.OpGetChildren2:
		return &wire.NamesStatReply{}
	}
	return &wire.CodeReply{}
}

func (r *recorder) of(op wire.OpCode) (found []wire.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range r.reqs {
		if q.Op() == op {
			found = append(found, q)
		}
	}
	return found
}

func mustOpen(t *testing.T, opts Options, onState func(State)) *Session {
	t.Helper()
	if opts.SessionTimeout == 0 {
		opts.SessionTimeout = longSession
	}
	s, err := Open(opts, onState)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close(wait.Context(t)) })
	return s
}

func TestSession_ReconnectRestoresAuthAndWatches(t *testing.T) {
	var asked recorder
	first, second := startFake(t, asked.answer), startFake(t, asked.answer)
	states := make(chan State, 10)
	events := make(chan wire.WatchEvent, 10)
	s := mustOpen(t, Options{Servers: []string{first.addr(), second.addr()}, Chroot: "/top",
		OnEvent: func(e wire.WatchEvent) { events <- e }}, func(s State) { states <- s })

	setWatches(t, s)
	for _, path := range []string{"/top/fired", "/top/r/x"} {
		if err := first.conns[0].event(wire.EventNodeDataChanged, path); err != nil {
			t.Fatal(err)
		}
	}
	if e := <-events; e.Path != "/fired" {
		t.Fatalf("got event %+v, want one for /fired", e)
	}
	<-events
	for path, want := range map[string]WatchSet{"/fired": {}, "/data": {Data: true}, "/missing": {Data: true},
		"/": {Child: true}, "/p": {Persistent: true}, "/r": {Recursive: true}, "/removed": {}} {
		if got := s.Watching(path); got != want {
			t.Errorf("watching %s: %+v, want %+v", path, got, want)
		}
	}

	first.drop()
	wait.Until(t, "watches are armed again", func() bool { return len(asked.of(wire.OpSetWatches2)) == 1 })
	for _, want := range []State{Connected, Connecting, Connected} {
		if got := <-states; got != want {
			t.Fatalf("state %v, want %v", got, want)
		}
	}
	h := second.lastHello()
	if h.Session != 0x77 || string(h.Password) != "0123456789abcdef" || h.LastZxidSeen != 42 {
		t.Errorf("resumed with %+v, want the session's id, password and last zxid", h)
	}
	set := asked.of(wire.OpSetWatches2)[0].(*wire.SetWatches)
	got := fmt.Sprint(set.Relative, set.Data, set.Exist, set.Child, set.Persistent, set.Recursive)
	if want := "0x2a [/top/data] [/top/missing] [/top] [/top/p] [/top/r]"; got != want {
		t.Errorf("armed %s, want %s", got, want)
	}
	if n := len(asked.of(wire.OpAuth)); n != 2 {
		t.Errorf("authenticated %d times, want 2", n)
	}
}

// setWatches sets a watch of each kind, and removes one of them again.
func setWatches(t *testing.T, s *Session) {
	t.Helper()
	ctx := wait.Context(t)
	check := func(err error) {
		t.Helper()
		if err != nil && !errors.Is(err, wire.NoNode) {
			t.Fatal(err)
		}
	}
	check(s.AddAuth(ctx, "digest", []byte("a:b")))
	for _, path := range []string{"/data", "/fired"} {
		_, _, err := s.Get(ctx, path, true)
		check(err)
	}
	_, err := s.Exists(ctx, "/missing", true)
	check(err)
	_, _, err = s.Children(ctx, "/", true)
	check(err)
	check(s.AddWatch(ctx, "/p", wire.WatchPersistent))
	check(s.AddWatch(ctx, "/r", wire.WatchPersistentRecursive))
	check(s.AddWatch(ctx, "/removed", wire.WatchPersistent))
	check(s.RemoveWatches(ctx, "/removed", wire.WatcherAny))
}

func TestSession_AuthFailureIsFinal(t *testing.T) {
	conns := make(chan *fakeConn, 2)
	server := startFake(t, func(c *fakeConn, r request) (wire.Reply, bool) {
		if r.op == wire.OpAuth {
			return wire.Reply{Err: wire.AuthFailed}, true
		}
		conns <- c
		return echo(c, r)
	})
	s := mustOpen(t, Options{Servers: []string{server.addr()}}, nil)
	for range 2 {
		if err := s.AddAuth(wait.Context(t), "nonsense", nil); !errors.Is(err, wire.AuthFailed) {
			t.Fatalf("got %v, want AuthFailed", err)
		}
		if err := s.Sync(wait.Context(t), "/"); err != nil {
			t.Fatalf("the next call: %v", err)
		}
	}
	if first, second := <-conns, <-conns; first == second {
		t.Error("a connection on which authentication failed was used again")
	}
}

// TestSession_ReplaysEachAuthOnce: an identity that was added several times is added once to the next connection.
func TestSession_ReplaysEachAuthOnce(t *testing.T) {
	var asked recorder
	server := startFake(t, asked.answer)
	s := mustOpen(t, Options{Servers: []string{server.addr()}}, nil)
	for _, credential := range []string{"a:b", "c:d", "a:b", "a:b"} {
		if err := s.AddAuth(wait.Context(t), "digest", []byte(credential)); err != nil {
			t.Fatal(err)
		}
	}
	before := len(asked.of(wire.OpAuth))
	server.drop()
	err := error(ErrConnectionLost)
	for errors.Is(err, ErrConnectionLost) { // retry until the client has noticed the lost connection
		err = s.Delete(wait.Context(t), "/x", AnyVersion)
	}
	if err != nil {
		t.Fatal(err)
	}
	var again []string
	for _, r := range asked.of(wire.OpAuth)[before:] {
		again = append(again, string(r.(*wire.Auth).Auth))
	}
	if !slices.Equal(again, []string{"a:b", "c:d"}) {
		t.Errorf("credentials added to the next connection = %q, want a:b and c:d", again)
	}
}

func TestSession_SplitsLargeSetWatches(t *testing.T) {
	w := newWatches()
	for i := range 5000 {
		w.onReply(&wire.GetData{Path: fmt.Sprintf("/%0100d", i), Watch: true}, nil)
		w.onReply(&wire.GetChildren{Path: fmt.Sprintf("/%0100d", i), Watch: true}, nil)
	}
	var data, child []string
	reqs := w.setWatchesRequests(1)
	for _, r := range reqs {
		var e wire.Encoder
		e.EncodeRequest(r)
		if e.Len() > setWatchesBytes+64 {
			t.Errorf("a setWatches request has %d bytes, want at most about %d", e.Len(), setWatchesBytes)
		}
		data = append(data, r.(*wire.SetWatches).Data...)
		child = append(child, r.(*wire.SetWatches).Child...)
	}
	if len(reqs) < 2 || len(data) != 5000 || !slices.Equal(data, child) {
		t.Errorf("got %d requests with %d data and %d child watches, want at least 2 requests with 5000 of each", len(reqs), len(data), len(child))
	}
}

func TestSession_RequestIsNotResentAfterConnectionLoss(t *testing.T) {
	var mu sync.Mutex
	deletes := 0
	s := startFake(t, func(c *fakeConn, r request) (wire.Reply, bool) {
		mu.Lock()
		defer mu.Unlock()
		if r.op == wire.OpDelete {
			deletes++
			c.Close()
			return wire.Reply{}, false
		}
		return echo(c, r)
	})
	session := mustOpen(t, Options{Servers: []string{s.addr()}}, nil)
	if err := session.Delete(wait.Context(t), "/x", AnyVersion); !errors.Is(err, ErrConnectionLost) {
		t.Fatalf("got %v, want ErrConnectionLost", err)
	}
	if err := session.Sync(wait.Context(t), "/"); err != nil {
		t.Fatal(err)
	}
	mu.Lock()
	defer mu.Unlock()
	if deletes != 1 {
		t.Errorf("the delete was sent %d times, want once", deletes)
	}
}

func TestSession_ExpiryIsFinal(t *testing.T) {
	s := startFake(t, echo)
	s.hello = func(req wire.ConnectRequest, resp *wire.ConnectResponse) bool {
		if req.Session != 0 {
			*resp = wire.ConnectResponse{Password: make([]byte, wire.PasswordSize)}
		}
		return true
	}
	states := make(chan State, 10)
	session := mustOpen(t, Options{Servers: []string{s.addr()}}, func(s State) { states <- s })
	if err := session.Sync(wait.Context(t), "/"); err != nil {
		t.Fatal(err)
	}
	s.drop()
	for _, want := range []State{Connected, Connecting, Expired} {
		if got := <-states; got != want {
			t.Fatalf("state %v, want %v", got, want)
		}
	}
	if err := session.Sync(wait.Context(t), "/"); !errors.Is(err, ErrSessionExpired) || OutcomeUnknown(err) {
		t.Errorf("error = %v, want ErrSessionExpired with a known outcome", err)
	}
}

func TestSession_WaitEndsWithContext(t *testing.T) {
	s := startFake(t, echo)
	s.hello = func(wire.ConnectRequest, *wire.ConnectResponse) bool { return false }
	session := mustOpen(t, Options{Servers: []string{s.addr()}}, nil)
	wait.Until(t, "an attempt fails", func() bool { return session.Failure() != nil })
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	err := session.Sync(ctx, "/")
	if !errors.Is(err, ErrNotSent) || OutcomeUnknown(err) || !strings.Contains(err.Error(), "no answer to connect") {
		t.Fatalf("error = %v, want ErrNotSent with the cause \"no answer to connect\"", err)
	}
}

func TestSession_CanBeClosedWhileConnecting(t *testing.T) {
	s := startFake(t, echo)
	s.hello = func(wire.ConnectRequest, *wire.ConnectResponse) bool { return false }
	session, err := Open(Options{Servers: []string{s.addr()}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	result := make(chan error, 1)
	go func() { result <- session.Sync(wait.Context(t), "/") }()
	time.AfterFunc(10*time.Millisecond, func() { session.Close(wait.Context(t)) })
	if err := <-result; !errors.Is(err, ErrNotSent) || !errors.Is(err, ErrClosed) {
		t.Fatalf("got %v, want ErrNotSent and ErrClosed", err)
	}
}

// A configured RetryPause must stay constant. With exponential backoff, ten attempts would take six seconds.
func TestSession_FixedRetryPauseDoesNotBackOff(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	const attempts = 10
	tried := make(chan struct{}, attempts)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			c.Close()
			select {
			case tried <- struct{}{}:
			default:
			}
		}
	}()
	t.Cleanup(func() { l.Close() })
	s := mustOpen(t, Options{Servers: []string{l.Addr().String()}, RetryPause: time.Millisecond}, nil)
	passed := wait.Stopwatch(t)
	for n := range attempts {
		wait.Receive(t, tried)
		if passed() > 4*time.Second {
			t.Fatalf("made only %d connection attempts in 4s; last failure: %v", n, s.Failure())
		}
	}
}

// Watches set through the asynchronous Go method are tracked like those set through Do. Replies and events are handled
// in the order of their arrival.
func TestSession_AsyncCallsTrackWatches(t *testing.T) {
	var asked recorder
	s := startFake(t, asked.answer)
	var mu sync.Mutex
	var order []string
	note := func(what string) {
		mu.Lock()
		defer mu.Unlock()
		order = append(order, what)
	}
	session := mustOpen(t, Options{Servers: []string{s.addr()}, OnEvent: func(e wire.WatchEvent) { note("event " + e.Path) }}, nil)
	if _, err := session.Wait(wait.Context(t)); err != nil {
		t.Fatal(err)
	}
	replied := make(chan error, 2)
	get := func() {
		t.Helper()
		if err := session.Go(&wire.GetData{Path: "/x", Watch: true}, func(r Reply) { note("reply"); replied <- r.Err() }); err != nil {
			t.Fatal(err)
		}
		if err := <-replied; err != nil {
			t.Fatal(err)
		}
	}
	get()
	if !session.Watching("/x").Data {
		t.Error("the session does not track the data watch on /x")
	}
	if err := s.conns[0].event(wire.EventNodeDataChanged, "/x"); err != nil {
		t.Fatal(err)
	}
	get()
	if got := fmt.Sprint(order); got != "[reply event /x reply]" {
		t.Errorf("callback order = %v, want [reply event /x reply]", got)
	}
}

// After Abandon, the client sends neither a closeSession request nor any later call.
func TestSession_AbandonDoesNotSendCloseSession(t *testing.T) {
	var asked recorder
	s := startFake(t, asked.answer)
	session := mustOpen(t, Options{Servers: []string{s.addr()}}, nil)
	if _, err := session.Wait(wait.Context(t)); err != nil {
		t.Fatal(err)
	}
	session.Abandon()
	if n := len(asked.of(wire.OpCloseSession)); n > 0 {
		t.Error("Abandon sent a closeSession request, want none")
	}
	if err := session.Sync(wait.Context(t), "/"); !errors.Is(err, ErrClosed) {
		t.Errorf("Sync after Close = %v, want ErrClosed", err)
	}
	if err := session.Go(&wire.Sync{Path: "/"}, func(Reply) {}); !errors.Is(err, ErrNotSent) {
		t.Errorf("Go after Close = %v, want ErrNotSent", err)
	}
}

// TestSession_MovesFromReadOnlyToReadWriteServer checks that a client moves to a read-write server, with a new session
// and its watches.
func TestSession_MovesFromReadOnlyToReadWriteServer(t *testing.T) {
	t.Parallel()
	var asked recorder
	cut, whole := startFake(t, asked.answer), startFake(t, asked.answer)
	cut.hello = func(q wire.ConnectRequest, r *wire.ConnectResponse) bool {
		r.ReadOnly = true
		return q.ReadOnly
	}
	var words atomic.Int32
	whole.isro = func() string {
		if words.Add(1) < 3 {
			return "null"
		}
		return "rw"
	}
	whole.hello = func(q wire.ConnectRequest, _ *wire.ConnectResponse) bool { return words.Load() >= 3 }
	states := make(chan State, 10)
	named := map[string]string{"cut": cut.addr(), "whole": whole.addr()}
	dial := func(ctx context.Context, server string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", named[server])
	}
	s := mustOpen(t, Options{Servers: []string{"cut", "whole"}, Dial: dial, ReadOnly: true}, func(s State) { states <- s })
	if _, _, err := s.Get(wait.Context(t), "/a", true); err != nil {
		t.Fatal(err)
	}
	for _, want := range []State{ConnectedReadOnly, Connecting, Connected} {
		if got := <-states; got != want {
			t.Fatalf("state %v, want %v", got, want)
		}
	}
	if h := whole.lastHello(); h.Session != 0 || !h.ReadOnly || h.LastZxidSeen != 42 {
		t.Errorf("the connect request is %+v, want a new session that allows read-only mode and has seen zxid 42", h)
	}
	wait.Until(t, "the watch is armed again", func() bool { return len(asked.of(wire.OpSetWatches2)) == 1 })
}
