//go:build integration

package servercmd

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/sys/proc"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// Many sessions with many ephemerals expire together while other clients read and write. Those clients get their
// replies and keep their connections. With TROUPE_LONG=1, one session has a million ephemerals: their removal delays
// writes, but not reads.
func TestExpiry_MassExpiryDoesNotStallOtherClients(t *testing.T) {
	servertest.SkipUnlessLong(t)
	const slowest = time.Second // maximum latency of a reply, measured in the server's CPU time
	sessions, each, slowestWrite, longest := 20, 5000, slowest, 2*time.Minute
	if servertest.LongTestsEnabled() {
		sessions, slowestWrite, longest = 100, 8*time.Minute, 8*time.Minute
	}
	s := cmdtest.Foreground(t, "admin.enableServer=false", "maxClientCnxns=0", "tickTime=500", "maxSessionTimeout=40000")
	ctx, cancel := context.WithTimeout(t.Context(), longest)
	defer cancel()
	observer := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	counts := slices.Repeat([]int{each}, sessions) // number of ephemerals per session
	if servertest.LongTestsEnabled() {
		counts = append(counts, 1_000_000)
	}
	for i := range counts {
		cmdtest.Create(t, observer, fmt.Sprintf("/%d", i), wire.ModePersistent)
	}
	silent := ephemeralOwners(ctx, t, s.Addr, counts)

	over, stop := context.WithCancel(ctx)
	var live sync.WaitGroup
	defer live.Wait()
	defer stop()
	var clock workClock
	live.Go(func() {
		if err := clock.run(over, s.Pid()); err != nil {
			t.Error(err)
		}
	})
	for i := range 20 {
		c, path := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), fmt.Sprintf("/%d", i%2)
		live.Go(func() {
			read := func() error { _, _, err := c.Get(over, path, false); return err }
			write := func() error { _, err := c.Set(over, path, []byte("x"), client.AnyVersion); return err }
			ask, limit := read, slowest
			if i%2 == 0 {
				ask, limit = write, slowestWrite
			}
			if err := keepBusy(over, &clock, limit, ask); err != nil {
				t.Errorf("client %d: %v", i, err)
			}
		})
	}
	// The server closes expired sessions in batches, and the test must observe several of them. If this process stalls
	// and misses some, it repeats with more sessions.
	for waves := 1; ; waves++ {
		for _, c := range silent {
			live.Go(func() { cmdtest.Abandon(t, c, time.Second) })
		}
		states := watchExpiries(ctx, t, observer, counts)
		if states >= 5 {
			return
		}
		if waves == 4 {
			t.Fatalf("while %d sessions expired, a reading client saw %d distinct states, want at least 5", len(counts), states)
		}
		counts = counts[:20]
		silent = ephemeralOwners(ctx, t, s.Addr, counts)
	}
}

// watchExpiries reads until all ephemerals are gone, and returns how many distinct states it has seen. The test fails
// if a session's ephemerals are ever partly removed.
func watchExpiries(ctx context.Context, t *testing.T, c *client.Conn, counts []int) (states int) {
	t.Helper()
	var seen, ends []wire.Zxid // zxids of the replies, and of the sessions' expiries
	for len(ends) < len(counts) {
		ends = nil
		for i, all := range counts {
			stat, err := c.Exists(ctx, fmt.Sprintf("/%d", i), false)
			switch {
			case err != nil:
				t.Fatal(err)
			case stat.NumChildren == 0:
				ends = append(ends, stat.Pzxid)
			case int(stat.NumChildren) != all:
				t.Fatalf("a client sees %d of a session's %d ephemerals, want all or none", stat.NumChildren, all)
			}
			seen = append(seen, c.LastZxid())
		}
	}
	slices.Sort(ends)
	ended := make(map[int]bool) // the distinct numbers of expired sessions that the replies have shown
	for _, z := range seen {
		n, _ := slices.BinarySearch(ends, z+1)
		ended[n] = true
	}
	t.Logf("%d reads have seen %d states", len(seen), len(ended))
	return len(ended)
}

// workClock is a clock that advances with the server's CPU time, and only while this process also runs. It is never
// faster than real time, and stops if a busy machine stalls either process.
type workClock struct{ passed atomic.Int64 }

func (k *workClock) now() time.Duration { return time.Duration(k.passed.Load()) }

// run keeps the clock going until the context ends.
func (k *workClock) run(ctx context.Context, pid int) error {
	const step = 20 * time.Millisecond // the kernel reports CPU time in ticks of 10 ms
	var used time.Duration
	for last := time.Now(); servers.Sleep(ctx, step) == nil; {
		stat, err := proc.Stat(pid)
		if err != nil {
			return err
		}
		all, now := proc.CPUTime(stat), time.Now()
		k.passed.Add(int64(min(all-used, now.Sub(last), 2*step)))
		used, last = all, now
	}
	return nil
}

// ephemeralOwners opens one session for each element of counts. Session i creates counts[i] ephemeral znodes below /i.
func ephemeralOwners(ctx context.Context, t *testing.T, addr string, counts []int) (all []*client.Conn) {
	t.Helper()
	const together = 1000
	for i, n := range counts {
		all = append(all, cmdtest.Dial(t, cmdtest.OptionsOf(addr)))
		for first := 0; first < n; first += together {
			ops := make([]wire.Request, together)
			for k := range ops {
				ops[k] = &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/%d/%d", i, first+k), ACL: wire.OpenACL, Mode: wire.ModeEphemeral}
			}
			if _, err := all[i].Multi(ctx, ops...); err != nil {
				t.Fatal(err)
			}
		}
	}
	return all
}

// keepBusy sends requests until ctx ends. It returns an error if a request fails or exceeds the time limit.
func keepBusy(ctx context.Context, clock *workClock, slowest time.Duration, ask func() error) error {
	for {
		began := clock.now()
		err, took := ask(), clock.now()-began
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			return err
		case took > slowest:
			return fmt.Errorf("an answer took %v", took)
		}
		time.Sleep(2 * time.Millisecond)
	}
}
