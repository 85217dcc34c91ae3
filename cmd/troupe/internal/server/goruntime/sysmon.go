package goruntime

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/sys/coalesce"
)

// Go's monitor thread, sysmon, parks whenever all Ps are idle. The next system call wakes it, and it then polls every
// 20 µs. A lightly loaded server is idle between any two requests, so sysmon would cause half of its context switches.
// If one P never becomes idle, sysmon backs off to one poll every 10 ms, as it does on a busy server.
const (
	// holdMillis is below the 10 ms after which sysmon retakes a P, and polls fast again.
	holdMillis    = 8
	usageInterval = coalesce.Grid
	// Holding a P costs about 300 wakeups a second, and pays from about 100 writes a second. These are the wakeups per
	// second of that load, without and with a held P.
	startHoldingRate, keepHoldingRate = 1500, 900
	// maxCPUPerWakeup excludes a server whose time goes to computing. It gains nothing, and would run goroutines on the
	// added P.
	maxCPUPerWakeup = 200 * time.Microsecond
	// A busy sample adds 1 to a score, and any other takes quietPenalty away. So a P is held after half a second of load,
	// and through a pause of at most a quarter of a second. Holding between bursts would cost more than the bursts gain.
	holdScore, maxScore, quietPenalty = 4, 8, 2
	// maxHold is when the load is measured again without a held P. On an idle server with many peers, the wakeups of
	// holding and of the heartbeats can add up to keepHoldingRate.
	maxHold = 5 * time.Second
)

// holdP keeps one P from becoming idle, without using a CPU. Other goroutines cannot count on that P: it steals no
// work, and sysmon retakes it only if two polls find it in the same system call.
func holdP() (release func()) {
	var released atomic.Bool
	var holder sync.WaitGroup
	holder.Go(func() {
		for !released.Load() {
			_, err := unix.Poll(nil, holdMillis) // unlike time.Sleep, it keeps the P
			if err != nil && !errors.Is(err, unix.EINTR) {
				return // a sandbox refuses the call, and the loop would spin
			}
			runtime.Gosched() // begins a new time slice, so that sysmon does not preempt this one
		}
	})
	return func() {
		released.Store(true)
		holder.Wait()
	}
}

// usage has the counters of this process at one time.
type usage struct {
	at      time.Time
	cpu     time.Duration
	wakeups int64 // voluntary context switches
}

func readUsage() usage {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r) // if a sandbox refuses it, the counters stay 0, and no P is held
	return usage{at: time.Now(), cpu: time.Duration(r.Utime.Nano() + r.Stime.Nano()), wakeups: int64(r.Nvcsw)}
}

// holdPolicy decides when a P is held.
type holdPolicy struct {
	previous  usage
	heldSince time.Time
	score     int
}

// step reports whether to hold a P until the next sample.
func (p *holdPolicy) step(u usage) bool {
	elapsed := max(u.at.Sub(p.previous.at), usageInterval) // a shorter sample would mistake one tick for load
	wakeups := u.wakeups - p.previous.wakeups
	minRate := float64(startHoldingRate)
	if p.score >= holdScore {
		minRate = keepHoldingRate
	} else {
		p.heldSince = u.at
	}
	wakesOften := float64(wakeups) >= minRate*elapsed.Seconds()
	computesLittle := u.cpu-p.previous.cpu <= time.Duration(wakeups)*maxCPUPerWakeup
	switch {
	case u.at.Sub(p.heldSince) >= maxHold:
		p.score = holdScore - 1
	case wakesOften && computesLittle:
		p.score = min(p.score+1, maxScore)
	default:
		p.score = max(p.score-quietPenalty, 0)
	}
	p.previous = u
	return p.score >= holdScore
}
