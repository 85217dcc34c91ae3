package chaos

import (
	"context"
	"fmt"
	"time"

	"troupe/bench/internal/history"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
)

// ResourceSample records the servers' resource usage at a moment between two faults.
type ResourceSample struct {
	At          time.Duration           `json:"at"` // nanoseconds from the start of the run
	ServerUsage []servers.ResourceUsage `json:"servers"`
}

// SampleUsage samples the resource usage of all servers. It waits for servers that are not serving, since a fault's effects
// may outlast its repair.
func (o *Options) SampleUsage(ctx context.Context, e *mesh.Ensemble, at time.Duration) (u ResourceSample, err error) {
	ctx, cancel := context.WithTimeout(ctx, o.RecoveryTimeout)
	defer cancel()
	u.At, u.ServerUsage = at, make([]servers.ResourceUsage, len(e.Servers))
	for i, s := range e.Servers {
		for u.ServerUsage[i], err = s.ResourceUsage(ctx); err != nil; u.ServerUsage[i], err = s.ResourceUsage(ctx) {
			if late := servers.Sleep(ctx, PollInterval); late != nil {
				return u, fmt.Errorf("server.%d: %w", i+1, err)
			}
		}
	}
	return u, nil
}

// Resource is a server metric, such as memory or open files, that the report tracks to reveal leaks.
type Resource struct {
	Name  string
	Value func(servers.ResourceUsage) float64
}

var (
	MemoryUse  = Resource{"memory, MiB", func(u servers.ResourceUsage) float64 { return float64(u.MemoryBytes) / (1 << 20) }}
	OpenFiles  = Resource{"open files", func(u servers.ResourceUsage) float64 { return float64(u.OpenFiles) }}
	Goroutines = Resource{"goroutines or threads", func(u servers.ResourceUsage) float64 { return float64(u.Threads) }}
	DiskUse    = Resource{"disk, MiB", func(u servers.ResourceUsage) float64 { return float64(u.DiskBytes) / (1 << 20) }}

	resources = []Resource{MemoryUse, OpenFiles, Goroutines, DiskUse}
)

// leakCheckParts is the number of equal parts into which a run is divided to look for leaks: the report compares resource usage
// in the first and the last part.
const leakCheckParts = 6

// usageTable compares the median resource usage in the first and in the last sixth of the run, so that leaks show.
func (r *Report) usageTable() table {
	n := len(r.ResourceSamples) / leakCheckParts
	if n == 0 {
		return table{}
	}
	median := func(some []ResourceSample, of func(servers.ResourceUsage) float64) float64 {
		var all []float64
		for _, u := range some {
			for _, s := range u.ServerUsage {
				all = append(all, of(s))
			}
		}
		return report.Percentile(all, 50)
	}
	t := table{title: "Growth during the run", headings: []string{"measure", "first sixth", "last sixth"}}
	add := func(name string, first, last float64) {
		t.add(name, fmt.Sprintf("%.1f", first), fmt.Sprintf("%.1f", last))
	}
	for _, x := range resources {
		add("median "+x.Name, median(r.ResourceSamples[:n], x.Value), median(r.ResourceSamples[len(r.ResourceSamples)-n:], x.Value))
	}
	first := r.latency(func(at time.Duration) bool { return at < r.Duration/leakCheckParts })
	last := r.latency(func(at time.Duration) bool { return at >= r.Duration-r.Duration/leakCheckParts })
	add("median latency, ms", first[0], last[0])
	add("p99 latency, ms", first[1], last[1])
	return t
}

// latency returns the median and the p99 latency, in milliseconds, of the operations whose end time satisfies the
// predicate.
func (r *Report) latency(when func(ended time.Duration) bool) [2]float64 {
	var all []float64
	for i := range r.ops {
		if o := &r.ops[i]; o.Outcome == history.Succeeded && when(o.End) {
			all = append(all, report.Millis(o.End-o.Start))
		}
	}
	return [2]float64{report.Percentile(all, 50), report.Percentile(all, 99)}
}
