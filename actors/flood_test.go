//go:build integration

package actors

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/client"
)

// wellBehavedClient is a well-behaved client that runs beside an abusive one.
type wellBehavedClient struct {
	done sync.WaitGroup
	stop chan struct{}
	ops  int
	err  error
}

func startNeighbour(t *testing.T, s *Server, path string) *wellBehavedClient {
	n := &wellBehavedClient{stop: make(chan struct{})}
	c := dial(t, s, client.Options{})
	ctx := wait.Context(t)
	if _, err := c.Create(ctx, path, nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	n.done.Go(func() {
		for last := false; !last; {
			select {
			case <-n.stop:
				last = true
			default:
			}
			_, n.err = c.Set(ctx, path, []byte("x"), int32(n.ops))
			if n.err != nil {
				return
			}
			n.ops++
		}
	})
	return n
}

// check stops the client, and fails unless all its writes and one more have succeeded.
func (n *wellBehavedClient) check(t *testing.T) {
	t.Helper()
	close(n.stop)
	n.done.Wait()
	if n.err != nil || n.ops == 0 {
		t.Errorf("the well-behaved client did %d writes and got error %v, want some writes and no error", n.ops, n.err)
	}
}

// watchHeap samples the heap until stopped, and returns its highest use.
func watchHeap(t *testing.T) (stop func() (peak uint64)) {
	was := debug.SetGCPercent(20) // collect often, so that the measured heap contains little garbage
	t.Cleanup(func() { debug.SetGCPercent(was) })
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	before := m.HeapAlloc // baseline: the heap that earlier tests have left
	done, result := make(chan struct{}), make(chan uint64)
	go func() {
		var peak uint64
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for {
			runtime.ReadMemStats(&m)
			peak = max(peak, m.HeapAlloc-min(before, m.HeapAlloc))
			select {
			case <-done:
				result <- peak
				return
			case <-tick.C:
			}
		}
	}()
	return func() uint64 { close(done); return <-result }
}

// createLarge creates a znode of about one megabyte.
func createLarge(t *testing.T, s *Server, path string) {
	t.Helper()
	r := dialRaw(t, s)
	r.handshake()
	r.ask(1, rawCreate(path, make([]byte, 1_000_000)), wire.OK)
	r.ask(2, &wire.CloseSession{}, wire.OK)
}

// TestFlood_NonReadingClientHasBoundedMemory requests far more than it reads, which must not affect other clients.
// Package session tests that such a client is eventually disconnected.
func TestFlood_NonReadingClientHasBoundedMemory(t *testing.T) {
	s, registry := startWith(t, testConfig(t), persistence.Options{})
	createLarge(t, s, "/large")
	beside := startNeighbour(t, s, "/beside")
	heap := watchHeap(t)
	r := dialRaw(t, s)
	r.handshake()
	for i := range 400 {
		r.send(requestBytes(wire.Xid(i), &wire.GetData{Path: "/large"}))
	}
	wait.Until(t, "the server has read some requests", func() bool { return received(registry, r) >= 5 })
	wait.Until(t, "the requests that were read are answered", func() bool { return registry.Outstanding() <= 1 })
	if peak := heap(); peak > 200<<20 {
		t.Errorf("the heap grew to %d MB, want at most 200", peak>>20)
	}
	beside.check(t)
	stillServes(t, s)
}

// received returns the server's count of a connection's requests, or a large number once the connection is closed.
func received(registry *metrics.Registry, r *rawClient) int64 {
	for _, c := range registry.Connections() {
		if c.Remote.String() == r.LocalAddr().String() {
			return c.Received.Load()
		}
	}
	return 1 << 62
}

// TestFlood_PipelinedLargeReadsAreNotMaterializedAtOnce sends 120 reads of a megabyte in one small packet.
func TestFlood_PipelinedLargeReadsAreNotMaterializedAtOnce(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	createLarge(t, s, "/large")
	const reads = 120
	var packet []byte
	for i := range reads {
		packet = append(packet, requestBytes(wire.Xid(i), &wire.GetData{Path: "/large"})...)
	}
	heap := watchHeap(t)
	r := dialRaw(t, s)
	r.handshake()
	r.send(packet)
	for i := range reads {
		if h, n := r.skip(); h.Xid != wire.Xid(i) || h.Err != wire.OK || n != 4+1_000_000+wire.StatSize {
			t.Fatalf("reply %d = %+v with %d bytes, want OK, in order, with all data", i, h, n)
		}
	}
	if peak := heap(); peak > 300<<20 { // building all replies at once would take half a gigabyte
		t.Errorf("the heap grew to %d MB for %d MB of replies, want at most 300 MB", peak>>20, reads)
	}
}

// TestFlood_ServerStopsReadingFromNonReadingClient also checks that all requests are answered in order once the client
// reads.
func TestFlood_ServerStopsReadingFromNonReadingClient(t *testing.T) {
	s, registry := startWith(t, testConfig(t), persistence.Options{})
	r := dialRaw(t, s)
	for _, err := range []error{r.SetReadBuffer(64 << 10), r.SetWriteBuffer(16 << 10)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	r.handshake()
	r.ask(1, rawCreate("/kb10", make([]byte, 10_000)), wire.OK)
	beside := startNeighbour(t, s, "/beside")
	sent := 0
	for ; sent < 400_000; sent++ {
		if err := r.SetWriteDeadline(time.Now().Add(700 * time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		n, err := r.TCPConn.Write(requestBytes(wire.Xid(sent), &wire.GetData{Path: "/kb10"}))
		if errors.Is(err, os.ErrDeadlineExceeded) && n == 0 && received(registry, r) >= int64(sent) {
			sent-- // retry: the write timed out because this process was stalled, not because of backpressure
			continue
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			break // backpressure has blocked the write, possibly in the middle of a request
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	taken := received(registry, r)
	if taken >= int64(sent) || taken > 5000 {
		t.Errorf("the server read %d of %d requests, want backpressure to stop it at 5000 or fewer", taken, sent)
	}
	for _, c := range registry.Connections() {
		if n := c.Outstanding.Load(); n > 1000 {
			t.Errorf("outstanding requests = %d, want at most 1000", n)
		}
	}
	beside.check(t)
	for i := range sent {
		if h, d := r.reply(); h.Xid != wire.Xid(i) || h.Err != wire.OK || len(d.Buffer()) != 10_000 {
			t.Fatalf("reply %d of %d = %+v, want OK, in order, with all data", i, sent, h)
		}
	}
}

// TestFlood_RequestsAfterAMalformedOneDoNotBlockOthers checks that the requests after a malformed one are discarded, even while
// their client does not read.
func TestFlood_RequestsAfterAMalformedOneDoNotBlockOthers(t *testing.T) {
	s, registry := startWith(t, testConfig(t), persistence.Options{})
	createLarge(t, s, "/large")
	var packet []byte
	for i := range 20 {
		packet = append(packet, requestBytes(wire.Xid(i), &wire.GetData{Path: "/large"})...)
	}
	packet = append(packet, requestBytes(wire.XidAuth, &wire.Auth{Scheme: "unheard-of"})...)
	for i := range 107 {
		packet = append(packet, requestBytes(wire.Xid(i), &wire.Exists{Path: "/large"})...)
	}
	for range 10 {
		r := dialRaw(t, s)
		r.handshake()
		r.send(packet)
	}
	wait.Until(t, "all malformed requests have failed", func() bool { return registry.AuthFailed.Load() == 10 })
	if _, err := dial(t, s, client.Options{}).Set(wait.Context(t), "/large", nil, -1); err != nil {
		t.Error(err)
	}
}

// TestFlood_NonReadingClientDoesNotBlockOtherLargeWrites also covers a large write that is only partly received when
// its session is closed.
func TestFlood_NonReadingClientDoesNotBlockOtherLargeWrites(t *testing.T) {
	for _, c := range []struct {
		name  string
		reads int
		close bool
	}{{"whole", 20, false}, {"begun", 4, true}} {
		t.Run(c.name, func(t *testing.T) {
			cfg := testConfig(t)
			s, registry := startWith(t, cfg, persistence.Options{})
			createLarge(t, s, "/large")
			r := dialRaw(t, s)
			if err := r.SetReadBuffer(4096); err != nil {
				t.Fatal(err)
			}
			r.handshake()
			var packet []byte
			for i := range c.reads {
				packet = append(packet, requestBytes(wire.Xid(i), &wire.GetData{Path: "/large"})...)
			}
			rest := cfg.JuteMaxBuffer + 4 - len(requestBytes(20, &wire.SetData{Path: "/large"}))
			write := requestBytes(20, &wire.SetData{Path: "/large", Data: make([]byte, rest)})
			if c.close {
				packet = append(append(packet, requestBytes(20, &wire.CloseSession{})...), write[:100]...)
			}
			r.send(packet)
			wait.Until(t, "the server has received the client's reads", func() bool { return received(registry, r) >= int64(c.reads) })
			if !c.close {
				go r.TCPConn.Write(write) // in a goroutine, because the server may not read the request
			}
			other := dial(t, s, client.Options{})
			for range 100 {
				if _, err := other.Set(wait.Context(t), "/large", make([]byte, 100<<10), -1); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// TestFlood_SmallOutstandingLimitStarvesNoClient runs many clients against a small globalOutstandingLimit.
func TestFlood_SmallOutstandingLimitStarvesNoClient(t *testing.T) {
	cfg := testConfig(t)
	cfg.GlobalOutstandingLimit = 3
	s, registry := startWith(t, cfg, persistence.Options{})
	const clients, each = 20, 100
	var most atomic.Int64
	var wg sync.WaitGroup
	errs := make(chan error, clients)
	for i := range clients {
		c := dial(t, s, client.Options{})
		ctx := wait.Context(t)
		wg.Go(func() {
			path := fmt.Sprintf("/c%d", i)
			if _, err := c.Create(ctx, path, nil, wire.OpenACL, wire.ModePersistent); err != nil {
				errs <- err
				return
			}
			var replies sync.WaitGroup
			for n := range each {
				replies.Add(1)
				err := c.Go(&wire.SetData{Path: path, Version: int32(n)}, func(r client.Reply) {
					defer replies.Done()
					if err := r.Err(); err != nil {
						errs <- err
					}
				})
				if err != nil {
					errs <- err
					return
				}
				if now := registry.Outstanding(); now > most.Load() {
					most.Store(now)
				}
			}
			replies.Wait()
		})
	}
	wg.Wait()
	if len(errs) > 0 {
		t.Fatalf("a client failed: %v", <-errs)
	}
	// The limit is soft: a client that gets one credit may exceed it by a batch of up to 128 requests.
	if most.Load() > 3*128 {
		t.Errorf("peak of outstanding requests = %d, want at most 384", most.Load())
	}
	for i := range clients {
		r := dialRaw(t, s)
		r.handshake()
		r.send(requestBytes(1, &wire.Exists{Path: fmt.Sprintf("/c%d", i)}))
		if _, d := r.reply(); d.Stat().Version != each {
			t.Errorf("client %d: the znode's version is not the number of its writes", i)
		}
	}
}

// TestFlood_HugeMultiReadIsBounded requests gigabytes in one multi-read, of which only a part is answered.
func TestFlood_HugeMultiReadIsBounded(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	createLarge(t, s, "/large")
	ops := make([]wire.Request, 2000)
	for i := range ops {
		ops[i] = &wire.GetData{Path: "/large"}
	}
	ops[1] = &wire.GetData{Path: "/none"}
	c := dial(t, s, client.Options{})
	results, err := c.MultiRead(wait.Context(t), ops...)
	if err != nil || len(results) != len(ops) {
		t.Fatalf("%d results, %v, want %d", len(results), err, len(ops))
	}
	count := make(map[wire.ErrorCode]int)
	for _, r := range results {
		count[r.Err]++
	}
	if count[wire.OK] < 10 || count[wire.OK] > 30 || count[wire.NoNode] != 1 || count[wire.MarshallingError] != len(ops)-1-count[wire.OK] {
		t.Errorf("results by code = %v, want 10 to 30 OK, one NoNode, and otherwise MarshallingError", count)
	}
}

// TestFlood_IdentitiesPerSessionAreBounded checks the limit, which exists because identities are logged with every
// write.
func TestFlood_IdentitiesPerSessionAreBounded(t *testing.T) {
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	r := dialRaw(t, s)
	r.handshake()
	few := strings.Repeat("x", 100)
	for i := range 30 {
		r.ask(wire.Xid(i), &wire.Auth{Scheme: "digest", Auth: fmt.Append(nil, few, i, ":pw")}, wire.OK)
	}
	r.ask(100, &wire.Auth{Scheme: "digest", Auth: append(make([]byte, 900_000), ":pw"...)}, wire.AuthFailed)
	r.wantClosed("too many identities")
	stillServes(t, s)
}
