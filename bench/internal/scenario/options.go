package scenario

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
)

// Targets are the kinds of servers that can be started. The no-op baseline runs only in the scenarios that support it.
var Targets = load.Targets

// Options configure the scenarios.
type Options struct {
	runner.Options
	LargeScaleSizes

	Scenarios    []string // the scenarios to run; empty for the default ones
	EnsembleSize int      // servers per target; 1 is standalone

	Watchers            []int         // numbers of watching sessions in the fan-out scenario
	Sessions            int           // number of idle sessions in the scenario "sessions"
	OverloadKinds       []string      // the loads of the scenario "overload", from OverloadKinds; empty for all
	Znodes              []int         // tree sizes, in ascending order, for the scenarios "trees", "writes" and "checkpoints"
	Rate                float64       // writes per second in "checkpoints" and "rejoin"; 0 selects half of Apache ZooKeeper's maximum
	Duration            time.Duration // length of a measurement; the scenario "overload" measures four times as long
	StableMemoryTimeout time.Duration // the longest wait for stable memory
}

// Defaults returns the default options.
func Defaults() Options {
	return Options{Options: runner.Defaults(Targets, 5), LargeScaleSizes: defaultSizes(), EnsembleSize: 1,
		Watchers: []int{1000, 10000}, Sessions: 10000, Znodes: []int{10_000, 200_000, 1_000_000},
		Duration: 20 * time.Second, StableMemoryTimeout: 20 * time.Second}
}

// check validates the options.
func (o *Options) check() error {
	var wrong report.OptionErrors
	wrong.CheckRange("servers", o.EnsembleSize, 1, maxServers)
	o.Validate(&wrong, Targets)
	o.LargeScaleSizes.check(&wrong)
	for _, n := range o.Watchers {
		wrong.CheckRange("watchers", n, 1, 100_000)
	}
	wrong.CheckRange("sessions", o.Sessions, 1, 100_000)
	for i, n := range o.Znodes {
		wrong.CheckRange("znodes", n, 1, 10_000_000)
		if i > 0 && n <= o.Znodes[i-1] {
			wrong = append(wrong, fmt.Errorf("znodes are %v, want ascending sizes", o.Znodes))
		}
	}
	if !(o.Rate >= 0) || o.Duration <= 0 || o.StableMemoryTimeout < 0 {
		wrong = append(wrong, fmt.Errorf("the rate is %v, measured for %v with up to %v for stable memory: want a positive length, and no negative number",
			o.Rate, o.Duration, o.StableMemoryTimeout))
	}
	if o.needsFixedRate() && o.Rate == 0 && !slices.Contains(o.Targets, load.Apache) {
		wrong = append(wrong, errors.New("checkpoints and rejoin need a rate: "+
			"set one, or measure Apache ZooKeeper too, half of whose highest rate is then used"))
	}
	if slices.Equal(o.Targets, []string{load.NoOpBaseline}) && !slices.ContainsFunc(o.Scenarios, ceilingTakesPart) {
		wrong = append(wrong, errors.New("the ceiling takes part in none of these scenarios"))
	}
	if len(o.Targets) == 0 {
		wrong = append(wrong, fmt.Errorf("nothing to do: want targets of %v", Targets))
	}
	report.CheckNames(&wrong, "load", o.OverloadKinds, OverloadKinds(), "")
	known := namesFor(o.EnsembleSize, slices.Concat(Scenarios, sizeScenarios))
	report.CheckNames(&wrong, "scenario", o.Scenarios, known, fmt.Sprintf(", for %d servers", o.EnsembleSize))
	return wrong.Err()
}

func ceilingTakesPart(name string) bool {
	s, _ := findScenario(name)
	return s.withBaseline
}

// needsFixedRate reports whether one of the selected scenarios writes at a fixed rate, and so needs Options.Rate.
func (o *Options) needsFixedRate() bool {
	return slices.Contains(o.Scenarios, "checkpoints") || slices.Contains(o.Scenarios, "rejoin")
}
