package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/dustin/go-humanize/english"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// minRuns is the least number of runs whose spread says something about the noise.
const minRuns = 3

// Comparison has the results of all ensemble sizes for one target and one share of reads.
type Comparison struct {
	Target      string
	ReadPercent int
	entries     []entry // never empty
	fixedRate   bool
}

type entry struct {
	size *EnsembleSizeResult
	runs *load.TargetSamples
}

// Comparisons returns a comparison for each target and share of reads that was measured.
func (r *Report) Comparisons() (all []Comparison) {
	for _, target := range r.Targets() {
		for _, percent := range r.ReadPercents() {
			c := Comparison{Target: target, ReadPercent: percent, fixedRate: r.Settings.Rate > 0}
			for i := range r.Sizes {
				if runs := r.Sizes[i].SamplesOf(percent, target); runs != nil {
					c.entries = append(c.entries, entry{&r.Sizes[i], runs})
				}
			}
			if len(c.entries) > 0 {
				all = append(all, c)
			}
		}
	}
	return all
}

func rateOf(s *load.TargetSamples) report.Spread {
	return report.Spread{Median: s.Median.OpsPerSecond, Low: s.MinRate, High: s.MaxRate, Runs: len(s.Samples)}
}

func p99Of(s *load.TargetSamples) report.Spread {
	return measured(s, func(s *load.Sample) float64 { return s.P99 / 1000 })
}

func busiestCPUOf(s *load.TargetSamples) report.Spread {
	return measured(s, func(s *load.Sample) float64 { return s.BusiestCPU })
}

// measured returns the spread of a metric in which 0 stands for unknown.
func measured(s *load.TargetSamples, metric func(*load.Sample) float64) report.Spread {
	return report.SpreadOf(slices.DeleteFunc(report.Collect(s.Samples, metric), func(v float64) bool { return v == 0 }))
}

func (c Comparison) title() string {
	return fmt.Sprintf("%s, %d %% reads", load.DisplayName(c.Target), c.ReadPercent)
}

func (c Comparison) hasTooFewRuns() bool {
	return slices.ContainsFunc(c.entries, func(e entry) bool { return len(e.runs.Samples) < minRuns })
}

func (c Comparison) canRank() bool { return len(c.entries) > 1 && !c.fixedRate && !c.hasTooFewRuns() }

// tiesOf returns the entries, including e, whose throughput is within the spread of e's.
func (c Comparison) tiesOf(e entry) []entry {
	return slices.DeleteFunc(slices.Clone(c.entries), func(other entry) bool { return !rateOf(e.runs).Overlaps(rateOf(other.runs)) })
}

// finding names the fastest size, or the sizes that tie for that.
func (c Comparison) finding() string {
	fastest := slices.MaxFunc(c.entries, func(a, b entry) int { return cmp.Compare(a.runs.Median.OpsPerSecond, b.runs.Median.OpsPerSecond) })
	var names []string
	for _, e := range c.tiesOf(fastest) {
		names = append(names, e.size.Name())
	}
	switch len(names) {
	case 1:
		return fmt.Sprintf("%s: the throughput is highest with %s.", c.title(), names[0])
	case len(c.entries):
		return fmt.Sprintf("%s: a tie. Every size is within the spread of the fastest.", c.title())
	}
	return fmt.Sprintf("%s: %s tie for the highest throughput.", c.title(), english.WordSeries(names, "and"))
}

// Table returns a row for each size.
func (c Comparison) Table() (headings []string, rows [][]string) {
	headings = []string{c.title(), "failures tolerated", "ops/s", "a tie with", "p99, ms", "busiest server's CPU, µs/op", "notes"}
	for _, e := range c.entries {
		rows = append(rows, []string{e.size.Name(), e.size.tolerance(), rateOf(e.runs).String(), c.tieCell(e),
			p99Of(e.runs).String(), busiestCPUOf(e.runs).String(), e.notes()})
	}
	return headings, rows
}

func (c Comparison) tieCell(e entry) string {
	if !c.canRank() {
		return "-"
	}
	var names []string
	for _, other := range c.tiesOf(e) {
		if other != e {
			names = append(names, other.size.shortName())
		}
	}
	return cmp.Or(english.WordSeries(names, "and"), "none")
}

// tolerance is the number of voters that may fail.
func (s *EnsembleSizeResult) tolerance() string {
	if s.QuorumUnknown {
		return "unknown"
	}
	return strconv.Itoa((s.Servers - 1) / 2)
}
