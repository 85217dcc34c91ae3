package admission

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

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
					mu.Lock()
					if time.Now().Before(end) {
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
			done := compete(control, Batch{Requests: 50, Operations: 50, AnsweredLocally: c.local},
				map[string]int{"10.0.0.1": 10, "10.0.0.2": 200}, 2*time.Second, func() {})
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

func TestController_OverdueBatchLeavesTheRateLimitAndTheQueue(t *testing.T) {
	for name, policy := range map[string]fair.Policy{"rate limit": {Limits: fair.Rules{fair.DefaultRuleKey: 1}}, "queue": {}} {
		synctest.Test(t, func(t *testing.T) {
			c := New(Options{MaxOutstanding: 1, Policy: policy})
			blocker, conn, write := open(c, "10.0.0.1"), open(c, "10.0.0.1"), Batch{Requests: 1, Writes: 1, Operations: 1}
			blocker.Admit(write, time.Now())
			blocker.ChargeBytesAndRelease(1 << 30)
			due := time.Now().Add(time.Second)
			conn.SetHooks(Hooks{OnWaiting: func(now time.Time, _ bool) WaitDecision {
				if now.Before(due) {
					return KeepWaiting
				}
				return Overdue
			}})
			if a, ok := conn.Admit(write, time.Now()); !ok || !a.Overdue || a.Grant != (Grant{}) {
				t.Fatalf("%s: Admit = %+v, %v, want overdue without a grant", name, a, ok)
			}
			write.Urgent = true
			if _, ok := conn.Admit(write, time.Now()); !ok || !time.Now().Equal(due) || conn.requests != 1 {
				t.Errorf("%s: admitted = %v, %v late, counted %d times; want it admitted at once, and counted once", name, ok, time.Since(due), conn.requests)
			}
			blocker.Close()
			if held := c.LaneUsage(LaneWrites); held != 0 {
				t.Errorf("%s: the withdrawn batch holds %d units, want none", name, held)
			}
		})
	}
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
		stuck.Close()
		if c.staleGrantCost != 0 || c.LaneUsage(LaneCPU) != 0 {
			t.Errorf("%d stale units of %d are left, want none", c.staleGrantCost, c.LaneUsage(LaneCPU))
		}
		time.Sleep(2 * stallTimeout) // let the stall timer expire
	})
}

func TestController_ChargesUserInsteadOfAddressAfterAuthentication(t *testing.T) {
	c := New(Options{MaxOutstanding: 10})
	conn := open(c, "10.0.0.1")
	conn.ReportUsage(ResourceAmount{3, 300}, ResourceAmount{}, ResourceAmount{}, Restored{})
	a, _ := conn.Admit(Batch{Requests: 1, Operations: 5}, time.Now())
	conn.SetIdentities([]wire.ID{{Scheme: "ip", ID: "10.0.0.1"}, {Scheme: "sasl", ID: "alice"}})
	for _, u := range c.Clients() {
		if want := map[string]int64{"sasl:alice": 3}[u.Client]; u.Watches != want || u.Connections != want/3 {
			t.Errorf("%s has %d watches on %d connections, want %d on %d", u.Client, u.Watches, u.Connections, want, want/3)
		}
	}
	conn.Release(a.Grant)
	conn.Close()
	c.tick(time.Hour)
	if c.LaneUsage(LaneWrites) != 0 || len(c.clients) != 0 || c.guard.total != 0 {
		t.Errorf("%d units, %d clients and %d bytes are left, want none", c.LaneUsage(LaneWrites), len(c.clients), c.guard.total)
	}
}

func TestPathTable_AggregatesColdPathsAndKeepsHotOnes(t *testing.T) {
	table, rnd := PathUsageTable{}, rand.New(rand.NewPCG(1, 1))
	for i := range 20_000 {
		table.Add(PathUsage{Path: []string{"/app/hot", fmt.Sprint("/jobs/queue/", rnd.Int())}[i%2], Requests: 1})
		if len(table) > 4*maxServerPaths {
			table.CollapseToMaxRows(maxServerPaths)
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
