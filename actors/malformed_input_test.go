//go:build integration

package actors

import (
	"bytes"
	"math/rand"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/client"
)

// stillServes checks that a new client can connect, send requests and close its session.
func stillServes(t *testing.T, s *Server) {
	t.Helper()
	r := dialRaw(t, s)
	r.handshake()
	r.ask(1, &wire.Exists{Path: "/zookeeper"}, wire.OK)
	r.ask(2, &wire.CloseSession{}, wire.OK)
	r.wantClosed("after closeSession")
}

func TestHostile_GarbageBeforeHandshakeClosesTheConnection(t *testing.T) {
	s, registry := startWith(t, testConfig(t), persistence.Options{})
	good := connectBytes(wire.ConnectRequest{Timeout: 60_000, Password: make([]byte, 16), HasReadOnly: true})
	garbage := make([]byte, 5000)
	rand.New(rand.NewSource(1)).Read(garbage)
	change := func(at int, b ...byte) []byte {
		c := bytes.Clone(good)
		copy(c[at:], b)
		return c
	}
	for name, c := range map[string]struct {
		bytes []byte
		half  bool // the client half-closes the connection after sending
	}{
		"nothing":                    {nil, true},
		"three bytes":                {[]byte{0, 0, 0}, true},
		"a length":                   {good[:4], true},
		"half a hello":               {good[:len(good)/2], true},
		"garbage":                    {append([]byte{0xfe}, garbage...), false},
		"length 0":                   {[]byte{0, 0, 0, 0}, false},
		"length -1":                  {[]byte{0xff, 0xff, 0xff, 0xff}, false},
		"length -2^31":               {append([]byte{0x80, 0, 0, 0}, garbage...), false},
		"length 2^31-1":              {[]byte{0x7f, 0xff, 0xff, 0xff}, false},
		"length over jute.maxbuffer": {[]byte{0, 0x10, 0, 0}, false},
		"seven bytes":                {[]byte{0, 0, 0, 7, 1, 2, 3, 4, 5, 6, 7}, false},
		"a request, no hello":        {requestBytes(1, &wire.Ping{}), false},
		"a password of -2":           {change(28, 0xff, 0xff, 0xff, 0xfe), false},
		"a password of 2^31-1":       {change(28, 0x7f, 0xff, 0xff, 0xff), false},
		"a password of a byte more":  {change(28, 0, 0, 0, 18), false},
		"a word nobody knows":        {[]byte("abcd"), false},
	} {
		r := dialRaw(t, s)
		_, _ = r.TCPConn.Write(c.bytes) // the server may close the connection before the write completes
		if c.half {
			if err := r.CloseWrite(); err != nil {
				t.Fatal(err)
			}
		}
		r.wantClosed(name)
	}
	stillServes(t, s)
	wait.Until(t, "all connections are gone", func() bool { return len(registry.Connections()) == 0 })
	if n := registry.BadFrames.Load(); n < 10 {
		t.Errorf("BadFrames = %d, want at least 10", n)
	}
}

// TestHostile_GarbageAfterHandshakeKeepsTheSession checks that only the connection is closed.
func TestHostile_GarbageAfterHandshakeKeepsTheSession(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	for name, b := range map[string][]byte{
		"length 0":                   {0, 0, 0, 0},
		"length -1":                  {0xff, 0xff, 0xff, 0xff},
		"length 2^31-1":              {0x7f, 0xff, 0xff, 0xff, 1, 2, 3},
		"length over jute.maxbuffer": {0, 0x10, 0, 0},
		"no header":                  {0, 0, 0, 3, 1, 2, 3},
		"half a header":              {0, 0, 0, 7, 0, 0, 0, 1, 0, 0, 0},
		"a header, no xid":           {0, 0, 0, 4, 0, 0, 0, 11},
	} {
		r := dialRaw(t, s)
		h := r.handshake()
		r.ask(1, &wire.Exists{Path: "/"}, wire.OK)
		r.send(b)
		r.wantClosed(name)
		again := dialRaw(t, s)
		again.send(connectBytes(wire.ConnectRequest{Timeout: 60_000, Session: h.Session, Password: h.Password}))
		if g := again.readConnectResponse(); g == nil || g.Session != h.Session {
			t.Errorf("%s: connect response = %+v, want the same session", name, g)
		}
	}
}

// TestHostile_MalformedBodiesGetAnErrorReply also checks that only multis consume a zxid.
func TestHostile_MalformedBodiesGetAnErrorReply(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	r := dialRaw(t, s)
	r.handshake()
	zxid := r.ask(1, &wire.SetData{Path: "/none"}, wire.NoNode).Zxid
	r.ask(2, &wire.GetData{Path: "/keeper/feature_flags"}, wire.OK) // enables ClickHouse Keeper's operations
	for op := wire.OpCode(-11); op < 510; op++ {
		if _, err := wire.DecodeRequest(op, nil); err == nil || op == wire.OpAuth || op == wire.OpSasl || op == wire.OpDeleteContainer ||
			op == wire.OpCreateSession || op.Access() == wire.AccessRefused || strings.Contains(err.Error(), "unknown") {
			continue
		}
		for _, body := range [][]byte{nil, {0}, {0x7f, 0xff, 0xff, 0xff}, {0xff, 0xff, 0xff, 0xfe, 0, 0}} {
			var e wire.Encoder
			m := e.BeginFrame()
			e.Int32(7)
			e.Int32(int32(op))
			for _, b := range body {
				e.Bool(b != 0)
			}
			e.EndFrame(m)
			b := e.Bytes()
			copy(b[len(b)-len(body):], body)
			r.send(b)
			h, _ := r.reply()
			want := zxid
			if op == wire.OpMulti {
				want++
			}
			if h.Xid != 7 || h.Err != wire.MarshallingError || h.Zxid != want {
				t.Fatalf("%v with a body of %x: %+v, want zxid %v", op, body, h, want)
			}
			zxid = h.Zxid
		}
	}
	r.ask(8, &wire.Exists{Path: "/"}, wire.OK)
}

func TestHostile_IncompleteHandshakeTimesOut(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.SessionlessTimeout = shortTimeout
	s, registry := startWith(t, cfg, persistence.Options{})
	good := dialRaw(t, s)
	good.handshake()
	begin := time.Now()
	mute, slow := dialRaw(t, s), dialRaw(t, s)
	done := make(chan struct{})
	go func() { // trickling bytes must not extend the handshake timeout
		defer close(done)
		pace := time.NewTicker(shortTimeout / 20)
		defer pace.Stop()
		for _, b := range connectBytes(wire.ConnectRequest{Password: make([]byte, 16)}) {
			<-pace.C
			if _, err := slow.TCPConn.Write([]byte{b}); err != nil {
				return
			}
		}
	}()
	mute.wantClosed("a client that says nothing")
	if d := time.Since(begin); d < shortTimeout {
		t.Errorf("the connection was dropped after %v, want at least %v", d, shortTimeout)
	}
	slow.wantClosed("a client that takes too long to say it")
	<-done
	wait.Until(t, "both connections are closed", func() bool { return len(registry.Connections()) == 1 })
	good.ask(1, &wire.Exists{Path: "/"}, wire.OK)
}

// TestHostile_MaxClientCnxnsIsEnforced checks that an excess connection is closed without a reply, and that a freed
// slot is reusable immediately.
func TestHostile_MaxClientCnxnsIsEnforced(t *testing.T) {
	cfg := testConfig(t)
	cfg.MaxClientCnxns = 2
	s, registry := startWith(t, cfg, persistence.Options{})
	a, b := dialRaw(t, s), dialRaw(t, s)
	a.handshake()
	b.handshake()
	for range 3 {
		dialRaw(t, s).wantClosed("one too many")
	}
	wait.Until(t, "three rejections are counted", func() bool { return registry.RejectedConnections.Load() == 3 })
	a.ask(1, &wire.Exists{Path: "/"}, wire.OK)
	for i := range 100 {
		b.ask(1, &wire.CloseSession{}, wire.OK)
		b.wantClosed("after closeSession")
		b.Close()
		b = dialRaw(t, s)
		b.send(connectBytes(wire.ConnectRequest{Timeout: 60_000}))
		if h := b.readConnectResponse(); h == nil || h.Session == 0 {
			t.Fatalf("connection %d: connect response = %+v, want a session, since a slot was freed", i, h)
		}
	}
}

// TestHandshake_ToleratesFragmentation sends the first requests in fragments of every size.
func TestHandshake_ToleratesFragmentation(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	stream := connectBytes(wire.ConnectRequest{Timeout: 60_000, Password: make([]byte, 16), HasReadOnly: true})
	eph := rawCreate("/e", nil)
	eph.Mode = wire.ModeEphemeral
	for i, q := range []wire.Request{eph, &wire.GetData{Path: "/e"}, &wire.Sync{Path: "/e"}, &wire.Ping{}, &wire.CloseSession{}} {
		stream = append(stream, requestBytes(wire.Xid(i+1), q)...)
	}
	for _, piece := range []int{len(stream), 1, 7, 50} {
		r := dialRaw(t, s)
		for rest := stream; len(rest) > 0; rest = rest[min(piece, len(rest)):] {
			r.send(rest[:min(piece, len(rest))])
		}
		if h := r.readConnectResponse(); h == nil || h.Session == 0 || !h.HasReadOnly {
			t.Fatalf("connect request in pieces of %d bytes: got %+v, want a session", piece, h)
		}
		var last wire.Zxid
		for i, xid := range []wire.Xid{1, 2, 3, wire.XidPing, 5} {
			h, d := r.reply()
			if h.Xid != xid || h.Err != wire.OK || h.Zxid < last || i == 1 && d.Left() == 0 {
				t.Errorf("fragments of %d bytes: reply %d = %+v, want a successful reply in order", piece, i, h)
			}
			last = h.Zxid
		}
		r.wantClosed("after closeSession")
		check := dialRaw(t, s)
		check.handshake()
		check.ask(1, &wire.Exists{Path: "/e"}, wire.NoNode)
	}
}

func TestHandshake_RefusesAClientThatHasSeenALaterZxid(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	r := dialRaw(t, s)
	h := r.handshake()
	zxid := r.ask(1, rawCreate("/a", nil), wire.OK).Zxid
	for seen, served := range map[wire.Zxid]bool{0: true, zxid: true, ^wire.Zxid(0): true, 1 << 63: true, zxid + 100: false, 1<<63 - 1: false} {
		c := dialRaw(t, s)
		c.send(connectBytes(wire.ConnectRequest{Timeout: 60_000, LastZxidSeen: seen}))
		if g := c.readConnectResponse(); (g != nil) != served {
			t.Errorf("client at zxid %v, server at %v: connect response = %+v, want served = %v", seen, zxid, g, served)
		}
	}
	c := dialRaw(t, s)
	c.send(connectBytes(wire.ConnectRequest{LastZxidSeen: zxid + 100, Session: h.Session, Password: []byte("wrong")}))
	c.wantClosed("ahead, with a wrong password: it must not be told that its session is gone")
	r.ask(2, &wire.Exists{Path: "/"}, wire.OK)
}

func TestHandshake_WrongPasswordDoesNotAffectTheSession(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	r := dialRaw(t, s)
	h := r.handshake()
	for _, q := range []wire.ConnectRequest{
		{Timeout: 60_000, Session: h.Session, Password: make([]byte, 16)}, {Timeout: 60_000, Session: h.Session},
		{Timeout: 60_000, Session: h.Session + 1, Password: h.Password}, {Timeout: 60_000, Session: -1, Password: h.Password, HasReadOnly: true},
	} {
		c := dialRaw(t, s)
		c.send(append(connectBytes(q), requestBytes(1, rawCreate("/never", nil))...))
		g := c.readConnectResponse()
		if g == nil || g.Session != 0 || g.Timeout != 0 || !bytes.Equal(g.Password, make([]byte, 16)) || g.HasReadOnly != q.HasReadOnly {
			t.Errorf("%+v: response = %+v, want an expired session", q, g)
		}
		c.wantClosed("after the refusal")
	}
	r.ask(1, &wire.Exists{Path: "/never"}, wire.NoNode) // the session's real client is not affected
}

func TestHandshake_ResumeClosesTheOldConnection(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	r := dialRaw(t, s)
	h := r.handshake()
	eph := rawCreate("/e", nil)
	eph.Mode = wire.ModeEphemeral
	r.ask(1, eph, wire.OK)
	r.ask(2, &wire.GetData{Path: "/e", Watch: true}, wire.OK)
	for range 5 {
		c := dialRaw(t, s)
		c.send(connectBytes(wire.ConnectRequest{Timeout: 30_000, Session: h.Session, Password: h.Password}))
		if g := c.readConnectResponse(); g == nil || g.Session != h.Session || g.Timeout != 30_000 || !bytes.Equal(g.Password, h.Password) {
			t.Fatalf("response = %+v, want the same session with a timeout of 30 s", g)
		}
		r.wantClosed("the session has moved")
		c.ask(1, &wire.SetData{Path: "/e", Version: -1}, wire.OK) // the old connection's watches are gone
		r = c
	}
}

func TestSession_TimeoutsAreClamped(t *testing.T) {
	cfg := testConfig(t)
	cfg.MinSessionTimeout = 20 * time.Second
	s, _ := startWith(t, cfg, persistence.Options{})
	for requested, want := range map[int32]int32{0: 20_000, 1: 20_000, -5: 20_000, -1 << 31: 20_000, 25_000: 25_000, 1<<31 - 1: 60_000} {
		r := dialRaw(t, s)
		r.send(connectBytes(wire.ConnectRequest{Timeout: requested}))
		if h := r.readConnectResponse(); h == nil || h.Timeout != want {
			t.Errorf("requested timeout %d: connect response = %+v, want timeout %d", requested, h, want)
		}
	}
}

func TestSession_FatalRequestClosesConnectionAfterEarlierReplies(t *testing.T) {
	cfg := testConfig(t)
	cfg.EnsembleAuthNames = []string{"mine"}
	s, _ := startWith(t, cfg, persistence.Options{})
	for name, c := range map[string]struct {
		frame []byte
		want  *wire.ReplyHeader // nil: closed without a reply
	}{
		"an unknown scheme": {requestBytes(wire.XidAuth, &wire.Auth{Scheme: "unknown", Auth: []byte("x")}), &wire.ReplyHeader{Xid: -4, Err: wire.AuthFailed}},
		"digest of null":    {requestBytes(5, &wire.Auth{Scheme: "digest"}), &wire.ReplyHeader{Xid: 5, Err: wire.AuthFailed}},
		"a wrong ensemble":  {requestBytes(5, &wire.Auth{Scheme: "ensemble", Auth: []byte("yours")}), nil},
		"malformed auth":    {[]byte{0, 0, 0, 10, 0, 0, 0, 5, 0, 0, 0, 100, 1, 2}, nil},
		"sasl":              {requestBytes(5, &wire.Sasl{Token: []byte("x")}), &wire.ReplyHeader{Xid: 5, Err: wire.AuthFailed}},
		"malformed sasl":    {[]byte{0, 0, 0, 10, 0, 0, 0, 5, 0, 0, 0, 102, 1, 2}, nil},
		"operation 999":     {[]byte{0, 0, 0, 8, 0, 0, 0, 5, 0, 0, 0x3, 0xe7}, &wire.ReplyHeader{Xid: 5, Zxid: ^wire.Zxid(0), Err: wire.Unimplemented}},
		"operation 0":       {make([]byte, 12), nil},
		"createSession":     {requestBytes(5, &wire.CreateSession{}), &wire.ReplyHeader{Xid: 5, Zxid: ^wire.Zxid(0), Err: wire.Unimplemented}},
		"closeSession":      {requestBytes(5, &wire.CloseSession{}), &wire.ReplyHeader{Xid: 5}},
	} {
		if name == "operation 0" {
			c.frame[3], c.want = 8, &wire.ReplyHeader{Zxid: ^wire.Zxid(0), Err: wire.Unimplemented}
		}
		r := dialRaw(t, s)
		h := r.handshake()
		// Requests before the fatal one are answered, and requests after it are not.
		before, behind := requestBytes(1, &wire.Exists{Path: "/"}), requestBytes(9, rawCreate("/behind", nil))
		if c.want == nil {
			before = nil
		}
		r.send(append(append(bytes.Clone(before), c.frame...), behind...))
		if c.want != nil {
			if g, _ := r.reply(); g.Xid != 1 || g.Err != wire.OK {
				t.Errorf("%s: reply before the fatal request = %+v, want xid 1 and OK", name, g)
			}
			g, _ := r.reply()
			if name == "closeSession" {
				c.want.Zxid = g.Zxid
			}
			if g != *c.want {
				t.Errorf("%s: reply = %+v, want %+v", name, g, *c.want)
			}
		}
		r.wantClosed(name)
		again := dialRaw(t, s)
		again.send(connectBytes(wire.ConnectRequest{Timeout: 60_000, Session: h.Session, Password: h.Password}))
		if g := again.readConnectResponse(); (g.Session == h.Session) != (name != "closeSession") {
			t.Errorf("%s: connect response = %+v, want the same session unless it was closed", name, g)
		}
	}
	r := dialRaw(t, s)
	r.handshake()
	r.ask(1, &wire.Exists{Path: "/behind"}, wire.NoNode)
	r.ask(2, &wire.Auth{Scheme: "ensemble", Auth: []byte("mine")}, wire.OK)
	r.ask(3, &wire.Auth{Scheme: "digest", Auth: []byte("jo:pw")}, wire.OK)
}

// TestSession_AuthAppliesInRequestOrder checks that pipelined requests use the identities that were added before them.
func TestSession_AuthAppliesInRequestOrder(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	r := dialRaw(t, s)
	r.handshake()
	mine := rawCreate("/mine", nil)
	mine.ACL = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}
	var stream []byte
	for i, q := range []wire.Request{mine, &wire.Auth{Scheme: "digest", Auth: []byte("jo:pw")}, mine, &wire.GetData{Path: "/mine"},
		&wire.WhoAmI{}} {
		stream = append(stream, requestBytes(wire.Xid(i), q)...)
	}
	r.send(stream)
	for i, want := range []wire.ErrorCode{wire.InvalidACL, wire.OK, wire.OK, wire.OK, wire.OK} {
		if h, _ := r.reply(); h.Xid != wire.Xid(i) || h.Err != want {
			t.Errorf("reply %d = %+v, want error %v", i, h, want)
		}
	}
	other := dialRaw(t, s)
	other.handshake()
	other.ask(1, &wire.GetData{Path: "/mine"}, wire.NoAuth)
}

func TestSession_AcceptsFramesUpToTheLimit(t *testing.T) {
	t.Parallel()
	for _, limit := range []int{1<<20 - 1, 5 << 20} {
		cfg := testConfig(t)
		cfg.JuteMaxBuffer = limit
		s, _ := startWith(t, cfg, persistence.Options{})
		room := limit - (len(requestBytes(1, rawCreate("/a", nil))) - 4)
		r := dialRaw(t, s)
		r.handshake()
		data := bytes.Repeat([]byte("x"), room)
		r.ask(1, rawCreate("/a", data), wire.OK)
		r.send(requestBytes(2, &wire.GetData{Path: "/a"}))
		if h, d := r.reply(); h.Err != wire.OK || !bytes.Equal(d.Buffer(), data) {
			t.Errorf("limit %d: got reply %+v, want OK with all data", limit, h)
		}
		_, _ = r.TCPConn.Write(requestBytes(3, rawCreate("/b", append(data, 'x')))) // the server may close the connection before the write completes
		r.wantClosed("a frame over the limit")
		stillServes(t, s)
	}
}

// TestHostile_ClosedConnectionsLeakNothing closes connections in every state.
func TestHostile_ClosedConnectionsLeakNothing(t *testing.T) {
	cfg := testConfig(t)
	cfg.MaxClientCnxns = 0
	s, registry := startWith(t, cfg, persistence.Options{})
	hello := connectBytes(wire.ConnectRequest{Timeout: 500, Password: make([]byte, 16)})
	for i := range 200 {
		r := dialRaw(t, s)
		switch i % 5 {
		case 1:
			r.send(hello[:i%len(hello)])
		case 2:
			r.send(hello)
		case 3:
			r.send(hello)
			r.readConnectResponse()
			r.send(requestBytes(1, &wire.SetData{Path: "/", Version: -1}))
		case 4:
			r.send(hello)
			r.readConnectResponse()
			r.send([]byte{0xff})
		}
		r.Close()
	}
	wait.Until(t, "all connections are closed", func() bool { return len(registry.Connections()) == 0 })
	readers := func() int {
		var b strings.Builder
		_ = pprof.Lookup("goroutine").WriteTo(&b, 2) // writing to a strings.Builder cannot fail
		return strings.Count(b.String(), "session.(*reader).run")
	}
	wait.Until(t, "all reader goroutines have exited", func() bool { return readers() == 0 })
	c := dial(t, s, client.Options{})
	ctx := wait.Context(t)
	wait.Until(t, "all sessions have expired", func() bool {
		if _, err := c.Exists(ctx, "/", false); err != nil {
			t.Fatal(err)
		}
		return registry.SessionsExpired.Load() >= 80
	})
}
