package load

import (
	"context"
	"slices"
	"time"

	"troupe/bench/internal/report"
)

// An automatic warm-up repeats short runs of the load that is about to be measured, until their cost has levelled off.
const (
	jvmWarmupStep    = 2 * time.Second
	nativeWarmupStep = 400 * time.Millisecond
	minWarmupSteps   = 6
	maxWarmupSteps   = 120
	// levelTolerance is how much cheaper the last third of the steps may be than the third before it.
	levelTolerance = 0.05
	// maxCompilerShare is the share of a JVM's CPU time that its JIT compiler may still take. The cost alone can stay
	// level for a while when the compiler takes as much time as its output saves.
	maxCompilerShare = 0.03
	// driftTolerance is how much the cost of a row's later runs may differ from that of its earlier ones.
	driftTolerance = 0.1
)

// warmUp loads a target until its cost per operation has levelled off, and returns how long that took. It returns false
// if it has given up after maxSteps.
func (t *target) warmUp(ctx context.Context, r run, maxSteps int) (took time.Duration, level bool, err error) {
	r.warmup = 0
	r.duration = nativeWarmupStep
	if t.mayBeJVM() {
		r.duration = jvmWarmupStep
	}
	var steps []Sample
	for !level && len(steps) < maxSteps {
		step, err := t.measure(ctx, r)
		if err != nil {
			return 0, false, err
		}
		steps = append(steps, step)
		level = hasLevelledOff(steps)
	}
	_, err = t.slowRequests() // discard those of the warm-up
	return time.Duration(len(steps)) * r.duration, level, err
}

func (t *target) mayBeJVM() bool {
	if t.external != nil {
		return !t.external.isTroupe()
	}
	return MayBeJVM(t.name)
}

// hasLevelledOff compares the last third of the steps with the third before it. The periods grow with the warm-up, so a
// slow decline is not lost in the noise of single steps.
func hasLevelledOff(steps []Sample) bool {
	if len(steps) < minWarmupSteps {
		return false
	}
	third := len(steps) / 3
	earlier, later := steps[len(steps)-2*third:len(steps)-third], steps[len(steps)-third:]
	compiling := slices.ContainsFunc(steps[len(steps)-2:], func(s Sample) bool { return s.CompilerCPU > maxCompilerShare*s.ServerCPU })
	return !compiling && report.Median(costs(later)) >= (1-levelTolerance)*report.Median(costs(earlier))
}

// drifts reports whether the cost of the runs has a trend: the later half lies wholly above or below the earlier half.
func drifts(runs []Sample) bool {
	if len(runs) < 3 {
		return false
	}
	half := len(runs) / 2
	earlier, later := costs(runs[:half]), costs(runs[len(runs)-half:])
	falls := slices.Max(later) < (1-driftTolerance)*slices.Min(earlier)
	rises := slices.Max(earlier) < (1-driftTolerance)*slices.Min(later)
	return falls || rises
}

// costs returns the CPU time per operation of each run or, if that is unknown, its time per operation.
func costs(runs []Sample) []float64 {
	return report.Collect(runs, func(s *Sample) float64 {
		if s.ServerCPU > 0 || s.OpsPerSecond == 0 {
			return s.ServerCPU
		}
		return 1e6 / s.OpsPerSecond
	})
}
