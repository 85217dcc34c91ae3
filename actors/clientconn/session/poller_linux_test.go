package session

import (
	"bytes"
	"fmt"
	"io"
	"math/rand"
	"net"
	"runtime"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/wire"
)

// testConn is a connection together with its reader.
type testConn struct {
	client, server net.Conn
	r              *reader
	told           chan any // the reader's messages to the actor
}

// unstartedConn returns a testConn whose reader has not been started.
func unstartedConn(t *testing.T) *testConn {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	p := dialed(t, listener)
	p.accept(t, listener)
	return p
}

// dialed returns a testConn that the server side has not accepted yet.
func dialed(t *testing.T, listener net.Listener) *testConn {
	t.Helper()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return &testConn{client: client, told: make(chan any, 10)}
}

// accept accepts the connection, and makes its reader.
func (p *testConn) accept(t *testing.T, listener net.Listener) {
	t.Helper()
	var err error
	p.server, err = listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.server.Close() })
	p.r = newReader(&Options{Conn: p.server, Settings: &Settings{MaxFrameBytes: 1 << 20, ConnectTimeout: time.Minute}},
		testWindow(100, testShared(100, 1<<20, 1<<25)), func(m any) { p.told <- m })
}

func (p *testConn) send(t *testing.T, b []byte) {
	t.Helper()
	if _, err := p.client.Write(b); err != nil {
		t.Fatal(err)
	}
}

// idleConn returns a testConn that has sent its connect request and is parked in the poller.
func idleConn(t *testing.T) *testConn {
	t.Helper()
	p := unstartedConn(t)
	p.hello(t)
	return p
}

// greet accepts the connection, sends the connect request, and waits until the reader is parked in the poller.
func (p *testConn) greet(t *testing.T, listener net.Listener) {
	t.Helper()
	p.accept(t, listener)
	p.hello(t)
}

// hello starts the reader, sends the connect request, and waits until the reader is parked in the poller.
func (p *testConn) hello(t *testing.T) {
	t.Helper()
	go p.r.run()
	p.send(t, hello())
	if _, ok := (<-p.told).(*ConnectFrame); !ok {
		t.Fatal("the reader's first message is not a ConnectFrame")
	}
	wait.Until(t, "the reader is parked in the poller", func() bool { return polled(p.r) })
}

// polled reports whether the reader is parked in the poller, waiting for data.
func polled(r *reader) bool {
	p := idlePoller()
	p.mu.Lock()
	defer p.mu.Unlock()
	return r.fd < len(p.parked) && p.parked[r.fd] == r
}

// TestReader_HoldsNoBufferWhileWaitingForData: the reader has no buffer while it waits for the next request.
func TestReader_HoldsNoBufferWhileWaitingForData(t *testing.T) {
	p := unstartedConn(t)
	waits := make(chan int, 10) // the size of the buffer each time that the reader's goroutine begins to wait
	attempt := p.r.attemptFunc
	p.r.attemptFunc = func(fd uintptr) bool {
		done := attempt(fd)
		if !done {
			waits <- len(p.r.buf)
		}
		return done
	}
	waiting := func() {
		t.Helper()
		wait.Until(t, "the reader waits without a buffer", func() bool {
			select {
			case n := <-waits:
				if n != 0 {
					t.Errorf("the reader waits with a buffer of %d bytes, want none", n)
				}
				return true
			default:
				return polled(p.r)
			}
		})
		if polled(p.r) && p.r.buf != nil {
			t.Errorf("an idle reader in the poller holds a buffer of %d bytes, want none", len(p.r.buf))
		}
	}
	go p.r.run()
	waiting()
	p.send(t, hello())
	if _, ok := (<-p.told).(*ConnectFrame); !ok {
		t.Fatal("the reader's first message is not a ConnectFrame")
	}
	rnd := rand.New(rand.NewSource(1))
	want, stream := requests(rnd, 1)
	for range 3 {
		waiting()
		p.send(t, stream[:6])
		p.send(t, stream[6:])
		f := frames(t, p.told).Frames[0].Request.(*wire.SetData)
		if !bytes.Equal(f.Data, want[0].(*wire.SetData).Data) {
			t.Errorf("got %+v; want the data that was sent", f)
		}
	}
	waiting()
	if err := p.client.Close(); err != nil {
		t.Fatal(err)
	}
	if b, ok := (<-p.told).(*ReadFailed); !ok || b.Err != io.EOF {
		t.Errorf("got %+v after the client closed, want ReadFailed with io.EOF", b)
	}
}

// TestPoller_IdleClientsHaveNoGoroutine: idle connections need no goroutine, yet their next requests are read.
func TestPoller_IdleClientsHaveNoGoroutine(t *testing.T) {
	const count = 300
	idlePoller()
	before := runtime.NumGoroutine()
	var all []*testConn
	for range count {
		all = append(all, idleConn(t))
	}
	wait.Until(t, "the goroutines end", func() bool { return runtime.NumGoroutine() < before+count/10 })
	_, stream := requests(rand.New(rand.NewSource(1)), 3)
	for range 2 {
		for _, p := range all {
			p.send(t, stream)
		}
		for _, p := range all {
			for n := 0; n < 3; {
				n += len(frames(t, p.told).Frames)
			}
		}
	}
	for _, p := range all {
		p.client.Close()
	}
	for _, p := range all {
		if b, ok := (<-p.told).(*ReadFailed); !ok || b.Err != io.EOF {
			t.Fatalf("got %+v after the client closed, want ReadFailed with io.EOF", b)
		}
	}
}

// TestPoller_DoesNotMissDataWhileParkingAReader: a request that arrives while the reader is being parked in the poller is not missed.
func TestPoller_DoesNotMissDataWhileParkingAReader(t *testing.T) {
	_, stream := requests(rand.New(rand.NewSource(1)), 1)
	for range 100 {
		p := unstartedConn(t)
		p.r.send = func(m any) {
			if _, ok := m.(*ConnectFrame); ok {
				p.send(t, stream)
			}
			p.told <- m
		}
		go p.r.run()
		p.send(t, hello())
		for _, want := range []string{"*session.ConnectFrame", "*session.Frames"} {
			select {
			case m := <-p.told:
				if got := fmt.Sprintf("%T", m); got != want {
					t.Fatalf("%s, want %s", got, want)
				}
			case <-time.After(20 * time.Second):
				t.Fatalf("no %s", want)
			}
		}
	}
}

// TestPoller_HandlesReusedDescriptors: when a connection ends, the poller forgets its reader, but not that of the next
// connection with the same descriptor.
func TestPoller_HandlesReusedDescriptors(t *testing.T) {
	p := idleConn(t)
	p.r.end()
	if polled(p.r) || p.r.leaveToPoller() {
		t.Error("the reader is still registered with the poller after it has ended")
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	var late, next *testConn
	for tries := 0; late == nil || late.r.fd != next.r.fd; tries++ {
		if tries == 20 {
			t.Fatal("no descriptor was reused")
		}
		late, next = dialed(t, listener), dialed(t, listener)
		late.greet(t, listener)
		if err := late.server.Close(); err != nil { // as the gateway does, for an actor that failed
			t.Fatal(err)
		}
		next.greet(t, listener)
	}
	late.r.end()
	if !polled(next.r) {
		t.Error("ending a reader removed another reader with the same descriptor from the poller")
	}
	_, stream := requests(rand.New(rand.NewSource(1)), 1)
	next.send(t, stream)
	if _, ok := (<-next.told).(*Frames); !ok {
		t.Error("the request of the next connection is not read")
	}
}
