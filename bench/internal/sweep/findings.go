package sweep

import (
	"fmt"
	"slices"
	"strings"

	"troupe/bench/internal/load"
)

func (e entry) notes() string {
	var notes []string
	if e.runs.IsCPUBound() {
		notes = append(notes, fmt.Sprintf("CPUs %.0f %% busy", 100*e.runs.Median.CPUBusy))
	}
	if n := e.runs.Errors(); n > 0 {
		notes = append(notes, fmt.Sprintf("errors: %d", n))
	}
	return strings.Join(notes, "; ")
}

func (r *Report) isExternal() bool { return slices.Contains(r.Targets(), load.ExternalTarget) }

// findings says which size to choose.
func (r *Report) findings() (sentences []string) {
	for _, c := range r.Comparisons() {
		if c.canRank() {
			sentences = append(sentences, c.finding())
		}
	}
	if r.Settings.Rate > 0 {
		sentences = append(sentences, "The request rate was fixed, so compare latency and CPU time.")
	}
	return append(sentences, "Choose the fewest voters that tolerate your failures: 3 for one, 5 for two. "+
		"Every further server makes writes more expensive. For more reads, add observers.")
}

// Caveats says what, other than the ensemble's size, has decided the results.
func (r *Report) Caveats() (sentences []string) {
	comparisons := r.Comparisons()
	var all []entry
	for _, c := range comparisons {
		all = append(all, c.entries...)
	}
	cpuBound := slices.DeleteFunc(slices.Clone(all), func(e entry) bool { return !e.runs.IsCPUBound() })
	if len(cpuBound) > 0 && !r.isExternal() {
		sentences = append(sentences, fmt.Sprintf("This machine was the limit in %d of %d results: its CPUs were saturated.", len(cpuBound), len(all)))
	}
	sentences = append(sentences, r.machineWarnings()...)
	hasEnsemble := slices.ContainsFunc(r.Sizes, func(s EnsembleSizeResult) bool { return s.Members() > 1 })
	if hasEnsemble && !r.isExternal() && r.Settings.CPUQuota == 0 {
		sentences = append(sentences, "All servers share this machine's CPUs and disk. On separate machines, reads would gain from more servers, "+
			"and writes would lose less: the busiest server's CPU time shows the trend.")
	}
	if slices.ContainsFunc(comparisons, Comparison.hasTooFewRuns) {
		sentences = append(sentences, fmt.Sprintf("Fewer than %d runs cannot tell a difference from noise, so such results are not ranked.", minRuns))
	}
	return append(sentences, r.ensembleWarnings()...)
}

// Warnings returns the caveats because of which the results should not be relied on.
func (r *Report) Warnings() []string { return append(r.ensembleWarnings(), r.machineWarnings()...) }

func (r *Report) machineWarnings() []string {
	var rows []load.WorkloadResults
	for _, size := range r.Sizes {
		rows = append(rows, size.Rows...)
	}
	return load.MachineWarnings(rows)
}

func (r *Report) ensembleWarnings() (sentences []string) {
	for _, size := range r.Sizes {
		if size.Named > 0 {
			sentences = append(sentences, load.DescribeNamed(size.Named, size.Members()))
		}
	}
	if r.Errors > 0 {
		sentences = append(sentences, load.DescribeErrors(r.Errors))
	}
	return sentences
}

func (r *Report) machine() string {
	if r.isExternal() {
		return "Load generator: " + r.Summary("")
	}
	return r.Summary(r.Settings.JVMHeap)
}

func (r *Report) method() string {
	order := "ensembles of one size at a time"
	if r.Interleaved {
		order = "the sizes take turns, with new servers in each round"
	}
	return fmt.Sprintf("%s %s; %s.", r.Settings.Describe(), r.Concurrency, order)
}
