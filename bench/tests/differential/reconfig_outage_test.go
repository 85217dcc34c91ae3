//go:build integration

package differential

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

var pauses = flag.Int("pauses", 0, "so many changes of the servers to measure how long writes stand still")

// TestReconfig_ReportsWriteOutageOfTroupeAndApache prints the write outage while a server leaves or joins, for Troupe
// and for Apache ZooKeeper. Each server has a client that writes continuously. The outage is the longest time without a
// reply at any remaining server.
func TestReconfig_ReportsWriteOutageOfTroupeAndApache(t *testing.T) {
	if *pauses == 0 {
		t.Skip("-pauses says how many changes to measure")
	}
	for _, kind := range []servers.Kind{servers.Apache, servers.Troupe} {
		e := startChangeable(t, kind)
		var took []time.Duration
		for i := range *pauses {
			q := &wire.Reconfig{Leaving: "3", ConfigID: -1}
			if i%2 == 1 {
				q = &wire.Reconfig{Joining: e.names.Replace("server.3=$3;%3"), ConfigID: -1}
			}
			took = append(took, e.pause(t, q))
		}
		slices.Sort(took)
		fmt.Printf("%s: %d changes, no write for %v at the median, %v at most\n", kind, len(took), took[len(took)/2], took[len(took)-1])
		e.end()
	}
}

// pause reconfigures the ensemble while clients write, and returns the longest write latency.
func (e *reconfigurable) pause(t *testing.T, q *wire.Reconfig) time.Duration {
	ctx, end := context.WithCancel(e.ctx)
	var longest atomic.Int64
	done := make(chan error, 2)
	for _, addr := range e.addrs[:2] {
		go func() { done <- write(ctx, addr, &longest) }()
	}
	time.Sleep(time.Second) // let the write rate stabilize
	longest.Store(0)
	askFor(t, e.ctx, e.addrs, q, connectTimeout)
	time.Sleep(time.Second) // a removed leader may step down after its reply
	end()
	for range 2 {
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	return time.Duration(longest.Load())
}

// write writes continuously to one server until the context ends, and records the longest latency. It reconnects when
// it loses the connection.
func write(ctx context.Context, addr string, longest *atomic.Int64) error {
	last := time.Now()
	note := func() {
		took := time.Since(last)
		for was := longest.Load(); int64(took) > was && !longest.CompareAndSwap(was, int64(took)); was = longest.Load() {
		}
		last = time.Now()
	}
	for ctx.Err() == nil {
		c, err := client.Dial(ctx, client.Options{Servers: []string{addr}, SessionTimeout: 10 * time.Second})
		for err == nil {
			if _, err = c.Set(ctx, "/", nil, -1); err == nil {
				note()
			}
		}
		if c != nil {
			c.Abandon()
		}
	}
	note()
	return nil
}
