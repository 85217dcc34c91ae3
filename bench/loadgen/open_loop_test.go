//go:build integration

package loadgen

import (
	"cmp"
	"context"
	"math"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"

	"troupe/bench/internal/load/ceiling"
	"troupe/wire"
	"troupe/wire/client"
)

// gated is a listener whose connections a test can block, to simulate a stalled server.
type gated struct {
	net.Listener
	gate sync.RWMutex
}

type gatedConn struct {
	net.Conn
	gate *sync.RWMutex
}

func (g *gated) Accept() (net.Conn, error) {
	conn, err := g.Listener.Accept()
	return &gatedConn{conn, &g.gate}, err
}

func (c *gatedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.gate.RLock()
	defer c.gate.RUnlock()
	return n, err
}

func serveGated(t *testing.T) *gated {
	t.Helper()
	s, err := ceiling.Open(t.TempDir(), 1<<20, 10)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g, served := &gated{Listener: l}, make(chan struct{})
	go func() {
		defer close(served)
		_ = s.Serve(g) // returns when the listener is closed
	}()
	t.Cleanup(func() { l.Close(); <-served })
	return g
}

// due is how many requests are due and not sent.
func (s *session) due() int {
	s.openLoop.mu.Lock()
	defer s.openLoop.mu.Unlock()
	return s.openLoop.overdue
}

// TestOpenLoop_LatencyCountsFromScheduledSendTime: requests that become due while the server stalls are all sent
// later, and their latencies include the wait.
func TestOpenLoop_LatencyCountsFromScheduledSendTime(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	g := serveGated(t)
	sent := 0
	c, err := Measurement{}.openSessions(ctx, client.Options{SessionTimeout: SessionTimeout}, []string{g.Addr().String()}, []RequestSource{func() wire.Request {
		sent++
		return &wire.GetData{Path: "/a"}
	}})
	if err != nil {
		t.Fatal(err)
	}
	const rate, stalled = 1000, 100
	c.phase.Store(phaseMeasuring)
	g.gate.Lock()
	c.beginPaced(rate, 2)
	for tick := time.NewTicker(time.Millisecond); c.sessions[0].due() < stalled; <-tick.C {
		if ctx.Err() != nil {
			t.Fatal("timed out waiting for requests to become due")
		}
	}
	c.stop() // stop the pacer first, so that every request was scheduled while the server was stalled
	g.gate.Unlock()
	if err := c.wait(ctx); err != nil {
		t.Fatal(err)
	}
	l := c.sessions[0].latency
	if n := int(l.TotalCount()); n < stalled || n != sent {
		t.Errorf("recorded %d latencies, want one for each of the %d requests", n, sent)
	}
	if p50 := l.PercentileMicros(50); p50 < 40000 {
		t.Errorf("median latency = %v us, want at least 40 ms: half of the requests waited for 50 ms or more", p50)
	}
	if err := c.closeSessions(ctx); err != nil {
		t.Error(err)
	}
}

// TestOpenLoop_BurstsAreSplitEvenlyAcrossSessions: all sessions send equally many requests at each interval,
// and latencies count from its beginning.
func TestOpenLoop_BurstsAreSplitEvenlyAcrossSessions(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	g := serveGated(t)
	get := func() wire.Request { return &wire.GetData{Path: "/a"} }
	c, err := Measurement{}.openSessions(ctx, client.Options{SessionTimeout: SessionTimeout}, []string{g.Addr().String()}, []RequestSource{get, get})
	if err != nil {
		t.Fatal(err)
	}
	const interval, requests, stalled = 10 * time.Millisecond, 3, 10
	c.phase.Store(phaseMeasuring)
	g.gate.Lock()
	c.beginBursts(interval, requests)
	for tick := time.NewTicker(time.Millisecond); c.sessions[1].due() < stalled*requests; <-tick.C {
		if ctx.Err() != nil {
			t.Fatal("timed out waiting for requests to become due")
		}
	}
	c.stop() // stop the pacer first, so that every request was scheduled while the server was stalled
	g.gate.Unlock()
	if err := c.wait(ctx); err != nil {
		t.Fatal(err)
	}
	for i, s := range c.sessions {
		if n := s.latency.TotalCount(); n%requests != 0 || n < stalled*requests || n != c.sessions[0].latency.TotalCount() {
			t.Errorf("session %d sent %d requests, want whole bursts, and as many as the first session's %d", i, n, c.sessions[0].latency.TotalCount())
		}
		if p50, maxLatency := s.latency.PercentileMicros(50), s.latency.PercentileMicros(100); p50 < 40000 || maxLatency < 90000 {
			t.Errorf("session %d: median %v us, maximum %v us; want at least 40 ms and 90 ms after a stall of 100 ms", i, p50, maxLatency)
		}
	}
	if err := c.closeSessions(ctx); err != nil {
		t.Error(err)
	}
}

// TestOpenLoop_PoissonArrivalsAreIndependent looks at the times when the requests were due, which do not depend on the clock.
// For exponential gaps, the standard deviation equals the mean.
func TestOpenLoop_PoissonArrivalsAreIndependent(t *testing.T) {
	const rate, samples = 100_000, 10_000
	c := &workers{ended: make(chan sessionEnd, 2)}
	c.sessions = []*session{{workers: c}, {workers: c}}
	c.beginPoisson(rate, 0, rand.New(rand.NewPCG(1, 2))) // without slots, every request stays due
	for tick := time.NewTicker(time.Millisecond); min(c.sessions[0].due(), c.sessions[1].due()) <= samples; <-tick.C {
	}
	c.stop()
	for i, s := range c.sessions {
		var sum, squares float64
		for k := range samples {
			gap := s.openLoop.arrivals[k+1].Sub(s.openLoop.arrivals[k]).Seconds() * rate / 2
			sum += gap
			squares += gap * gap
		}
		mean := sum / samples
		if deviation := math.Sqrt(squares/samples - mean*mean); math.Abs(mean-1) > 0.05 || math.Abs(deviation-1) > 0.05 {
			t.Errorf("session %d: gaps have a mean of %.2f and a deviation of %.2f times the expected gap, want 1 and 1", i, mean, deviation)
		}
	}
}

// TestOpenLoop_SessionEndsWhenItsRequestsRunOut: a session ends when its script does, or with an error if its
// connection is lost.
func TestOpenLoop_SessionEndsWhenItsRequestsRunOut(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	g := serveGated(t)
	two := SourceOf([]wire.Request{&wire.GetData{Path: "/a"}, &wire.GetData{Path: "/b"}})
	addrs := []string{g.Addr().String()}
	if err := func() error {
		c, err := Measurement{}.openSessions(ctx, client.Options{SessionTimeout: SessionTimeout}, addrs, []RequestSource{two})
		if err != nil {
			return err
		}
		c.beginPaced(1000, 5)
		return cmp.Or(c.wait(ctx), c.closeSessions(ctx))
	}(); err != nil {
		t.Fatal(err)
	}
	c, err := Measurement{}.openSessions(ctx, client.Options{SessionTimeout: SessionTimeout}, addrs,
		[]RequestSource{func() wire.Request { return &wire.GetACL{Path: "/not-known-to-the-ceiling"} }})
	if err != nil {
		t.Fatal(err)
	}
	c.beginPaced(1000, 5)
	if err := c.wait(ctx); err == nil {
		t.Error("wait() = nil after a lost connection, want an error")
	}
	_ = c.closeSessions(ctx) // closing fails, because the test has broken the connection
}
