package admission

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/telemetry/disconnects"
	"troupe/cluster/fair"
	"troupe/wire"
)

func open(c *Controller, address string) *Conn {
	return c.OpenConn(netip.AddrPort{}, []wire.ID{{Scheme: "ip", ID: address}})
}

func reads(n int) Batch { return Batch{Requests: n, Operations: n, AnsweredLocally: true} }

// compete runs closed-loop connections against one simulated CPU, and returns how many operations each client address
// completed. Call it inside synctest.Test, for the fake clock.
func compete(c *Controller, b Batch, connections map[string]int, d time.Duration, meanwhile func()) map[string]int {
	var mu sync.Mutex
	var wg sync.WaitGroup
	done, cpu, end := map[string]int{}, make(chan struct{}, 1), time.Now().Add(d)
	for address, n := range connections {
		for range n {
			conn := open(c, address)
			time.AfterFunc(d, conn.StopAdmitting)
			wg.Go(func() {
				defer conn.Close()
				for a, ok := conn.Admit(b, time.Now()); ok; a, ok = conn.Admit(b, time.Now()) {
					cpu <- struct{}{}
					time.Sleep(time.Duration(b.Operations) * 10 * time.Microsecond)
					<-cpu
					conn.Release(a.Grant)
					if mu.Lock(); time.Now().Before(end) {
						done[address] += b.Operations
					}
					mu.Unlock()
				}
			})
		}
	}
	meanwhile()
	wg.Wait()
	time.Sleep(2 * stallTimeout) // let the stall timer expire
	return done
}

// TestController_CompetitorDoesNotHalveAClientsWritesInFlight: the leader divides the ensemble's throughput, and needs
// enough queued writes from each client to do so.
func TestController_CompetitorDoesNotHalveAClientsWritesInFlight(t *testing.T) {
	const limit = 100
	control := New(Options{MaxOutstanding: limit})
	for _, address := range []string{"10.0.0.1", "10.0.0.2"} {
		conn, got := open(control, address), 0
		for ; got < 10*limit; got++ {
			if _, ok := conn.TryAcquire(LaneWrites, 1); !ok {
				break
			}
		}
		if got != limit {
			t.Errorf("%s has %d writes in flight, want %d", address, got, limit)
		}
	}
}

func TestController_FairShareIgnoresConnectionCount(t *testing.T) {
	for _, c := range []struct {
		name   string
		local  bool
		policy fair.Policy
		want   float64
	}{
		{"reads", true, fair.Policy{}, 0.5},
		{"writes", false, fair.Policy{}, 0.5},
		{"weighted reads", true, fair.Policy{Weights: fair.Rules{"10.0.0.2": 3}}, 0.25},
		{"weighted writes", false, fair.Policy{Weights: fair.Rules{"10.0.0.2": 3}}, 0.25},
		{"disabled", true, fair.Policy{Disabled: true}, 10.0 / 210},
	} {
		synctest.Test(t, func(t *testing.T) {
			control := New(Options{MaxOutstanding: 400, Policy: c.policy})
			done := compete(control, Batch{Requests: 50, Operations: 50, AnsweredLocally: c.local}, map[string]int{"10.0.0.1": 10, "10.0.0.2": 200}, 2*time.Second, func() {})
			if got := float64(done["10.0.0.1"]) / float64(done["10.0.0.1"]+done["10.0.0.2"]); got < c.want-0.05 || got > c.want+0.05 {
				t.Errorf("%s: share of 10 connections beside 200 = %.2f, want %.2f", c.name, got, c.want)
			}
			if held := control.LaneUsage(LaneCPU) + control.LaneUsage(LaneWrites); held != 0 {
				t.Errorf("%s: %d units are held after all connections have closed", c.name, held)
			}
		})
	}
}

func TestController_RateLimitHoldsAcrossConnectionsAndIsReloaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{MaxOutstanding: 1000, Policy: fair.Policy{Limits: fair.Rules{"10.0.0.1": 100}}})
		done := compete(c, reads(1), map[string]int{"10.0.0.1": 20}, 20*time.Second, func() {
			time.Sleep(10 * time.Second)
			c.SetPolicy(fair.Policy{Limits: fair.Rules{"10.0.0.1": 300}})
		})
		if got := done["10.0.0.1"]; got < 3950 || got > 4050 {
			t.Errorf("operations in 10 s at 100/s and 10 s at 300/s = %d, want 4000", got)
		}
	})
}

func TestController_RepliesCountAgainstTheRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := open(New(Options{MaxOutstanding: 1000, Policy: fair.Policy{Limits: fair.Rules{fair.DefaultRuleKey: 100}}}), "10.0.0.1")
		conn.ChargeBytesAndRelease(300 * fair.UnitBytes)
		if a, _ := conn.Admit(Batch{Requests: 1, Operations: 1, IsControlRequest: true}, time.Now()); a.ThrottledFor != 0 {
			t.Errorf("a ping waited %v, want 0", a.ThrottledFor)
		}
		if a, _ := conn.Admit(reads(1), time.Now()); a.ThrottledFor.Round(time.Second) != 3*time.Second {
			t.Errorf("a read after 300 units of replies waited %v, want 3 s", a.ThrottledFor)
		}
	})
}

func TestController_StuckReadsDoNotBlockOtherClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{MaxOutstanding: 1 << 20})
		stuck, other := open(c, "10.0.0.1"), open(c, "10.0.0.2")
		stuck.Admit(reads(c.contendedCPUCapacity), time.Now())
		for i := range 100 {
			want := map[int]time.Duration{0: stallTimeout}[i]
			a, ok := other.Admit(reads(MaxBatchCost), time.Now())
			if !ok || a.QueuedFor != want {
				t.Fatalf("batch %d of another client waited %v (admitted: %v), want %v", i, a.QueuedFor, ok, want)
			}
			other.Release(a.Grant)
		}
		if stuck.Close(); c.stale != 0 || c.LaneUsage(LaneCPU) != 0 {
			t.Errorf("%d stale units of %d are left, want none", c.stale, c.LaneUsage(LaneCPU))
		}
		time.Sleep(2 * stallTimeout) // let the stall timer expire
	})
}

func TestController_ChargesUserInsteadOfAddressAfterAuthentication(t *testing.T) {
	c := New(Options{MaxOutstanding: 10})
	conn := open(c, "10.0.0.1")
	conn.ReportUsage(ResourceAmount{3, 300}, ResourceAmount{}, ResourceAmount{})
	a, _ := conn.Admit(Batch{Requests: 1, Operations: 5}, time.Now())
	conn.SetIdentities([]wire.ID{{Scheme: "ip", ID: "10.0.0.1"}, {Scheme: "sasl", ID: "alice"}})
	for _, u := range c.Clients() {
		if want := map[string]int64{"sasl:alice": 3}[u.Client]; u.Watches != want || u.Connections != want/3 {
			t.Errorf("%s has %d watches on %d connections, want %d on %d", u.Client, u.Watches, u.Connections, want, want/3)
		}
	}
	conn.Release(a.Grant)
	conn.Close()
	if c.tick(time.Hour); c.LaneUsage(LaneWrites) != 0 || len(c.clients) != 0 || c.guard.total != 0 {
		t.Errorf("%d units, %d clients and %d bytes are left, want none", c.LaneUsage(LaneWrites), len(c.clients), c.guard.total)
	}
}

// pressured returns a Controller with a 100 MB memory limit, of which the given percentage is in use before any client.
func pressured(percent int64, log *bytes.Buffer) *Controller {
	return New(Options{MaxOutstanding: 10, MemoryFullPercent: 90, Log: zerolog.New(log), SampleMemory: func() Memory { return Memory{UsedBytes: percent * 1e6, LimitBytes: 100e6} }})
}

func TestMemoryPressure_LargestConsumerIsRefusedThenEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		c, evicted := pressured(30, &log), map[string]error{}
		conns := map[string]*Conn{"leaker": open(c, "10.0.0.1"), "same address": open(c, "10.0.0.1"), "other": open(c, "10.0.0.2")}
		for name, conn := range conns {
			conn.SetHooks(Hooks{Evict: func(why error) { evicted[name] = why }})
		}
		hold := func(name string, megabytes int64) {
			time.Sleep(checkInterval)
			conns[name].ReportUsage(ResourceAmount{megabytes * 1000, megabytes * 1e6}, ResourceAmount{}, ResourceAmount{})
		}
		hold("same address", 1)
		hold("other", 10)
		if hold("leaker", 35); conns["leaker"].IsRefusedForMemory(Watches) {
			t.Error("refused at 76 %, want no refusal below 80 %")
		}
		hold("leaker", 40)
		for name, conn := range conns {
			if got := conn.IsRefusedForMemory(Watches); got != (name == "leaker") || conn.IsRefusedForMemory(Ephemerals) || conn.CheckNewSession() != nil {
				t.Errorf("%s: watches refused = %v, want only the leaker's watches refused", name, got)
			}
		}
		if text := log.String(); !strings.Contains(text, `"holder":"10.0.0.1","resource":"watches"`) {
			t.Errorf("log = %s, want the client and the resource named", text)
		}
		hold("other", 16)
		var why *disconnects.Error
		if !errors.As(evicted["leaker"], &why) || why.Reason != ReasonEvicted || len(evicted) != 1 {
			t.Errorf("evicted at 87 %% = %v, want the leaker only", evicted)
		}
		if c.tick(time.Minute); c.guard.refusedClient != nil || len(evicted) != 1 {
			t.Errorf("after the eviction %v is refused and %v are evicted, want no more of either", c.guard.refusedClient, evicted)
		}
	})
}

func TestMemoryPressure_SparesClientsWithStableUsage(t *testing.T) {
	needed := int64(50e6)
	c := New(Options{MemoryFullPercent: 90, Log: zerolog.Nop(), SampleMemory: func() Memory { return Memory{UsedBytes: needed, LimitBytes: 100e6} }})
	conn := open(c, "10.0.0.1")
	conn.SetHooks(Hooks{Evict: func(why error) { t.Errorf("the connection was evicted (%v), want it kept", why) }})
	conn.ReportUsage(ResourceAmount{6000, 6e6}, ResourceAmount{}, ResourceAmount{})
	c.tick(time.Minute)
	needed = 95e6
	if c.tick(2 * time.Minute); conn.IsRefusedForMemory(Watches) {
		t.Error("a client with stable usage of 6 % of the memory is refused, want it allowed")
	}
	conn.ReportUsage(ResourceAmount{8500, 85e5}, ResourceAmount{}, ResourceAmount{})
	if c.tick(3 * time.Minute); !conn.IsRefusedForMemory(Watches) {
		t.Error("a client whose usage grew by 2.5 % under memory pressure is allowed, want it refused")
	}
}

func TestMemory_LeakedSessionsCountUntilTheyTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pressured(78, new(bytes.Buffer))
		for i := range 10_000 {
			conn := open(c, "10.0.0.1")
			conn.SetSession(wire.SessionID(i+1), 30*time.Second, true)
			conn.Close()
		}
		leaker, other := open(c, "10.0.0.1"), open(c, "10.0.0.2")
		if c.tick(time.Second); leaker.CheckNewSession() == nil || other.CheckNewSession() != nil {
			t.Errorf("refusals = %v and %v, want only the leaker refused", leaker.CheckNewSession(), other.CheckNewSession())
		}
		if c.tick(32 * time.Second); leaker.CheckNewSession() != nil {
			t.Error("the leaking client is still refused after its sessions have timed out")
		}
	})
}

func TestPathTable_AggregatesColdPathsAndKeepsHotOnes(t *testing.T) {
	table, rnd := PathUsageTable{}, rand.New(rand.NewPCG(1, 1))
	for i := range 20_000 {
		table.Add(PathUsage{Path: []string{"/app/hot", fmt.Sprint("/jobs/queue/", rnd.Int())}[i%2], Requests: 1})
		if len(table) > maxPaths {
			table.CollapseToMaxRows(maxPaths / 4)
		}
	}
	table.CollapseToMaxRows(10)
	rows, sum := table.Rows(), 0.0
	for _, u := range rows {
		sum += u.Requests
	}
	if len(rows) > 10 || sum != 20_000 || rows[0] != (PathUsage{Path: "/app/hot", Requests: 10_000}) || rows[1].Path != "/jobs/queue" || !rows[1].Subtree {
		t.Errorf("rows = %+v, want /app/hot, then the subtree /jobs/queue, and 20000 requests in all", rows)
	}
}

// TestController_AdmitsBacklogDespitePausesForNetworkPolls checks that queued requests are admitted although the CPU
// lane pauses for network polls. Those do real I/O, so the test cannot use synctest.
func TestController_AdmitsBacklogDespitePausesForNetworkPolls(t *testing.T) {
	c := New(Options{MaxOutstanding: 1000})
	c.Start()
	defer c.Stop()
	var all sync.WaitGroup
	for i := range 40 {
		conn := open(c, fmt.Sprint("10.0.0.", i%2))
		all.Go(func() {
			defer conn.Close()
			for range 100 {
				a, ok := conn.Admit(reads(MaxBatchCost), time.Now())
				if !ok {
					t.Error("a batch is refused, want it admitted")
				}
				conn.Release(a.Grant)
			}
		})
	}
	all.Wait()
}

func TestController_ReplicatedWritesActivateFairScheduling(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{MaxOutstanding: 1000})
		open(c, "10.0.0.1").Admit(reads(1), time.Now())
		for _, writer := range []string{"10.0.0.1", "10.0.0.2"} {
			c.ObserveReplicatedWrite([]wire.ID{{Scheme: "ip", ID: writer}})
			if got, want := c.IsContended(), writer != "10.0.0.1"; got != want {
				t.Errorf("contended after a write of %s = %v, want %v", writer, got, want)
			}
		}
	})
}
