package scenario

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
)

// checkpointTimeout bounds the wait for a server to checkpoint and compact new znodes. For ten million that takes minutes, and
// would otherwise count as CPU time of the measured writes.
const checkpointTimeout = 15 * time.Minute

// smallValue is the data size, in bytes, of the znodes that fill the tree.
const smallValue = 100

// runWrites measures the CPU time of a set at full load, and the garbage collector's share of it: without other
// znodes, and with trees of each size.
func runWrites(ctx context.Context, w *RunEnv) (results []Result, err error) {
	s := w.Servers[0]
	tree, err := loadgen.NewGrowingTree(ctx, w.Addrs, smallValue)
	if err != nil {
		return nil, err
	}
	rig, err := load.NewLocalDriver(ctx, s, numKeys, smallValue)
	if err != nil {
		return nil, err
	}
	empty, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range append([]int{0}, w.Znodes...) {
		if err := tree.GrowTo(ctx, n); err != nil {
			return nil, fmt.Errorf("%d znodes: %w", n, err)
		}
		if err := rig.WaitIdle(ctx, checkpointTimeout); err != nil {
			return nil, err
		}
		name := func(what string) string { return fmt.Sprintf("%d znodes: %s", n, what) }
		if n > 0 {
			full, err := w.residentBytes(ctx)
			if err != nil {
				return nil, err
			}
			results = append(results, Result{name("memory of each"), "B", float64(full-empty) / float64(n)})
		}
		if _, err := rig.Measure(ctx, load.Set, 0, 0, warmupTime); err != nil {
			return nil, err
		}
		before, err := gcTimes(s)
		if err != nil {
			return nil, err
		}
		sample, err := rig.Measure(ctx, load.Set, 0, 0, w.Duration)
		if err != nil {
			return nil, err
		}
		after, err := gcTimes(s)
		if err != nil {
			return nil, err
		}
		millis := sample.ServerCPU * float64(sample.Ops) / 1000
		results = append(results, Result{name("processor time of a set"), "us", sample.ServerCPU},
			Result{name("of it the collector's"), "%", 100 * estimateGCTime(after[len(before):]) / millis})
	}
	return results, nil
}

// enableGCLog configures a server to log each garbage collection.
func enableGCLog(spec *servers.ServerSpec) {
	if spec.Kind == servers.Apache {
		spec.Args = append(spec.Args, "-Xlog:gc+cpu")
		return
	}
	spec.Env = append(spec.Env, "GODEBUG=gctrace=1")
}

var (
	// The CPU times in Go's gctrace lines are: sweep termination + (assists / dedicated and fractional marking / idle
	// marking) + mark termination. Idle marking displaces no work, and is left out.
	goCollection   = regexp.MustCompile(`(?m)^gc \d+ @.* ms clock, ([\d.]+)\+([\d.]+)/([\d.]+)/[\d.]+\+([\d.]+) ms cpu`)
	javaCollection = regexp.MustCompile(`GC\(\d+\) User=([\d.]+)s Sys=([\d.]+)s`)
)

// gcTimes returns the CPU time of each garbage collection that a server has logged, in milliseconds. Java logs only
// stop-the-world collections.
func gcTimes(s *servers.Server) (each []float64, err error) {
	log, err := os.ReadFile(s.LogPath)
	return append(parseGCLog(goCollection, string(log)), parseGCLog(javaCollection, string(log))...), err
}

// parseGCLog returns the CPU time, in milliseconds, of each garbage collection in a log. The regular expression
// selects Go's or Java's log format.
func parseGCLog(lines *regexp.Regexp, log string) (each []float64) {
	unit := 1.0
	if lines == javaCollection {
		unit = 1000
	}
	for _, line := range lines.FindAllStringSubmatch(log, -1) {
		total := 0.0
		for _, part := range line[1:] {
			if v, err := strconv.ParseFloat(part, 64); err == nil {
				total += v * unit
			}
		}
		each = append(each, total)
	}
	return each
}

// estimateGCTime estimates the total time of all garbage collections as their number times the median. A sum would be distorted:
// the logs show elapsed time, which is far too high for collections during which other processes had the CPUs.
func estimateGCTime(each []float64) float64 {
	if len(each) == 0 {
		return 0
	}
	return report.Median(each) * float64(len(each))
}
