package chaos

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"troupe/bench/internal/report"
)

// RunComparison compares several runs, with one target or more.
type RunComparison struct{ Reports []*Report }

// Write writes a table by fault and target, with the median and the maximum over all runs of two durations: the longest
// write outage, and the time until all servers served again.
func (c *RunComparison) Write(w io.Writer) error {
	var targets []string
	for _, r := range c.Reports {
		if !slices.Contains(targets, r.Target) {
			targets = append(targets, r.Target)
		}
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprint(t, "\nmedian / worst of the runs, ms\truns")
	for _, target := range targets {
		fmt.Fprintf(t, "\t%s: no write for\trepair to recovery", target)
	}
	fmt.Fprintln(t)
	for _, f := range append(slices.Clone(Faults), FaultInfo{Fault: concurrentFaultsRow}) {
		line, most := "", 0
		for _, target := range targets {
			gaps, backs := c.worstPerRun(f.Fault, target)
			most = max(most, len(gaps))
			line += "\t" + medianAndMax(gaps) + "\t" + medianAndMax(backs)
		}
		if most > 0 {
			fmt.Fprintf(t, "%s\t%d%s\n", f.Fault, most, line)
		}
	}
	fmt.Fprintln(t)
	for _, r := range c.Reports {
		fmt.Fprintf(t, "%s, seed %d\t%d violations in %d operations\n", r.Target, r.Seed, len(r.Violations), len(r.ops))
	}
	return t.Flush()
}

// worstPerRun returns the longest write outage (gaps) and the longest recovery time (backs) after fault f on a target, in
// milliseconds. Each slice has one value per run that injected the fault.
func (c *RunComparison) worstPerRun(f Fault, target string) (gaps, backs []float64) {
	for _, r := range c.Reports {
		for _, row := range r.StatsByFault {
			if r.Target == target && row.Fault == f {
				gaps, backs = append(gaps, row.MaxOutage), append(backs, row.MaxRecovery)
			}
		}
	}
	return gaps, backs
}

// medianAndMax formats a table cell with the median and the maximum.
func medianAndMax(values []float64) string {
	if len(values) == 0 {
		return "-"
	}
	return fmt.Sprintf("%.0f / %.0f", report.Percentile(values, 50), slices.Max(values))
}
