package goruntime

import (
	"context"
	"runtime"
	"runtime/metrics"
	"testing"
	"time"

	"troupe/actors/protoactor"
)

func TestHoldPolicy_HoldsOnlyUnderALightLoad(t *testing.T) {
	u := usage{at: time.Unix(1, 0)}
	p := holdPolicy{previous: u}
	for _, s := range []struct {
		load         string
		samples      int
		elapsed, cpu time.Duration
		wakeups      int64
		want         bool
	}{
		{"idle", 8, usageInterval, time.Millisecond, 20, false},
		{"one tick in a short sample", 8, time.Millisecond, time.Millisecond, 20, false},
		{"too few writes to begin", 8, usageInterval, 6 * time.Millisecond, 150, false},
		{"a lone writer", 8, usageInterval, 60 * time.Millisecond, 2000, true},
		{"a short pause", 2, usageInterval, time.Millisecond, 50, true},
		{"enough writes to go on", 8, usageInterval, 6 * time.Millisecond, 150, true},
		{"only the wakeups of holding", 3, usageInterval, 2 * time.Millisecond, 60, false},
		{"saturated", 8, usageInterval, 250 * time.Millisecond, 400, false},
	} {
		var got bool
		for range s.samples {
			u = usage{at: u.at.Add(s.elapsed), cpu: u.cpu + s.cpu, wakeups: u.wakeups + s.wakeups}
			got = p.step(u)
		}
		if got != s.want {
			t.Errorf("%s: hold = %v, want %v", s.load, got, s.want)
		}
	}
}

func TestHoldPolicy_IgnoresBursts(t *testing.T) {
	for _, samples := range []string{"x.......", "xx......", "xxx.....", "xx..", "x."} {
		u := usage{at: time.Unix(1, 0)}
		p := holdPolicy{previous: u}
		for i := range 100 {
			u.at = u.at.Add(usageInterval)
			if samples[i%len(samples)] == 'x' {
				u.wakeups += 1000
			}
			if p.step(u) {
				t.Fatalf("with the busy samples %s, a P is held after sample %d", samples, i)
			}
		}
	}
}

func TestScheduler_AddsAPOnlyWhileItHoldsOne(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	var s scheduler
	s.setMaxProcs()
	before := runtime.GOMAXPROCS(0)
	for _, hold := range []bool{true, true, false, false} {
		want := before
		if hold {
			want++
		}
		s.setHolding(hold)
		got := runtime.GOMAXPROCS(0)
		s.setMaxProcs()
		if again := runtime.GOMAXPROCS(0); got != want || again != want {
			t.Errorf("holding %v: GOMAXPROCS = %d, then %d, want %d", hold, got, again, want)
		}
		if usable := protoactor.UsableProcs(); usable != before {
			t.Errorf("holding %v: %d usable Ps, want %d", hold, usable, before)
		}
	}
}

func TestScheduler_TakesNoPFromTheUsersGOMAXPROCS(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(16))
	s := scheduler{isFixed: true}
	for _, hold := range []bool{true, false} {
		s.setHolding(hold)
		s.setMaxProcs()
		if usable := protoactor.UsableProcs(); usable != 16 {
			t.Errorf("holding %v: %d usable Ps, want 16", hold, usable)
		}
	}
}

func TestTuneScheduler_LeavesASmallGOMAXPROCSAlone(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(3))
	t.Setenv("GOMAXPROCS", "3")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	TuneScheduler(ctx)
	if ctx.Err() != nil {
		t.Error("the scheduler was tuned although GOMAXPROCS is set")
	}
}

// The stall monitor tells a stuck actor from a busy process by these metrics.
func TestHoldP_CountsAsASystemCallAndNotAsWork(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	defer holdP()()
	samples := []metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/not-in-go:goroutines"}}
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); runtime.Gosched() {
		metrics.Read(samples)
		if samples[0].Value.Uint64() == 1 && samples[1].Value.Uint64() >= 1 {
			return
		}
	}
	t.Errorf("%d goroutines run and %d are in a system call, want 1 of each", samples[0].Value.Uint64(), samples[1].Value.Uint64())
}

// An idle server with 14 peers wakes up 300 times a second, and up to 1,000 times while it holds a P.
func TestHoldPolicy_DoesNotMistakeItsOwnWakeupsForLoad(t *testing.T) {
	percentHeld := func(rateIfHeld map[bool]float64) int {
		u := usage{at: time.Unix(1, 0)}
		p := holdPolicy{previous: u, heldSince: u.at, score: maxScore}
		holds, held := true, 0
		for range 1000 {
			u.at = u.at.Add(usageInterval)
			u.wakeups += int64(rateIfHeld[holds] * usageInterval.Seconds())
			if holds = p.step(u); holds {
				held++
			}
		}
		return held / 10
	}
	if got := percentHeld(map[bool]float64{false: 300, true: 1000}); got > 5 {
		t.Errorf("an idle server holds a P for %d %% of the time, want at most 5 %%", got)
	}
	if got := percentHeld(map[bool]float64{false: 2000, true: 1000}); got < 95 {
		t.Errorf("a lightly loaded server holds a P for %d %% of the time, want at least 95 %%", got)
	}
}

func TestScheduler_HoldsNoPIfThatIsTurnedOff(t *testing.T) {
	t.Setenv("TROUPE_NO_HELD_P", "1")
	s := newScheduler()
	s.setHolding(true)
	defer s.setHolding(false)
	if held := protoactor.HeldProcs.Load(); held != 0 {
		t.Errorf("%d Ps are held, want none", held)
	}
}
