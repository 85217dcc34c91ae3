package sweep

import (
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// Report holds the results of a benchmark sweep over ensemble sizes and read percentages.
type Report struct {
	report.Header
	Settings    load.Settings        `json:"settings"` // the settings common to all ensemble sizes; its field Servers is 0
	Concurrency load.Concurrency     `json:"shape"`
	Sizes       []EnsembleSizeResult `json:"sizes"` // one result for each ensemble size
	// Interleaved says that the sizes took turns: see Options.InterleaveSizes.
	Interleaved bool  `json:"interleaved,omitempty"`
	Errors      int64 `json:"errors"` // see load.Report

	merged []*Report // the reports that merge has added
	brief  bool      // see Options.Brief
}

// EnsembleSizeResult holds the runs for one ensemble size.
type EnsembleSizeResult struct {
	Servers       int                    `json:"servers"` // the voters
	Observers     int                    `json:"observers,omitempty"`
	QuorumUnknown bool                   `json:"quorumUnknown,omitempty"` // see load.Ensemble
	Named         int                    `json:"named,omitempty"`         // see load.Ensemble
	Rows          []load.WorkloadResults `json:"rows"`                    // one row for each read percentage, lowest first
}

// add adds the results for one ensemble size.
func (r *Report) add(found *load.Report) {
	if len(r.Sizes) == 0 {
		r.Machine, r.Settings, r.Concurrency = found.Machine, found.Settings, found.Rows[0].Concurrency
		r.Settings.Servers = 0
	}
	r.Errors += found.Errors
	e := found.Ensemble
	size := r.size(e.Voters, e.Observers)
	if size == nil {
		r.Sizes = append(r.Sizes, EnsembleSizeResult{Servers: e.Voters, Observers: e.Observers, QuorumUnknown: e.QuorumUnknown, Named: e.Named, Rows: found.Rows})
		return
	}
	for i, row := range found.Rows {
		for j, t := range row.Targets {
			size.Rows[i].Targets[j].Add(t.Samples...)
		}
	}
}

// Members is the number of voters and observers.
func (s *EnsembleSizeResult) Members() int { return s.Servers + s.Observers }

// Name describes the size, as in "3 servers", or "2 of 3 servers" if only two were named.
func (s *EnsembleSizeResult) Name() string { return s.namedOf() + sizeName(s.Servers, s.Observers) }

func (s *EnsembleSizeResult) namedOf() string {
	if s.Named == 0 {
		return ""
	}
	return fmt.Sprintf("%d of ", s.Named)
}

func sizeName(voters, observers int) string {
	if observers == 0 {
		return english.Plural(voters, "server", "")
	}
	return english.Plural(voters, "voter", "") + " + " + english.Plural(observers, "observer", "")
}

// Targets returns the names of all benchmarked servers, including those that were measured only at some ensemble sizes.
func (r *Report) Targets() (names []string) {
	for _, s := range r.Sizes {
		for _, row := range s.Rows {
			for _, t := range row.Targets {
				if !slices.Contains(names, t.Target) {
					names = append(names, t.Target)
				}
			}
		}
	}
	return names
}

// ReadPercents are the shares of reads in percent, lowest first.
func (r *Report) ReadPercents() (percents []int) {
	for _, size := range r.Sizes {
		for _, row := range size.Rows {
			percent, _ := row.Workload.ReadPercent()
			percents = append(percents, percent)
		}
	}
	slices.Sort(percents)
	return slices.Compact(percents)
}

// SamplesOf returns a target's runs at the given read percentage; nil if there are none.
func (s *EnsembleSizeResult) SamplesOf(readPercent int, target string) *load.TargetSamples {
	row := s.row(readPercent)
	if row == nil {
		return nil
	}
	return row.SamplesOf(target)
}

func (s *EnsembleSizeResult) row(percent int) *load.WorkloadResults {
	for i := range s.Rows {
		if s.Rows[i].Workload == load.MixedWorkload(percent) {
			return &s.Rows[i]
		}
	}
	return nil
}

// size is the results for an ensemble size; nil if there are none.
func (r *Report) size(voters, observers int) *EnsembleSizeResult {
	for i := range r.Sizes {
		if r.Sizes[i].Servers == voters && r.Sizes[i].Observers == observers {
			return &r.Sizes[i]
		}
	}
	return nil
}
