//go:build integration

package loadgen

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
)

// TestMeasure_CountsErrors: in a closed and in an open loop, a failed request or multi counts as an error, not as an
// operation. A lost session counts as one error.
func TestMeasure_CountsErrors(t *testing.T) {
	o := client.Options{SessionTimeout: SessionTimeout}
	failing := []wire.Request{&wire.GetData{Path: "/none"}, &wire.Multi{Ops: []wire.Request{CreateRequest("/a", nil), CreateRequest("/none/a", nil)}}}
	for _, rate := range []float64{0, 1000} {
		server, sent := inmemory.Start(t), 0
		addrs, now := []string{server.Addr()}, func() (time.Time, error) { return time.Now(), nil }
		fail := []RequestSource{func() wire.Request { sent++; return failing[sent%2] }}
		r := Measurement{Outstanding: 2, Rate: rate, Duration: 20 * time.Millisecond, ErrorCount: new(atomic.Int64)}
		for sent < len(failing) {
			if ok, err := r.Measure(t.Context(), o, addrs, fail, now); err != nil || ok.TotalCount() > 0 || r.ErrorCount.Load() != int64(sent) {
				t.Fatalf("rate %v: counted %d errors, want %d (error %v)", rate, r.ErrorCount.Load(), sent, err)
			}
		}
		if _, err := (Measurement{Outstanding: 2, Rate: rate, Duration: time.Minute}).Measure(t.Context(), o, addrs, fail, now); !errors.Is(err, wire.NoNode) {
			t.Errorf("rate %v: a run without an error counter returned %v, want NoNode", rate, err)
		}
	}
}

func TestMeasure_CountsLostSessions(t *testing.T) {
	server := inmemory.Start(t)
	get := func() wire.Request { return &wire.GetData{Path: "/"} }
	r, killed := Measurement{Outstanding: 2, Duration: time.Millisecond, ErrorCount: new(atomic.Int64)}, false
	_, err := r.Measure(t.Context(), client.Options{SessionTimeout: SessionTimeout}, []string{server.Addr()},
		[]RequestSource{get, get, get}, func() (time.Time, error) {
			if !killed {
				killed = true
				server.Kill()
			}
			return time.Now(), nil
		})
	if n := r.ErrorCount.Load(); err != nil || n < 1 || n > 4 { // a session lost during shutdown counts as an error, too
		t.Errorf("counted %d errors for three lost sessions, want 1 to 4 (error %v)", n, err)
	}
}

// TestMeasure_SucceedsWithNoRequestsAndNoWarmup: without a warm-up, a script may end at once, however late the run
// first checks it.
func TestMeasure_SucceedsWithNoRequestsAndNoWarmup(t *testing.T) {
	for range 100 {
		c := &workers{sessions: make([]*session, 1), ended: make(chan sessionEnd, 1)}
		c.ended <- sessionEnd{}
		if err := c.runPhases(t.Context(), Measurement{Duration: time.Minute}, func() (time.Time, error) { return time.Now(), nil }); err != nil {
			t.Fatal(err)
		}
	}
}
