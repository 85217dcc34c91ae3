// Package writers measures the mean latency of writes as users deploy an ensemble: with a disk for each server, and a
// network between the servers. No write can then beat one round trip plus one disk write. The package measures that limit
// too, and reports each latency as a multiple of it.
package writers

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
)

// OtherTroupe is the target that runs Options.OtherBinary.
const OtherTroupe = "other"

const (
	maxRoundTrip = 500 * time.Millisecond
	maxValue     = 1_000_000
)

// DefaultLoads are the rows of the published table, for ParseLoad.
var DefaultLoads = []string{"1", "2", "6", "24", "110/s", "440/s", "4+110/s"}

// Options configure the benchmark.
type Options struct {
	runner.Options

	Servers     int
	Disks       []string // a directory for each server; if there are none, all servers share Dir
	RoundTrip   time.Duration
	Loads       []Load
	ValueBytes  int
	OtherBinary string        // a second build of Troupe, to measure in the same run
	Duration    time.Duration // of a run
	Warmup      time.Duration // of each ensemble of ZooKeeper
}

// Defaults returns the default options, without loads.
func Defaults() Options {
	return Options{Options: runner.Defaults([]string{load.Troupe, load.Apache}, 3),
		Servers: 3, RoundTrip: time.Millisecond, ValueBytes: 100, Duration: 5 * time.Second, Warmup: 20 * time.Second}
}

func (o *Options) check() error {
	var wrong report.OptionErrors
	o.Validate(&wrong, runner.ZabTargets)
	wrong.CheckRange("servers", o.Servers, 2, runner.MaxServers)
	wrong.CheckRange("value", o.ValueBytes, 0, maxValue)
	if len(o.Targets) == 0 {
		wrong = append(wrong, fmt.Errorf("no target: want some of %v", runner.ZabTargets))
	}
	if len(o.Loads) == 0 {
		wrong = append(wrong, errors.New("no writers"))
	}
	if len(o.Disks) > 0 && len(o.Disks) < o.Servers {
		wrong = append(wrong, fmt.Errorf("disks: want a directory for each of the %d servers, not %d", o.Servers, len(o.Disks)))
	}
	if o.Duration <= 0 || o.Warmup < 0 {
		wrong = append(wrong, errors.New("the length of a run must be positive, and the warm-up not negative"))
	}
	if o.RoundTrip < 0 || o.RoundTrip > maxRoundTrip {
		wrong = append(wrong, fmt.Errorf("round-trip is %v, want 0 to %v", o.RoundTrip, maxRoundTrip))
	}
	return wrong.Err()
}

func (o *Options) allTargets() []string {
	if o.OtherBinary == "" {
		return o.Targets
	}
	return append(slices.Clone(o.Targets), OtherTroupe)
}
