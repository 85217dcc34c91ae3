//go:build integration && !race

// These tests do not run with the race detector, because it adds allocations of its own.

package actors

import (
	"fmt"
	"io"
	"math"
	"runtime"
	"testing"
	"time"

	"troupe/actors/inject"
	"troupe/actors/telemetry/requesttrace"
	"troupe/persistence"
	"troupe/wire"
)

// cost is the number of actor messages and allocations per request of a single client. Ticks and the garbage collector
// add a little to both.
type cost struct{ messages, allocations float64 }

// measure repeats one request, and returns its mean cost.
func (r *rawClient) measure(w *inject.TestControl, request []byte, answer int) cost {
	r.Helper()
	const times = 200
	if err := r.SetDeadline(time.Now().Add(5 * testTimeout)); err != nil {
		r.Fatal(err)
	}
	b := make([]byte, answer)
	ask := func() {
		if _, err := r.TCPConn.Write(request); err != nil {
			r.Fatal(err)
		}
		if _, err := io.ReadFull(r.in, b); err != nil {
			r.Fatal(err)
		}
	}
	for range times / 10 {
		ask()
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	sent := w.MessagesSent()
	for range times {
		ask()
	}
	sent = w.MessagesSent() - sent
	runtime.ReadMemStats(&after)
	return cost{float64(sent) / times, float64(after.Mallocs-before.Mallocs) / times}
}

// TestCost_MessagesAndAllocationsPerRequestAreBounded limits the messages and allocations per request. The limits on
// allocations leave a quarter for other versions of Go and of the libraries.
func TestCost_MessagesAndAllocationsPerRequestAreBounded(t *testing.T) {
	world := new(inject.TestControl)
	cfg := testConfig(t)
	cfg.TickTime = time.Minute // a long tick, so that few tick messages are counted even on a slow machine
	s := launch(t, cfg, Options{Log: watchedLog(t), World: world})
	r := dialRaw(t, s)
	r.handshake()
	r.ask(1, rawCreate("/a", []byte("value")), wire.OK)
	const header = 4 + wire.ReplyHeaderSize
	for _, c := range []struct {
		name   string
		q      wire.Request
		answer int
		most   cost
	}{
		{"read", &wire.GetData{Path: "/a"}, header + 4 + len("value") + wire.StatSize, cost{3.1, 16.5}},
		{"write", &wire.SetData{Path: "/a", Data: []byte("value"), Version: -1}, header + wire.StatSize, cost{9.2, 35.5}},
	} {
		// Both are counted for the whole process, so background work can only add to them. The lowest count of many short
		// measurements is therefore the most accurate.
		got := r.measure(world, requestBytes(2, c.q), c.answer)
		for try := 1; try < 100 && (got.allocations > c.most.allocations || got.messages > c.most.messages); try++ {
			next := r.measure(world, requestBytes(2, c.q), c.answer)
			got = cost{min(got.messages, next.messages), min(got.allocations, next.allocations)}
		}
		t.Logf("%s: %+v", c.name, got)
		if got.messages > c.most.messages || got.allocations > c.most.allocations {
			t.Errorf("a %s takes %s, want at most %s", c.name, got, c.most)
		}
	}
}

func (c cost) String() string {
	return fmt.Sprintf("%.2f messages, %.2f allocations", c.messages, c.allocations)
}

// TestCost_OnlyShownLinesAllocate: neither a failure, nor a line that a trace filters out or drops, takes an allocation.
func TestCost_OnlyShownLinesAllocate(t *testing.T) {
	cfg := testConfig(t)
	cfg.TickTime = time.Minute
	s, m := startWith(t, cfg, persistence.Options{})
	r := openSession(t, s)
	lowest := func(q wire.Request, enough float64) float64 {
		got := math.Inf(1)
		for try := 0; try < 20 && got > enough; try++ {
			got = min(got, r.measure(new(inject.TestControl), requestBytes(2, q), 4+wire.ReplyHeaderSize).allocations)
		}
		return got
	}
	const decoding, noise = 2, 0.5 // a ping has no request to allocate, and no path
	missing, most := &wire.GetData{Path: "/missing"}, lowest(&wire.Ping{}, 0)+decoding+noise
	if got := lowest(missing, most); got > most {
		t.Errorf("a failed read takes %.2f allocations, want at most %.2f", got, most)
	}
	for _, f := range []requesttrace.Filter{{}, {Subtree: "/other"}, {Client: "10.0.0.0/8"}, {SlowerThan: time.Hour}} {
		startTrace(t, m, f)
	}
	for unfiltered := m.Traces.Running().Traces[0]; !unfiltered.IsFull(); {
		unfiltered.Add(requesttrace.Line{})
	}
	if got := lowest(missing, most); got > most {
		t.Errorf("with traces that do not show it, a failed read takes %.2f allocations, want at most %.2f", got, most)
	}
}
