package sweep

import (
	"fmt"
	"slices"
	"strings"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
)

// Document returns the report as tables and bar charts.
func (r *Report) Document() *report.Document {
	var b report.Document
	for _, source := range r.sources() {
		b.Paragraph(source.machine())
		b.Paragraph(source.method())
	}
	// The comparisons have every rate. Scripts read the other views, also of a quick sweep.
	addView := func(view func(*report.Document)) { view(&b) }
	if r.brief {
		addView = b.MarkdownOnly
	}
	addView(r.throughput)
	r.ratios(&b)
	if !r.brief {
		r.costs(&b)
		r.losses(&b)
		r.details(&b)
	}
	for _, c := range r.Comparisons() {
		b.Table(c.Table())
	}
	addView(r.barCharts)
	b.List(slices.Concat(r.findings(), r.Caveats())...)
	return &b
}

// throughput writes each target's median throughput.
func (r *Report) throughput(b *report.Document) {
	for _, target := range r.Targets() {
		r.pivot(b, target+", ops/s", func(s *EnsembleSizeResult, percent int) string {
			return figure(s.SamplesOf(percent, target), "%.0f", func(m *load.Sample) float64 { return m.OpsPerSecond })
		})
	}
}

// ratios compares Troupe with ZooKeeper.
func (r *Report) ratios(b *report.Document) {
	if targets := r.Targets(); slices.Contains(targets, load.Troupe) && slices.ContainsFunc(targets, runner.IsZooKeeper) {
		r.pivot(b, "troupe/apache", func(s *EnsembleSizeResult, percent int) string {
			row := s.row(percent)
			return report.FormatRatio(row.ThroughputRatio(load.Troupe, row.FastestZooKeeper()))
		})
		r.pivot(b, "spread of troupe/apache", func(s *EnsembleSizeResult, percent int) string {
			row := s.row(percent)
			return strings.TrimSpace(row.FormatRatioSpread(load.Troupe, row.FastestZooKeeper()) + " " + row.Notes())
		})
	}
}

// costs writes the servers' CPU time per operation.
func (r *Report) costs(b *report.Document) {
	for _, target := range r.Targets() {
		if target == load.ExternalTarget {
			continue // the CPU time of external servers is unknown
		}
		r.pivot(b, target+", server CPU us/op", func(s *EnsembleSizeResult, percent int) string {
			return figure(s.SamplesOf(percent, target), "%.1f", func(m *load.Sample) float64 { return m.ServerCPU })
		})
	}
}

// pivot writes a table with a row for each ensemble size and a column for each read percentage, like table 1 of the
// ZooKeeper paper.
func (r *Report) pivot(b *report.Document, what string, cell func(*EnsembleSizeResult, int) string) {
	columns := []string{what}
	for _, percent := range r.ReadPercents() {
		columns = append(columns, fmt.Sprintf("%d %% reads", percent))
	}
	b.Header(columns...)
	for i := range r.Sizes {
		s := &r.Sizes[i]
		cells := []string{s.Name()}
		for _, percent := range r.ReadPercents() {
			if s.row(percent) == nil { // the sweep has failed before it
				cells = append(cells, "-")
				continue
			}
			cells = append(cells, cell(s, percent))
		}
		b.Row(cells...)
	}
	b.EmptyLine()
}

// The ensemble sizes whose write throughput the report compares. In the ZooKeeper paper, seven servers reach a third
// less than three.
const few, many = 3, 7

// losses describes how much write throughput drops with more servers.
func (r *Report) losses(b *report.Document) {
	small, large := r.size(few, 0), r.size(many, 0)
	if small == nil || large == nil {
		return
	}
	for _, target := range r.Targets() {
		from, to := small.SamplesOf(0, target), large.SamplesOf(0, target)
		if from == nil || to == nil || from.Median.OpsPerSecond == 0 {
			continue
		}
		tie := ""
		if rateOf(from).Overlaps(rateOf(to)) {
			tie = " That is within the spread: a tie."
		}
		lost := 1 - to.Median.OpsPerSecond/from.Median.OpsPerSecond
		b.Paragraphf("Writes lost from %d to %d servers, %s: %.0f %%.%s", few, many, target, 100*lost, tie)
	}
}

// details writes a table with a line for each size, share of reads and target.
func (r *Report) details(b *report.Document) {
	columns := []string{"servers", "reads", "target", "ops/s", "spread", "p50 us", "p90 us", "p99 us", "p99.9 us",
		"server CPU us/op", "client CPU us/op", "client cores"}
	b.Header(columns...)
	for i := range r.Sizes {
		for j := range r.Sizes[i].Rows {
			row := &r.Sizes[i].Rows[j]
			percent, _ := row.Workload.ReadPercent()
			for k := range row.Targets {
				b.Row(append([]string{r.Sizes[i].shortName(), fmt.Sprintf("%d %%", percent)}, cells(&row.Targets[k])...)...)
			}
		}
	}
	b.EmptyLine()
}

func cells(s *load.TargetSamples) []string {
	m, cpu := &s.Median, "-"
	if m.ServerCPU > 0 {
		cpu = fmt.Sprintf("%.1f", m.ServerCPU)
	}
	cells := []string{s.Target, fmt.Sprintf("%.0f", m.OpsPerSecond), fmt.Sprintf("%.0f-%.0f", s.MinRate, s.MaxRate)}
	for _, latency := range []float64{m.P50, m.P90, m.P99, m.P999} {
		cells = append(cells, fmt.Sprintf("%.0f", latency))
	}
	return append(cells, cpu, fmt.Sprintf("%.1f", m.ClientCPU), fmt.Sprintf("%.2f", m.ClientCores))
}

func figure(s *load.TargetSamples, format string, of func(*load.Sample) float64) string {
	if s == nil {
		return "-"
	}
	return fmt.Sprintf(format, of(&s.Median))
}

// shortName is the number of voters, as in "3", and of any observers, as in "3+2".
func (s *EnsembleSizeResult) shortName() string {
	if s.Observers == 0 {
		return s.namedOf() + fmt.Sprint(s.Servers)
	}
	return s.namedOf() + fmt.Sprintf("%d+%d", s.Servers, s.Observers)
}
