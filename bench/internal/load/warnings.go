package load

import "fmt"

const (
	// saturated is the utilization from which requests mostly queue for a CPU.
	saturated = 0.8
	// disturbed is the share of the CPUs from which other processes distort a result.
	disturbed = 0.2
)

// IsCPUBound reports whether this machine's CPUs were the limit.
func (s *TargetSamples) IsCPUBound() bool { return s.Median.CPUBusy >= saturated }

// MachineWarnings says if this machine has made results worthless.
func MachineWarnings(rows []WorkloadResults) (sentences []string) {
	var all, generatorBound, withOtherWork int
	for _, row := range rows {
		for _, t := range row.Targets {
			all++
			isExternal := t.Target == ExternalTarget
			if isExternal && t.IsCPUBound() {
				generatorBound++
			}
			if !isExternal && t.Median.ForeignCPU >= disturbed { // external servers may be that other work
				withOtherWork++
			}
		}
	}
	if generatorBound > 0 {
		sentences = append(sentences, fmt.Sprintf(
			"The load generator's machine was the limit in %d of %d results: its CPUs were saturated. The ensemble may be faster.", generatorBound, all))
	}
	if withOtherWork > 0 {
		sentences = append(sentences, fmt.Sprintf(
			"Other work took over a fifth of the CPUs in %d of %d results. Measure again on an idle machine.", withOtherWork, all))
	}
	return sentences
}

// Warnings says why the results should not be relied on.
func (r *Report) Warnings() []string { return append(r.ensembleWarnings(), MachineWarnings(r.Rows)...) }

func (r *Report) ensembleWarnings() (sentences []string) {
	if e := r.Ensemble; e.Named > 0 {
		sentences = append(sentences, DescribeNamed(e.Named, e.Voters+e.Observers))
	}
	if r.Errors > 0 {
		sentences = append(sentences, DescribeErrors(r.Errors))
	}
	return sentences
}

// Warnings says why the results should not be relied on.
func (r *LargeValuesReport) Warnings() []string {
	var rows []WorkloadResults
	for _, row := range r.Rows {
		rows = append(rows, row.WorkloadResults)
	}
	return MachineWarnings(rows)
}
