package scenario

import (
	"fmt"
	"slices"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// Report holds the results of the scenario benchmarks.
type Report struct {
	report.Header
	EnsembleSize int             `json:"servers"` // number of servers per target
	Rounds       int             `json:"rounds"`
	JVMHeap      string          `json:"heap"`
	Rows         []MetricResults `json:"rows"`
}

// MetricResults holds one metric of a scenario: its value in each repetition, by target.
type MetricResults struct {
	Scenario       string               `json:"scenario"`
	Name           string               `json:"name"`
	Unit           string               `json:"unit"`
	ValuesByTarget map[string][]float64 `json:"values"`
}

func (r *Report) add(scenario, target string, results []Result) {
	for _, f := range results {
		row := r.row(scenario, f)
		row.ValuesByTarget[target] = append(row.ValuesByTarget[target], f.Value)
	}
}

func (r *Report) row(scenario string, f Result) *MetricResults {
	i := slices.IndexFunc(r.Rows, func(x MetricResults) bool { return x.Scenario == scenario && x.Name == f.Name })
	if i < 0 {
		i = len(r.Rows)
		r.Rows = append(r.Rows, MetricResults{scenario, f.Name, f.Unit, make(map[string][]float64)})
	}
	return &r.Rows[i]
}

// RatioToApache is troupe's median divided by Apache's; 0 if one was not measured.
func (r *MetricResults) RatioToApache() float64 {
	ours, theirs := r.ValuesByTarget[load.Troupe], r.ValuesByTarget[load.Apache]
	if len(ours) == 0 || len(theirs) == 0 || report.Median(theirs) == 0 {
		return 0
	}
	return report.Median(ours) / report.Median(theirs)
}

// baselineRatio returns the no-op baseline server's median divided by Troupe's, so 1 means that Troupe matches the baseline. It
// is 0 if either was not measured.
func (r *MetricResults) baselineRatio() float64 {
	ours, most := r.ValuesByTarget[load.Troupe], r.ValuesByTarget[load.NoOpBaseline]
	if len(ours) == 0 || len(most) == 0 || report.Median(ours) == 0 {
		return 0
	}
	return report.Median(most) / report.Median(ours)
}

// Document returns the report as a table.
func (r *Report) Document() *report.Document {
	var b report.Document
	servers := "one server alone"
	if r.EnsembleSize > 1 {
		servers = fmt.Sprintf("%d servers", r.EnsembleSize)
	}
	b.Paragraph(r.Summary(r.JVMHeap))
	b.Paragraphf("Median (lowest to highest) of %d interleaved runs, each on servers just started; %s.",
		r.Rounds, servers)
	b.Header("scenario", "figure", "troupe", "apache", "ceiling", "troupe/apache", "of the ceiling")
	for i := range r.Rows {
		row := &r.Rows[i]
		b.Row(row.Scenario, row.Name+", "+row.Unit, row.cell(load.Troupe),
			row.cell(load.Apache), row.cell(load.NoOpBaseline), report.FormatRatio(row.RatioToApache()), report.FormatPercent(row.baselineRatio()))
	}
	return &b
}

func (r *MetricResults) cell(target string) string {
	v := r.ValuesByTarget[target]
	if len(v) == 0 {
		return "-"
	}
	return fmt.Sprintf("%s (%s to %s)", formatNumber(report.Median(v)), formatNumber(slices.Min(v)), formatNumber(slices.Max(v)))
}

// formatNumber formats a value with about three significant digits.
func formatNumber(x float64) string {
	switch {
	case x >= 100:
		return fmt.Sprintf("%.0f", x)
	case x >= 10:
		return fmt.Sprintf("%.1f", x)
	}
	return fmt.Sprintf("%.2f", x)
}
