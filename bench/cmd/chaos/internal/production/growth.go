package production

import (
	"context"
	"slices"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/servers"
)

// growthLimit says when a resource counts as still growing.
type growthLimit struct {
	resource chaos.Resource
	// noise is by how much the use may rise without a leak, as when all clients move to one server, or the log fills up.
	noise float64
	// warmUp is the shortest series that is judged.
	warmUp time.Duration
	// survivesRestart is false if each process has a series of its own.
	survivesRestart bool
}

var growthLimits = []growthLimit{
	{resource: chaos.MemoryUse, noise: 24, warmUp: 10 * time.Minute},
	{resource: chaos.OpenFiles, noise: 40, warmUp: 30 * time.Second},
	{resource: chaos.Goroutines, noise: 100, warmUp: 30 * time.Second},
	{resource: chaos.DiskUse, noise: 200, warmUp: 10 * time.Minute, survivesRestart: true},
}

// usageSeries is the use of one resource by one server, after each step.
type usageSeries struct {
	pid    int
	began  time.Duration
	values []float64
}

type seriesKey struct {
	machine  int
	resource string
}

// growthTracker finds resources whose use does not level off.
type growthTracker map[seriesKey]*usageSeries

// add records a sample. It returns the number of series that were long enough to be judged.
func (g growthTracker) add(machine, pid int, at time.Duration, usage servers.ResourceUsage) (judged int, err error) {
	const minSamples = 9
	for _, limit := range growthLimits {
		key := seriesKey{machine: machine, resource: limit.resource.Name}
		s := g[key]
		startsAgain := s != nil && s.pid != pid && !limit.survivesRestart
		if s == nil || startsAgain {
			s = &usageSeries{pid: pid, began: at}
			g[key] = s
		}
		s.values = append(s.values, limit.resource.Value(usage))
		if len(s.values) < minSamples || at-s.began < limit.warmUp {
			continue
		}
		judged++
		// A leak raises the minimum of each third. Bursts and garbage do not, and a cache that fills raises it only once.
		third := len(s.values) / 3
		first := slices.Min(s.values[:third])
		middle := slices.Min(s.values[third : 2*third])
		last := slices.Min(s.values[2*third:])
		if middle-first > limit.noise && last-middle > max(limit.noise, (middle-first)/2) {
			return judged, Violated(CheckLevelsOff, "server.%d keeps growing: %s: at least %.0f, %.0f and %.0f in the thirds of %v",
				machine+1, key.resource, first, middle, last, (at - s.began).Round(time.Second))
		}
	}
	return judged, nil
}

// checkGrowth samples the servers' resources, and checks that their use levels off.
func (r *Run) checkGrowth(ctx context.Context) error {
	sample, err := r.Options.SampleUsage(ctx, r.Ensemble, time.Since(r.Began))
	if err != nil {
		return err
	}
	r.Report.ResourceSamples = append(r.Report.ResourceSamples, sample)
	for machine, usage := range sample.ServerUsage {
		judged, err := r.growth.add(machine, r.Servers[machine].Pid(), sample.At, usage)
		r.Report.Checked[CheckLevelsOff] += judged
		if err != nil {
			return err
		}
	}
	return nil
}
