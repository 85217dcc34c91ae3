package goruntime

import (
	"context"
	"os"
	"runtime"
	"time"

	"troupe/actors/protoactor"
	"troupe/actors/sys/coalesce"
)

const (
	// A goroutine blocked in fsync holds its P until sysmon retakes it, up to 10 ms later. With one more P than CPUs, no
	// CPU idles meanwhile.
	spareProcs = 1
	// maxProcsInterval is how often the CPU count is reread: a container's limit can change at run time.
	maxProcsInterval = time.Minute
	// minFixedProcs is the smallest GOMAXPROCS of the user's beside which a P is held. With fewer, a sysmon that has backed
	// off could leave all of them in fsync.
	minFixedProcs = 4
)

// TuneScheduler keeps GOMAXPROCS above the CPU count, and holds a P while that saves wakeups, until ctx ends. If the
// user has set GOMAXPROCS, that stays the number of usable Ps.
func TuneScheduler(ctx context.Context) {
	s := newScheduler()
	if s.isFixed && runtime.GOMAXPROCS(0) < minFixedProcs {
		return
	}
	s.setMaxProcs()
	defer s.setHolding(false)
	policy := holdPolicy{previous: readUsage()}
	timer := time.NewTimer(usageInterval)
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		s.setHolding(policy.step(readUsage()))
		if time.Since(s.maxProcsSetAt) >= maxProcsInterval {
			s.setMaxProcs()
		}
		timer.Reset(coalesce.Next(usageInterval))
	}
}

// scheduler is the state of TuneScheduler.
type scheduler struct {
	isFixed       bool // the user has set GOMAXPROCS
	neverHolds    bool // the user has set TROUPE_NO_HELD_P
	maxProcsSetAt time.Time
	release       func() // nil unless a P is held
}

func newScheduler() *scheduler {
	return &scheduler{isFixed: os.Getenv("GOMAXPROCS") != "", neverHolds: os.Getenv("TROUPE_NO_HELD_P") != ""}
}

func (s *scheduler) setMaxProcs() {
	if s.isFixed {
		return
	}
	s.maxProcsSetAt = time.Now()
	runtime.SetDefaultGOMAXPROCS()
	if s.release == nil {
		addProcs(spareProcs)
	} else {
		addProcs(spareProcs + 1)
	}
}

func addProcs(n int) { runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + n) }

func (s *scheduler) setHolding(hold bool) {
	switch {
	case s.neverHolds:
	case hold && s.release == nil:
		protoactor.HeldProcs.Add(1)
		addProcs(1)
		s.release = holdP()
	case !hold && s.release != nil:
		s.release()
		s.release = nil
		addProcs(-1)
		protoactor.HeldProcs.Add(-1)
	}
}
