package sweep

import (
	"fmt"
	"math"
	"strings"

	"troupe/bench/internal/report"
)

// maxBarWidth is the length of a chart's longest bar, in characters. With its labels, it fits into 80 columns.
const maxBarWidth = 30

// barCharts draws throughput against ensemble size as text. Each share of reads has a chart with its own scale, because
// reads are many times faster than writes.
func (r *Report) barCharts(b *report.Document) {
	if r.Settings.Rate > 0 { // all bars would show that rate
		return
	}
	var charts strings.Builder
	for i, percent := range r.ReadPercents() {
		if i > 0 {
			charts.WriteByte('\n')
		}
		r.barChart(&charts, percent)
	}
	b.Preformatted(charts.String())
}

func (r *Report) barChart(b *strings.Builder, percent int) {
	type bar struct {
		label string
		rate  report.Spread
	}
	var bars []bar
	highest, labelWidth := 1.0, 0
	targets := r.Targets()
	for i := range r.Sizes {
		for _, target := range targets {
			s := r.Sizes[i].SamplesOf(percent, target)
			if s == nil {
				continue
			}
			label := r.Sizes[i].Name()
			if len(targets) > 1 {
				label = fmt.Sprintf("%-9s  %s", label, target)
			}
			bars = append(bars, bar{label, rateOf(s)})
			highest = max(highest, s.MaxRate)
			labelWidth = max(labelWidth, len(label))
		}
	}
	fmt.Fprintf(b, "Operations per second with %d %% reads (░ is the spread)\n", percent)
	for _, one := range bars {
		low := int(math.Ceil(maxBarWidth * (one.rate.Low / highest)))
		high := int(math.Ceil(maxBarWidth * (one.rate.High / highest)))
		fmt.Fprintf(b, "  %-*s  %s%s %s\n", labelWidth, one.label, strings.Repeat("█", low), strings.Repeat("░", high-low), one.rate)
	}
}
