package load

import (
	"time"

	"troupe/bench/internal/runner"
)

// Typical durations of the steps whose length is not an option. The warm-ups are the means of the published results.
const (
	typicalNativeStart  = 500 * time.Millisecond
	typicalJVMStart     = 5 * time.Second
	typicalNativeWarmup = 3 * time.Second
	typicalJVMWarmup    = 20 * time.Second
	// typicalRunOverhead is the time to connect the sessions, and for the servers to become idle.
	typicalRunOverhead = 200 * time.Millisecond
)

// MayBeJVM reports whether a target may have a JIT compiler, and so needs a long warm-up.
func MayBeJVM(name string) bool { return runner.IsZooKeeper(name) || name == ExternalTarget }

// EstimateThroughputRun returns about how long Run takes to start the targets, and to measure each row. It returns an
// error if Run would refuse the options.
func (o Options) EstimateThroughputRun() (start, row time.Duration, err error) {
	targets := o.Targets
	if o.ExternalServers != "" {
		o.Targets = nil
		targets = []string{ExternalTarget}
	}
	if err := o.check(); err != nil {
		return 0, 0, err
	}
	for _, name := range targets {
		warmup := typicalNativeWarmup
		if MayBeJVM(name) {
			warmup = typicalJVMWarmup
			start += typicalJVMStart + o.InitialWarmup
		} else {
			start += typicalNativeStart + min(o.InitialWarmup, maxNativeWarmup)
		}
		if o.AutoWarmup {
			row += warmup
		}
		row += time.Duration(o.Rounds) * (o.Warmup + o.Duration + typicalRunOverhead)
	}
	return start, row, o.CheckInstalled()
}
