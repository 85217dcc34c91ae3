package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/wire"
)

func TestConn_PipelinedRepliesInOrder(t *testing.T) {
	s := startFake(t, echo)
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	const n = 5000
	got := make(chan string, n)
	for i := range n {
		err := c.Go(&wire.GetData{Path: fmt.Sprint("/", i)}, func(r Reply) {
			body, err := r.Body()
			if err != nil {
				t.Error(err)
				return
			}
			got <- string(body.(*wire.DataReply).Data)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for i := range n {
		if path := <-got; path != fmt.Sprint("/", i) {
			t.Fatalf("reply %d is for %s, want the replies in request order", i, path)
		}
	}
	if c.LastZxid() != 7 {
		t.Errorf("LastZxid() = %v, want 7", c.LastZxid())
	}
	if reads := s.conns[0].reads.Load(); reads > n/2 {
		t.Errorf("the server read %d calls in %d reads, want them batched into at most half as many", n, reads)
	}
}

func TestConn_IsSafeForConcurrentCalls(t *testing.T) {
	s := startFake(t, echo)
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	var wg sync.WaitGroup
	for g := range 8 {
		wg.Go(func() {
			for i := range 200 {
				path := fmt.Sprintf("/%d/%d", g, i)
				if data, _, err := c.Get(wait.Context(t), path, false); err != nil || string(data) != path {
					t.Errorf("Get(%s) = %q, %v; want the path as data", path, data, err)
					return
				}
			}
		})
	}
	wg.Wait()
}

func TestConn_ReturnsServerErrorCodes(t *testing.T) {
	s := startFake(t, func(*fakeConn, request) (wire.Reply, bool) {
		return wire.Reply{Zxid: 3, Err: wire.NoNode}, true
	})
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	_, _, err := c.Get(wait.Context(t), "/x", false)
	if !errors.Is(err, wire.NoNode) || OutcomeUnknown(err) || err.Error() != "getData /x: NoNode" {
		t.Fatalf("error = %v, want the definite error \"getData /x: NoNode\"", err)
	}
}

func TestConn_LostConnectionLeavesOutcomeUnknown(t *testing.T) {
	s := startFake(t, func(*fakeConn, request) (wire.Reply, bool) { return wire.Reply{}, false })
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	outcome := make(chan error, 3)
	for range 3 {
		if err := c.Go(&wire.SetData{Path: "/x"}, func(r Reply) { outcome <- r.Err() }); err != nil {
			t.Fatal(err)
		}
	}
	s.drop()
	for range 3 {
		if err := <-outcome; !errors.Is(err, ErrConnectionLost) || !OutcomeUnknown(err) {
			t.Fatalf("error = %v, want ErrConnectionLost with an unknown outcome", err)
		}
	}
	<-c.Done()
	err := c.Delete(wait.Context(t), "/x", AnyVersion)
	if !errors.Is(err, ErrNotSent) || OutcomeUnknown(err) {
		t.Fatalf("a call after the connection ended = %v, want ErrNotSent with a known outcome", err)
	}
	if c.Err() == nil {
		t.Error("Err = nil after the connection ended, want the reason")
	}
}

func TestConn_CanceledCallKeepsConnection(t *testing.T) {
	release := make(chan struct{})
	s := startFake(t, func(_ *fakeConn, r request) (wire.Reply, bool) {
		<-release
		return echo(nil, r)
	})
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if _, _, err := c.Get(ctx, "/a", false); !errors.Is(err, context.DeadlineExceeded) || !OutcomeUnknown(err) {
		t.Fatalf("error = %v, want DeadlineExceeded with an unknown outcome", err)
	}
	close(release)
	if data, _, err := c.Get(wait.Context(t), "/b", false); err != nil || string(data) != "/b" {
		t.Fatalf("the next call = %q, %v; want /b", data, err)
	}
}

func TestConn_TimesOutWhenServerIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &fakeServer{t: t, timeout: 1200, answer: func(c *fakeConn, r request) (wire.Reply, bool) { return wire.Reply{}, c.pings.Load() <= 3 }}
		c := mustDial(t, Options{Servers: []string{"fake"}, Dial: func(context.Context, string) (net.Conn, error) { return s.pipe(), nil }})
		start := time.Now()
		<-c.Done()
		if d := time.Since(start); d < 1600*time.Millisecond {
			t.Errorf("the connection timed out after %v, want at least 1.6s since three pings were answered", d)
		}
		var timeout net.Error
		if !errors.As(c.Err(), &timeout) || !timeout.Timeout() {
			t.Errorf("ended by %v, want a timeout", c.Err())
		}
	})
}

// A busy server may send ping replies before it has read the pings. The client must tolerate such an unmatched reply.
func TestConn_ToleratesEarlyPingReply(t *testing.T) {
	s := startFake(t, func(c *fakeConn, r request) (wire.Reply, bool) {
		if err := c.send(wire.Reply{Xid: wire.XidPing}, false); err != nil {
			t.Error(err)
		}
		return echo(c, r)
	})
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	if err := c.Sync(wait.Context(t), "/"); err != nil {
		t.Fatal(err)
	}
}

func TestConn_ReplyOutOfOrderEndsConnection(t *testing.T) {
	s := startFake(t, func(_ *fakeConn, r request) (wire.Reply, bool) {
		return wire.Reply{Xid: r.xid + 1}, true
	})
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	if err := c.Sync(wait.Context(t), "/"); !errors.Is(err, ErrProtocol) || !errors.Is(err, ErrConnectionLost) {
		t.Fatalf("got %v, want ErrProtocol and ErrConnectionLost", err)
	}
}

func TestConn_AuthReplyMayComeOutOfOrder(t *testing.T) {
	var held []wire.Xid
	s := startFake(t, func(c *fakeConn, r request) (wire.Reply, bool) {
		if r.op == wire.OpAuth {
			if r.xid != wire.XidAuth {
				t.Errorf("the auth request has xid %d, want XidAuth", r.xid)
			}
			if err := c.send(wire.Reply{Xid: r.xid, Err: wire.AuthFailed}, true); err != nil {
				t.Error(err)
			}
			return wire.Reply{Xid: held[0]}, true
		}
		held = append(held, r.xid)
		return wire.Reply{}, false
	})
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	first := make(chan error, 1)
	if err := c.Go(&wire.Delete{Path: "/x"}, func(r Reply) { first <- r.Err() }); err != nil {
		t.Fatal(err)
	}
	if err := c.AddAuth(wait.Context(t), "digest", []byte("a:b")); !errors.Is(err, wire.AuthFailed) {
		t.Fatalf("AddAuth = %v, want AuthFailed", err)
	}
	if err := <-first; err != nil {
		t.Fatalf("delete: %v", err)
	}
}

func TestConn_RejectsOversizedFrames(t *testing.T) {
	big := bytes.Repeat([]byte("x"), 200<<10)
	s := startFake(t, func(*fakeConn, request) (wire.Reply, bool) {
		return wire.Reply{Body: &wire.DataReply{Data: big}}, true
	})
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	if data, _, err := c.Get(wait.Context(t), "/x", false); err != nil || !bytes.Equal(data, big) {
		t.Fatalf("got %d bytes, error %v; want %d", len(data), err, len(big))
	}
	c = mustDial(t, Options{Servers: []string{s.addr()}, MaxFrame: 100 << 10})
	if _, _, err := c.Get(wait.Context(t), "/x", false); !errors.Is(err, ErrProtocol) {
		t.Fatalf("Get with a reply over MaxFrame = %v, want ErrProtocol", err)
	}
}

func TestDial_NegotiatesSession(t *testing.T) {
	s := startFake(t, echo)
	s.hello = func(req wire.ConnectRequest, resp *wire.ConnectResponse) bool {
		if req.Session == 0x55 {
			*resp = wire.ConnectResponse{Password: make([]byte, wire.PasswordSize)}
		}
		return req.LastZxidSeen < 100
	}
	c := mustDial(t, Options{Servers: []string{s.addr()}, SessionTimeout: 4 * time.Second})
	if c.SessionID() != 0x77 || string(c.Password()) != "0123456789abcdef" || c.SessionTimeout() != 30*time.Second || c.Server() != s.addr() {
		t.Errorf("got session %v, password %q, timeout %v at %s; want those of the connect response",
			c.SessionID(), c.Password(), c.SessionTimeout(), c.Server())
	}
	if h := s.lastHello(); h.Timeout != 4000 || !h.HasReadOnly || h.ReadOnly || h.Session != 0 || len(h.Password) != wire.PasswordSize {
		t.Errorf("sent the connect request %+v, want a new session with a timeout of 4000 ms", h)
	}
	mustDial(t, Options{Servers: []string{s.addr()}, OldHello: true})
	if s.lastHello().HasReadOnly {
		t.Error("the connect request has a readOnly byte despite OldHello")
	}
	_, err := Dial(t.Context(), Options{Servers: []string{s.addr()}, Session: 0x55, Password: []byte("p")})
	if !errors.Is(err, ErrSessionExpired) {
		t.Errorf("resuming an expired session = %v, want ErrSessionExpired", err)
	}
	_, err = Dial(t.Context(), Options{Servers: []string{s.addr()}, LastZxidSeen: 100})
	if err == nil || !strings.Contains(err.Error(), "no answer to connect") {
		t.Errorf("Dial to a server that closes without an answer = %v, want an error that says so", err)
	}
}

func TestDial_FailsOverToNextServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &fakeServer{t: t, timeout: 30000, answer: echo}
		dial := func(_ context.Context, server string) (net.Conn, error) {
			switch server {
			case "closed":
				return nil, syscall.ECONNREFUSED
			case "mute":
				near, far := net.Pipe()
				go io.Copy(io.Discard, far)
				return near, nil
			}
			return s.pipe(), nil
		}
		c := mustDial(t, Options{ConnectTimeout: 50 * time.Millisecond, Servers: []string{"closed", "mute", "good"}, Dial: dial})
		if c.Server() != "good" {
			t.Fatalf("connected to %s, want the good server", c.Server())
		}
	})
}

func TestConn_CloseEndsSessionButDroppingConnectionDoesNot(t *testing.T) {
	ops := make(chan wire.OpCode, 10)
	s := startFake(t, func(_ *fakeConn, r request) (wire.Reply, bool) {
		ops <- r.op
		return wire.Reply{}, true
	})
	c := mustDial(t, Options{Servers: []string{s.addr()}})
	if err := c.Close(wait.Context(t)); err != nil {
		t.Fatal(err)
	}
	if op := <-ops; op != wire.OpCloseSession {
		t.Fatalf("Close sent %v, want closeSession", op)
	}
	if !errors.Is(c.Err(), ErrClosed) {
		t.Errorf("Err() = %v, want ErrClosed", c.Err())
	}
	c = mustDial(t, Options{Servers: []string{s.addr()}})
	c.Abandon()
	select {
	case op := <-ops:
		t.Errorf("Abandon sent %v, want no request", op)
	default:
	}
}

func TestParseServers_ParsesConnectStrings(t *testing.T) {
	for connect, want := range map[string]string{
		"a:1":            "[a:1] ",
		"a:1,b/x/y":      "[a:1 b:2181] /x/y",
		"a/":             "[a:2181] ",
		" a:1, b:2 ,/c":  "[a:1 b:2] /c",
		"[::1]:99,::1":   "[[::1]:99 [::1]:2181] ",
		"":               "error",
		"/x":             "error",
		"a:1//x":         "error",
		"127.0.0.1:2/x/": "[127.0.0.1:2] /x",
	} {
		servers, chroot, err := ParseServers(connect)
		got := fmt.Sprint(servers, " ", chroot)
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%q: %s, want %s", connect, got, want)
		}
	}
}

func BenchmarkConn_Go(b *testing.B) {
	s := startFake(b, func(*fakeConn, request) (wire.Reply, bool) { return wire.Reply{}, true })
	c, err := Dial(b.Context(), Options{Servers: []string{s.addr()}})
	if err != nil {
		b.Fatal(err)
	}
	defer c.Abandon()
	window := make(chan struct{}, 400)
	req := &wire.SetData{Path: "/bench", Data: make([]byte, 1024), Version: -1}
	b.ReportAllocs()
	for b.Loop() {
		window <- struct{}{}
		if err := c.Go(req, func(Reply) { <-window }); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkConn_Do(b *testing.B) {
	s := startFake(b, func(*fakeConn, request) (wire.Reply, bool) { return wire.Reply{}, true })
	c, err := Dial(b.Context(), Options{Servers: []string{s.addr()}})
	if err != nil {
		b.Fatal(err)
	}
	defer c.Abandon()
	req := &wire.Exists{Path: "/bench"}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := c.Do(b.Context(), req); err != nil {
			b.Fatal(err)
		}
	}
}
