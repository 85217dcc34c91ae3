package admission

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/wire"
)

const megabyte = 1e6

// memoryFixture is a Controller with a memory limit of 100 MB, so that megabytes are percentages. It needs synctest.
type memoryFixture struct {
	*Controller
	dataPercent int64 // the memory that znodes take
	log         logtest.Buffer
	sessions    wire.SessionID
}

func newMemoryFixture(dataPercent int64) *memoryFixture {
	f := &memoryFixture{dataPercent: dataPercent}
	f.Controller = New(Options{MaxOutstanding: 10, MemoryFullPercent: 90, Log: zerolog.New(&f.log),
		SampleMemory: func() Memory { return Memory{UsedBytes: f.dataPercent * megabyte, LimitBytes: 100 * megabyte} }})
	return f
}

// pass lets time pass, with the Controller's ticks.
func (f *memoryFixture) pass(d time.Duration) {
	for ; d > 0; d -= tickInterval {
		time.Sleep(tickInterval)
		f.tick(time.Since(f.started))
	}
}

// testConn is a connection that records its eviction.
type testConn struct {
	*Conn
	megabytes    [numResources]int64
	restored     Restored
	evictedFor   disconnects.Reason
	sessionEnded bool
}

func (f *memoryFixture) connect(address string) *testConn {
	f.sessions++
	return f.attach(address, f.sessions, true)
}

func (f *memoryFixture) attach(address string, session wire.SessionID, created bool) *testConn {
	c := &testConn{Conn: open(f.Controller, address)}
	c.SetSession(session, 30*time.Second, created)
	c.SetHooks(Hooks{Evict: func(why error, endSession bool) {
		var e *disconnects.Error
		errors.As(why, &e)
		c.evictedFor, c.sessionEnded = e.Reason, endSession
	}})
	return c
}

// add changes the connection's usage of a resource by some megabytes.
func (c *testConn) add(r Resource, megabytes int64) {
	time.Sleep(checkInterval)
	c.megabytes[r] += megabytes
	amount := func(r Resource) ResourceAmount { return ResourceAmount{c.megabytes[r], c.megabytes[r] * megabyte} }
	c.ReportUsage(amount(Watches), amount(Ephemerals), amount(Replies), c.restored)
}

// grow adds a megabyte at a time, and stops if the connection is evicted or refused.
func (c *testConn) grow(r Resource, megabytes int) {
	for ; megabytes > 0 && c.evictedFor == "" && !c.RefusesEphemerals(); megabytes-- {
		c.add(r, 1)
	}
}

// restore is grow for watches that arrive in setWatches requests.
func (c *testConn) restore(megabytes int) {
	for ; megabytes > 0 && c.evictedFor == ""; megabytes-- {
		c.restored.Watches += megabyte
		c.add(Watches, 1)
	}
}

func TestMemoryPressure_SparesClientsThatDoNotLeak(t *testing.T) {
	for name, scenario := range map[string]func(*memoryFixture) *testConn{
		"steady watches while data fills the memory": func(f *memoryFixture) *testConn {
			c := f.connect("10.0.0.1")
			c.grow(Watches, 30)
			f.dataPercent = 65
			f.pass(time.Minute)
			c.grow(Watches, 1)
			return c
		},
		"all watches fire, and are renewed later": func(f *memoryFixture) *testConn {
			c := f.connect("10.0.0.1")
			c.grow(Watches, 30)
			c.add(Watches, -30)
			f.pass(5 * time.Second)
			f.dataPercent = 62
			f.pass(time.Minute)
			c.grow(Watches, 30)
			return c
		},
		"watches are restored after a failover": func(f *memoryFixture) *testConn {
			f.dataPercent = 78
			c := f.attach("10.0.0.1", 7, false)
			c.restore(18)
			c.grow(Watches, 1)
			return c
		},
		"watches are read again after a reconnect": func(f *memoryFixture) *testConn {
			old := f.connect("10.0.0.1")
			old.grow(Watches, 30)
			f.dataPercent = 62
			old.Close()
			f.pass(3 * time.Second)
			c := f.attach("10.0.0.1", old.session, false)
			c.grow(Watches, 30)
			return c
		},
		"a cache is loaded under pressure, and later gains a little": func(f *memoryFixture) *testConn {
			f.dataPercent = 82
			c := f.connect("10.0.0.1")
			c.grow(Watches, 6)
			f.pass(time.Minute)
			f.dataPercent = 86
			c.grow(Watches, 1)
			return c
		},
		"ephemerals move here with their session": func(f *memoryFixture) *testConn {
			f.dataPercent = 88
			c := f.attach("10.0.0.1", 7, false)
			c.restored.Ephemerals = 15 * megabyte
			c.add(Ephemerals, 15)
			return c
		},
		"a backlog of events while memory is free": func(f *memoryFixture) *testConn {
			c := f.connect("10.0.0.1")
			c.grow(Replies, 52)
			return c
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newMemoryFixture(30)
			c := scenario(f)
			f.pass(time.Minute)
			if c.evictedFor != "" || c.RefusesEphemerals() || c.CheckNewSession() != nil || f.log.String() != "" {
				t.Errorf("%s: evicted for %q, log %q; want the client left alone", name, c.evictedFor, f.log.String())
			}
		})
	}
}

func TestMemoryPressure_EvictsTheConnectionThatGrows(t *testing.T) {
	for name, leak := range map[string]struct {
		megabytes int
		pause     time.Duration
	}{"fast": {1, 0}, "slow": {1, 3 * time.Minute}, "stepwise": {3, time.Minute}} {
		synctest.Test(t, func(t *testing.T) {
			f := newMemoryFixture(10)
			sameAddress, other, leaker := f.connect("10.0.0.1"), f.connect("10.0.0.2"), f.connect("10.0.0.1")
			sameAddress.grow(Watches, 30)
			other.grow(Watches, 35)
			f.pass(time.Minute)
			for leaker.evictedFor == "" && leaker.megabytes[Watches] < 14 {
				leaker.grow(Watches, leak.megabytes)
				f.pass(leak.pause)
			}
			if leaker.evictedFor != reasonLeak || leaker.sessionEnded || sameAddress.evictedFor != "" || other.evictedFor != "" {
				t.Errorf("%s leak: evicted %q, %q and %q, session ended = %v; want only the leaker's connection closed, below 90 %%",
					name, leaker.evictedFor, sameAddress.evictedFor, other.evictedFor, leaker.sessionEnded)
			}
		})
	}
}

func TestMemoryPressure_EvictionDoesNotLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newMemoryFixture(82)
		first := f.connect("10.0.0.1")
		first.grow(Watches, 50)
		first.Close()
		second := f.attach("10.0.0.1", first.session, false)
		second.restore(int(first.megabytes[Watches]))
		second.Close()
		if first.evictedFor != reasonLeak || first.sessionEnded || !second.sessionEnded {
			t.Fatalf("first eviction %q, second %q; want the connection closed, and then the session ended", first.evictedFor, second.evictedFor)
		}
		third, bystander := f.connect("10.0.0.1"), f.connect("10.0.0.1")
		third.grow(Watches, 1)
		if third.BatchCostLimit() != 1 || bystander.BatchCostLimit() == 1 {
			t.Errorf("batch limits = %d and %d, want only the growing connection paced", third.BatchCostLimit(), bystander.BatchCostLimit())
		}
		f.dataPercent = 50
		f.pass(time.Second)
		if third.BatchCostLimit() == 1 {
			t.Error("the connection is still paced although memory is free")
		}
	})
}

func TestMemoryPressure_EndsTheSessionOfALeakThatMovedHere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newMemoryFixture(30).attach("10.0.0.1", 7, false)
		c.restore(56)
		c.grow(Watches, 5)
		if !c.sessionEnded {
			t.Errorf("evicted for %q, want the session ended: closing the connection would only move the leak on", c.evictedFor)
		}
	})
}

func TestMemoryPressure_RestoredWatchesCannotExhaustTheMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newMemoryFixture(30)
		steady, c := f.connect("10.0.0.2"), f.attach("10.0.0.1", 7, false)
		steady.grow(Watches, 45)
		f.pass(time.Second)
		c.restore(26)
		if c.evictedFor != reasonOutOfMemory || steady.evictedFor != "" {
			t.Errorf("evicted for %q and %q, want only the restoring connection", c.evictedFor, steady.evictedFor)
		}
	})
}

func TestMemoryPressure_UnreadEventsAreBoundedEvenWithoutLeakProtection(t *testing.T) {
	for _, fullAt := range []int{90, 0} {
		synctest.Test(t, func(t *testing.T) {
			f := newMemoryFixture(10)
			f.o.MemoryFullPercent = fullAt
			watcher, stuck := f.connect("10.0.0.1"), f.connect("10.0.0.1")
			watcher.grow(Watches, 45)
			stuck.grow(Replies, 32)
			if stuck.evictedFor != reasonBacklog || stuck.sessionEnded || watcher.evictedFor != "" {
				t.Errorf("memory.fullAt=%d: evicted for %q and %q, want only the backlog", fullAt, stuck.evictedFor, watcher.evictedFor)
			}
		})
	}
}

func TestMemoryPressure_RefusesLeakedEphemeralsAtTheSameLevelEveryTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newMemoryFixture(10)
		steady, sameAddress := f.connect("10.0.0.2"), f.connect("10.0.0.1")
		steady.grow(Ephemerals, 40)
		for round := range 5 {
			leaker := f.connect("10.0.0.1")
			leaker.grow(Ephemerals, 50)
			if got := leaker.megabytes[Ephemerals]; got > 32 || steady.RefusesEphemerals() || sameAddress.RefusesEphemerals() {
				t.Fatalf("round %d: the leaker got to %d %%, want only it refused, at 32 %% at most", round, got)
			}
			leaker.SessionEnded()
			leaker.Close()
			f.pass(2 * time.Second)
		}
		if text := f.log.String(); !strings.Contains(text, `"holder":"10.0.0.1","resource":"ephemerals"`) || strings.Contains(text, "10.0.0.2") {
			t.Errorf("log = %s, want only the leaker and its resource named", text)
		}
	})
}

func TestMemoryPressure_LeakedSessionsCountUntilTheyTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newMemoryFixture(78)
		f.pass(time.Second)
		for range 12_000 {
			f.connect("10.0.0.1").Close()
			time.Sleep(100 * time.Microsecond)
		}
		leaker, other := f.connect("10.0.0.1"), f.connect("10.0.0.2")
		f.pass(time.Second)
		if leaker.CheckNewSession() == nil || other.CheckNewSession() != nil {
			t.Errorf("refusals = %v and %v, want only the leaker refused", leaker.CheckNewSession(), other.CheckNewSession())
		}
		f.pass(32 * time.Second)
		if leaker.CheckNewSession() != nil {
			t.Error("the leaking client is still refused after its sessions have timed out")
		}
	})
}
