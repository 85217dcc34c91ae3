package goruntime

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"troupe/actors/data/memory"
	"troupe/actors/sys/coalesce"
)

const (
	// GOGC values without load. Small heaps use Go's default. Heaps above largeHeap, about 100,000 znodes, use a lower
	// value so that the server needs little memory beyond its data. Frequent collections are cheap, because the tree
	// has hardly any pointers.
	smallGC, largeGC = 100, 10
	largeHeap        = 32 << 20
	// Under load, GOGC is raised until it allows 96 MiB of garbage, but not above 300.
	burstGarbageBytes, burstGC = 96 << 20, 300
	// During startup, and for 50 GOGC adjustments afterwards, garbage is limited to 12 MiB: a server that was
	// OOM-killed must not need more memory to restart.
	startBurst, settleChecks = 12 << 20, 50
	// perPercent is the allocation rate, in bytes per second, that raises GOGC by one: about 20 MB/s gives 100.
	perPercent = 200 << 10
	// gcCheckInterval is how often GOGC is adjusted. It is short enough to keep up with a tree that grows at full
	// speed.
	gcCheckInterval = 125 * time.Millisecond
	// peakDecay smooths the peak allocation rate: at each check, the peak moves 1/decay of the way down to the current
	// rate.
	peakDecay = 20
	// When load has ended, free memory is returned to the OS after 15 idle checks. The next release is at least 100
	// checks later, unless the heap has doubled.
	releaseAfter, releaseAgain = 15, 100
	// The container's memory limit can change at run time, so it is reread at this interval.
	limitCheckInterval = 10 * time.Second
)

// followMemoryLimit keeps Go's memory limit in line with the system's until ctx ends.
func followMemoryLimit(ctx context.Context) {
	tick := time.NewTicker(limitCheckInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			memory.SetGoMemoryLimit()
		}
	}
}

// TuneGC adapts Go's memory limit to the system's, and GOGC to the heap size and the allocation rate, until ctx ends. It
// leaves GOGC alone if the user has set it. The caller sets serves when startup is over.
func TuneGC(ctx context.Context, serves *atomic.Bool) {
	go followMemoryLimit(ctx)
	if os.Getenv("GOGC") != "" {
		return
	}
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	s, served := gcPercent{percent: smallGC, burstBytes: startBurst}, 0
	for {
		metrics.Read(samples)
		if serves.Load() {
			served++
			if served > settleChecks {
				s.burstBytes = burstGarbageBytes
			}
		}
		if s.sample(samples[0].Value.Uint64(), samples[1].Value.Uint64()) {
			debug.SetGCPercent(s.percent)
		}
		if s.shouldRelease() {
			debug.FreeOSMemory()
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(coalesce.Next(gcCheckInterval)):
		}
	}
}

// gcPercent computes GOGC from heap samples.
type gcPercent struct {
	percent            int
	burstBytes         int     // bytes of garbage allowed under load
	allocated          uint64  // bytes allocated up to the last check
	peakRate           float64 // recent peak allocation rate, in bytes per second
	currentRate        float64 // allocation rate between the last two checks
	liveBytes          uint64  // bytes in use after the last collection
	allocatedAtRelease uint64  // total bytes allocated when memory was last released to the OS
	liveAtRelease      uint64  // live heap size when memory was last released to the OS
	idleChecks         int     // consecutive checks without load; negative during the cooldown after memory was released
}

// shouldRelease returns true once after each period of load, when free memory should be returned to the OS.
func (s *gcPercent) shouldRelease() bool {
	if s.currentRate >= largeGC*perPercent {
		s.idleChecks = min(s.idleChecks, 0)
		if s.liveBytes > 2*s.liveAtRelease {
			s.idleChecks = 0
		}
		return false
	}
	s.idleChecks = min(s.idleChecks+1, releaseAfter)
	if s.idleChecks < releaseAfter || s.allocated-s.allocatedAtRelease < largeHeap {
		return false
	}
	s.allocatedAtRelease, s.liveAtRelease, s.idleChecks = s.allocated, s.liveBytes, -releaseAgain
	return true
}

// sample takes the live heap and the total of allocated bytes, and reports whether GOGC has changed. Small changes are
// skipped, because setting GOGC stops the world.
func (s *gcPercent) sample(live, allocated uint64) bool {
	s.currentRate = float64(allocated-s.allocated) / gcCheckInterval.Seconds()
	s.allocated, s.liveBytes = allocated, live
	s.peakRate = max(s.currentRate, s.peakRate-(s.peakRate-s.currentRate)/peakDecay)
	least := smallGC
	if live > largeHeap {
		least = largeGC
	}
	limit := min(s.burstBytes*100/int(max(live, 1)), burstGC)
	want := max(min(int(s.peakRate/perPercent), limit), least)
	if near := s.percent * 2 / 3; want > near && want < s.percent && want != least || want == s.percent {
		return false
	}
	s.percent = want
	return true
}
