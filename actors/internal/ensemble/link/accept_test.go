package link

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/actortest/deadport"
	"troupe/wire"
)

// raw connects to a server's quorum port.
func raw(t *testing.T, s *testServer) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", s.net.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// awaitEnd waits until the other side has closed a connection.
func awaitEnd(t *testing.T, c net.Conn) {
	t.Helper()
	if err := c.SetReadDeadline(time.Now().Add(waitTimeout)); err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := c.Read(make([]byte, 1024)); err != nil {
			var slow net.Error
			if errors.As(err, &slow) && slow.Timeout() {
				t.Fatal("the connection stays open")
			}
			return
		}
	}
}

// TestAdmit_ClosesStalledConnections: a connection times out if the client stalls at any point before its Hello.
func TestAdmit_ClosesStalledConnections(t *testing.T) {
	t.Parallel()
	o := setup{timeout: waitTimeout, change: func(o *NetworkOptions) { o.helloTimeout = 2 * time.Second }} // long enough for the real servers' handshakes
	_, a, b := pair(t, o)
	var silent []net.Conn
	for _, sent := range []string{"", "P", tcpPreface, tcpPreface + "\x00", harmlessPreface} {
		c := raw(t, a)
		if _, err := c.Write([]byte(sent)); err != nil {
			t.Fatal(err)
		}
		silent = append(silent, c)
	}
	x := openStream(t, a)
	if st := x.refused(connectRequest()); st.Message() == "" {
		t.Errorf("refusal = %v, want one with a reason", st)
	}
	for _, c := range silent {
		awaitEnd(t, c)
	}
	a.log.has(t, "the peer did not authenticate within")
	exchange(t, a, b)
	if len(a.links[2].downs) > 0 {
		t.Error("a link between the real servers went down")
	}
}

// TestAdmit_LimitsUnknownHosts: at most quorumport.MaxUnauthenticated connections from unknown hosts are kept, and members can still
// connect.
func TestAdmit_LimitsUnknownHosts(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	o := setup{security: secret(t, aSecret), change: func(o *NetworkOptions) { o.helloTimeout = waitTimeout }}
	f.setAddress(2, "192.0.2.1:1") // makes 127.0.0.1 an unknown host; server 2 is never dialed
	a := f.listen(t, 1, []wire.ServerID{2, 3}, o)
	a.publish()
	var all []net.Conn
	for range quorumport.MaxUnauthenticated + 50 {
		all = append(all, raw(t, a))
	}
	wait.Until(t, "the connections over the limit are refused", func() bool { return a.net.port.Stats().Rejected == 50 })
	a.log.has(t, "too many unauthenticated connections", "connection refused")
	if waiting := a.net.port.Stats().FromUnknownHosts; waiting != quorumport.MaxUnauthenticated {
		t.Errorf("connections from unknown hosts = %d, want %d", waiting, quorumport.MaxUnauthenticated)
	}
	f.setAddress(3, deadport.Closed(t)) // makes 127.0.0.1 a member's address
	b := f.listen(t, 3, []wire.ServerID{1}, o)
	wait.Until(t, "its address is known", func() bool {
		c := raw(t, a)
		defer c.Close()
		return a.net.port.Stats().FromMembers > 0
	})
	b.publish()
	a.link(3, setup{})
	b.link(1, setup{})
	awaitLinkUp(t, a, b)
	exchange(t, a, b)
	for _, c := range all {
		_ = c.Close()
	}
	wait.Until(t, "the ends of all connections are noticed", func() bool { return a.net.port.Stats().FromUnknownHosts == 0 && a.net.port.Stats().FromMembers == 0 })
}

func TestAdmit_LimitsBytesReadBeforeTheHandshake(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	openStream(t, a).refused(framed(append([]byte{kindHello}, make([]byte, 2<<20)...), nil))
	if n := a.net.Counters().BadFrames.Load(); n != 1 {
		t.Errorf("%d packets were refused as malformed, want 1", n)
	}
	exchange(t, a, b)
}

// TestListen_ExplainsBindErrors: the error says why the port cannot be bound. Listen waits briefly for a port that is
// in use.
func TestListen_ExplainsBindErrors(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for bind, want := range map[string]string{taken.Addr().String(): "address already in use", "127.0.0.1": "missing port",
		"192.0.2.1:0": "the myid files of two servers are not swapped", "127.0.0.1:99999": "invalid port"} {
		o := NetworkOptions{System: newSystem(), Self: 1, Bind: bind, Log: discard}
		if n, err := Listen(o); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "quorum port") {
			t.Errorf("Listen(%s) = %v, %v; want an error that names the quorum port and %q", bind, n, err, want)
		}
	}
	time.AfterFunc(50*time.Millisecond, func() { _ = taken.Close() })
	n, err := Listen(NetworkOptions{System: newSystem(), Self: 1, Bind: taken.Addr().String(), Log: discard})
	if err != nil {
		t.Fatal(err)
	}
	if n.Addr().String() != taken.Addr().String() {
		t.Errorf("listening on %v, want %v", n.Addr(), taken.Addr())
	}
	n.Close()
}

// TestNetwork_CloseReturnsPromptlyAndFreesPort: Close does not wait for established links, dials in progress or idle
// connections. Afterwards the port is free, and no link dials.
func TestNetwork_CloseReturnsPromptlyAndFreesPort(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	// A timeout longer than the test waits, so that it never fires.
	a := f.start(t, 1, []wire.ServerID{2, 3, 4}, setup{timeout: time.Minute})
	b := f.start(t, 2, []wire.ServerID{1, 3, 4}, setup{timeout: time.Minute})
	awaitLinkUp(t, a, b)
	f.blackhole(1, 4, true)
	f.setAddress(4, deadport.Closed(t))
	silent := raw(t, a)
	closed := make(chan struct{})
	go func() { defer close(closed); a.close() }()
	receive(t, "the end", closed)
	awaitEnd(t, silent)
	receive(t, "down", a.links[2].downs)
	receive(t, "down", b.links[1].downs)
	l, err := net.Listen("tcp", a.net.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_ = l.Close()
	p := a.net.peers.get(2)
	wait.Until(t, "the stream has ended", func() bool { return p.current() == streamIdle })
	p.dial(1, []byte{kindHello})
	if p.current() != streamIdle {
		t.Error("a link dials after Close")
	}
}

// current returns the state of the stream to the peer.
func (p *peerConn) current() connState {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// TestNetwork_DialsFromLocalAddress: connections come from the address in the options.
func TestNetwork_DialsFromLocalAddress(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	o := setup{change: func(o *NetworkOptions) {
		o.Dial = nil
		if o.Self == 2 {
			o.LocalAddress = "127.0.0.5"
		}
	}}
	a, b := f.start(t, 1, []wire.ServerID{2}, o), f.start(t, 2, []wire.ServerID{1}, o)
	awaitLinkUp(t, a, b)
	if from := a.inbound(2).conn.RemoteAddr().String(); !strings.HasPrefix(from, "127.0.0.5:") {
		t.Errorf("source address = %v, want 127.0.0.5", from)
	}
}

// TestNetwork_FallsBackFromUnusableLocalAddress: if this machine does not have the address, the kernel picks another. A
// server behind a router is listed with the router's address.
func TestNetwork_FallsBackFromUnusableLocalAddress(t *testing.T) {
	t.Parallel()
	for _, address := range []string{"192.0.2.1", "::1"} {
		f := newTestNetwork()
		o := setup{change: func(o *NetworkOptions) { o.Dial, o.LocalAddress = nil, address }}
		awaitLinkUp(t, f.start(t, 1, []wire.ServerID{2}, o), f.start(t, 2, []wire.ServerID{1}, o))
	}
}

// abandoning closes its connection after the first write, as a dialer does whose request is cancelled.
type abandoning struct{ net.Conn }

func (c abandoning) Write(b []byte) (int, error) {
	defer c.Close()
	return c.Conn.Write(b)
}

func TestAdmit_DoesNotLogAbandonedHandshakes(t *testing.T) {
	t.Parallel()
	security := secret(t, aSecret)
	f := newTestNetwork()
	a := f.listen(t, 1, []wire.ServerID{2}, setup{security: security})
	f.setAddress(2, deadport.Closed(t))
	a.publish()
	open := func() int { return int(a.net.port.Stats().FromUnknownHosts + a.net.port.Stats().FromMembers) }
	const handshakes = 20
	for i := range handshakes {
		c := raw(t, a)
		wait.Until(t, "the connection is counted", func() bool { return open() == 1 })
		if err := c.(*net.TCPConn).SetLinger(i%2 - 1); err != nil { // every other one ends with a reset
			t.Fatal(err)
		}
		target := quorumport.Target{Address: a.net.Addr().String(), Connect: func(context.Context) (net.Conn, error) { return abandoning{c}, nil }}
		if _, err := (quorumport.Dialer{Security: security}).Dial(t.Context(), target); err == nil {
			t.Fatal("the handshake has succeeded")
		}
		wait.Until(t, "its end is noticed", func() bool { return open() == 0 })
	}
	if n := a.net.port.Stats().Rejected; n > 0 {
		t.Errorf("%d of %d abandoned handshakes are counted as refused: %s", n, handshakes, a.log)
	}
}

// TestAdmit_DoesNotLogCanceledDials: connections that are closed without having sent anything are not logged, since
// a server that connects makes several attempts and keeps one.
func TestAdmit_DoesNotLogCanceledDials(t *testing.T) {
	t.Parallel()
	for _, o := range []setup{{}, {security: secret(t, aSecret)}} {
		f := newTestNetwork()
		a := f.listen(t, 1, []wire.ServerID{2}, o)
		f.setAddress(2, deadport.Closed(t))
		a.publish()
		for range 3 {
			c := raw(t, a)
			wait.Until(t, "the connection is counted", func() bool { return a.net.port.Stats().FromUnknownHosts+a.net.port.Stats().FromMembers == 1 })
			_ = c.Close()
			wait.Until(t, "its end is noticed", func() bool { return a.net.port.Stats().FromUnknownHosts+a.net.port.Stats().FromMembers == 0 })
		}
		if _, err := raw(t, a).Write([]byte("stat\n")); err != nil {
			t.Fatal(err)
		}
		a.log.has(t, "connection refused")
		if n := a.net.port.Stats().Rejected; n != 1 || strings.Contains(a.log.String(), "EOF") {
			t.Errorf("%d connections are counted as refused, want 1: %s", n, a.log)
		}
	}
}
