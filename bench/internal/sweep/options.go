package sweep

import (
	"errors"
	"slices"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
)

// Options configure a sweep: a throughput benchmark that is repeated for several ensemble sizes and read percentages.
type Options struct {
	// EnsembleSizes are the ensemble sizes; 1 is standalone.
	EnsembleSizes []int
	// ObserverCounts are the numbers of observers that are added to each size.
	ObserverCounts []int
	// ReadPercents are the percentages of reads in the measured workloads.
	ReadPercents []int
	// LoadOptions has the options of each run, with exactly one concurrency level. Run overrides its Servers, Workloads and
	// Znodes.
	LoadOptions load.Options
	// Brief limits the progress to one line for each step, and the tables to the throughput and the comparison of the sizes.
	Brief bool
	// InterleaveSizes starts new ensembles of all sizes in each round, so that a change in the machine's speed shows in the
	// spread, and not as a difference between sizes. That is affordable only without a long warm-up.
	InterleaveSizes bool
}

// Defaults returns the default options. There are 21 sessions, because these
// divide evenly among 1, 3 and 7 servers, and nearly so among 5.
func Defaults() Options {
	o := Options{EnsembleSizes: []int{1, 3, 5, 7}, ReadPercents: []int{0, 25, 50, 75, 90, 100}, LoadOptions: load.Defaults()}
	o.ObserverCounts = []int{0}
	o.LoadOptions.Targets = []string{load.Troupe, load.Apache}
	o.LoadOptions.ConcurrencyLevels = []load.Concurrency{{Sessions: 21, Outstanding: 20}}
	return o
}

// Quick returns the options of a sweep that takes about a minute. It leaves out Apache ZooKeeper, whose JVM needs minutes
// to warm up.
func Quick() Options {
	o := Defaults()
	o.Brief = true
	o.InterleaveSizes = true
	o.ReadPercents = []int{0, 90, 100}
	l := &o.LoadOptions
	l.Targets = []string{load.Troupe}
	l.Rounds = 4
	l.Duration = 700 * time.Millisecond
	l.Warmup = 100 * time.Millisecond
	l.InitialWarmup = 600 * time.Millisecond
	l.AutoWarmup = false
	l.IdleWaitTimeout = time.Second
	return o
}

// check validates the options, except for those that package load validates.
func (o *Options) check() error {
	var wrong report.OptionErrors
	wrong.CheckList("servers", o.EnsembleSizes, 1, runner.MaxServers)
	wrong.CheckList("observers", o.ObserverCounts, 0, runner.MaxObservers)
	wrong.CheckList("reads", o.ReadPercents, 0, 100)
	wrong.CheckRange("rounds", o.LoadOptions.Rounds, 1, runner.MaxRounds)
	if len(o.LoadOptions.ConcurrencyLevels) != 1 {
		wrong = append(wrong, errors.New("a sweep has one shape"))
	}
	return wrong.Err()
}

// plan returns the ensembles in the order in which they are started.
func (o *Options) plan() (all []load.Ensemble) {
	var round []load.Ensemble
	for _, voters := range o.EnsembleSizes {
		for _, observers := range o.ObserverCounts {
			round = append(round, load.Ensemble{Voters: voters, Observers: observers})
		}
	}
	if !o.InterleaveSizes {
		return round
	}
	for range o.LoadOptions.Rounds {
		all = append(all, round...)
		slices.Reverse(round)
	}
	return all
}

// loadOptions returns the options of the load benchmark for one ensemble.
func (o *Options) loadOptions(e load.Ensemble) load.Options {
	l := o.LoadOptions
	l.Servers = e.Voters
	l.Observers = e.Observers
	l.Znodes = 0
	l.Workloads = nil
	for _, percent := range o.ReadPercents {
		l.Workloads = append(l.Workloads, load.MixedWorkload(percent))
	}
	if o.InterleaveSizes {
		l.Rounds = 1
	}
	return l
}

func (o *Options) isExternal() bool { return o.LoadOptions.ExternalServers != "" }
