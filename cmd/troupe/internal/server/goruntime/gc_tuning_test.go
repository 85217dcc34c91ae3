package goruntime

import (
	"math"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestTuneGC_RereadsMemoryLimitEvenIfGOGCIsSet(t *testing.T) {
	t.Setenv("GOGC", "100")
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	synctest.Test(t, func(t *testing.T) {
		const outdated = math.MaxInt64 - 1
		debug.SetMemoryLimit(outdated)
		go TuneGC(t.Context(), new(atomic.Bool))
		time.Sleep(time.Minute) // simulated time
		synctest.Wait()
		if got := debug.SetMemoryLimit(-1); got == outdated {
			t.Errorf("Go's memory limit is still %d, want the system's current limit", got)
		}
	})
}

// The test simulates the heap of a server that is filled with data, goes idle, and gets busy again.
func TestGCPercent_FollowsHeapAndAllocationRate(t *testing.T) {
	s := gcPercent{percent: smallGC, burstBytes: burstGarbageBytes}
	allocated := uint64(0)
	look := func(looks int, live, each uint64) (changes int) {
		for range looks {
			allocated += each
			if s.sample(live, allocated) {
				changes++
			}
		}
		return changes
	}
	const busy = 10 << 20 // bytes allocated between two GOGC checks under load
	const small, large = 10 << 20, 400 << 20
	if n := look(100, small, 1000); n != 0 || s.percent != smallGC {
		t.Errorf("small idle heap: %d changes, GOGC %d; want 0 and %d", n, s.percent, smallGC)
	}
	if n := look(1, small, busy); n != 1 || s.percent != burstGC {
		t.Errorf("small heap under load: %d changes, GOGC %d; want 1 and %d", n, s.percent, burstGC)
	}
	if n := look(1, 100<<20, busy); n != 1 || s.percent != 96 {
		t.Errorf("growing heap under load: %d changes, GOGC %d; want 1 and 96", n, s.percent)
	}
	if n := look(1, large, busy); n != 1 || s.percent != 24 {
		t.Errorf("large heap under load: %d changes, GOGC %d; want 1 and 24", n, s.percent)
	}
	if n := look(3, large, 0); n != 0 {
		t.Error("GOGC changed after a pause of only 300 ms, want no change")
	}
	if n := look(300, large, 0); n == 0 || n > 8 || s.percent != largeGC {
		t.Errorf("when idle: got %d changes and GOGC %d, want 1 to 8 changes and %d", n, s.percent, largeGC)
	}
	if n := look(300, large, 1000); n != 0 {
		t.Errorf("continued idleness: %d changes of GOGC, want 0", n)
	}
	if n := look(1, large, busy); n != 1 || s.percent != 24 {
		t.Errorf("load after idleness: %d changes, GOGC %d; want 1 and 24", n, s.percent)
	}
	look(300, 50<<20, 20*perPercent/10)
	if s.percent < 20 || s.percent > 30 {
		t.Errorf("with the allocation rate of many sessions' pings: GOGC %d, want 20 to 30", s.percent)
	}
	if n := look(1, 0, 0); n != 1 || s.percent != smallGC {
		t.Errorf("emptied tree: %d changes, GOGC %d; want 1 and %d", n, s.percent, smallGC)
	}
	s.burstBytes = startBurst
	look(1, 60<<20, busy)
	if s.percent != 20 {
		t.Errorf("during startup: GOGC = %d, want 20", s.percent)
	}
}

// Free memory is returned to the OS once after each period of load, and not every few seconds unless the heap has grown
// much.
func TestGCPercent_ReleasesMemoryOnceAfterLoad(t *testing.T) {
	s := gcPercent{percent: smallGC, burstBytes: burstGarbageBytes}
	allocated, live := uint64(0), uint64(100<<20)
	look := func(looks int, each uint64) (rests int) {
		for range looks {
			allocated += each
			s.sample(live, allocated)
			if s.shouldRelease() {
				rests++
			}
		}
		return rests
	}
	const busy, little = 10 << 20, 1000 // bytes allocated between two GOGC checks, under load and when idle
	for _, c := range []struct {
		what   string
		looks  int
		each   uint64
		expect int
	}{
		{"a start", 1, largeHeap / 2, 0},
		{"no load yet", 100, little, 0},
		{"a load", 50, busy, 0},
		{"a pause in it", 5, little, 0},
		{"more of it", 50, busy, 0},
		{"after it", 20, little, 1},
		{"long after it", 1000, little, 0},
		{"another", 5, busy, 0},
		{"after that", 20, little, 1},
		{"a third at once", 5, busy, 0},
		{"soon after that", 70, little, 0},
		{"later", 200, little, 1},
		{"for good", 2000, little, 0},
	} {
		if got := look(c.looks, c.each); got != c.expect {
			t.Errorf("%s: %d times, want %d", c.what, got, c.expect)
		}
	}
	look(5, busy)
	if look(20, little) != 1 {
		t.Error("memory was not released exactly once after another period of load")
	}
	live *= 3
	look(5, busy)
	if look(20, little) != 1 {
		t.Error("memory was not released soon after a load that grew the heap")
	}
}
