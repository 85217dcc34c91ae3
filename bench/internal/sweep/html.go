package sweep

import (
	"fmt"
	"io"
	"slices"

	g "maragu.dev/gomponents"

	"troupe/bench/internal/chart"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// WriteHTML writes the report as one page that works offline.
func (r *Report) WriteHTML(w io.Writer) error {
	const title = "Throughput by ensemble size"
	text := func(tag, s string) g.Node { return g.El(tag, g.Text(s)) }
	body := []g.Node{
		text("h1", title),
		g.El("ul", g.Map(slices.Concat(r.findings(), r.Caveats()), func(s string) g.Node { return text("li", s) })),
		text("p", "Each result is the median of its runs. Error bars and parentheses show the lowest and the highest run. "+
			"Sizes whose ranges overlap are a tie."),
	}
	for _, target := range r.Targets() {
		body = append(body, g.Map(r.charts(target), chart.Figure))
	}
	body = append(body, text("h2", "Results"))
	for _, c := range r.Comparisons() {
		body = append(body, chart.Table(c.Table()))
	}
	body = append(body, text("h2", "Machine and command"))
	for _, source := range r.sources() {
		body = append(body, g.If(source.Command != "", text("pre", source.Command)), text("p", source.machine()), text("p", source.method()))
	}
	return chart.WritePage(w, title, "", body...)
}

func (r *Report) charts(target string) []chart.Chart {
	all := []chart.Chart{
		r.ThroughputBySize(target),
		r.ThroughputByReads(target),
		r.bySize(target, "latency", "p99, ms", p99Of),
	}
	if target != load.ExternalTarget {
		all = append(all, r.bySize(target, "the busiest server's CPU time", "µs per operation", busiestCPUOf))
	}
	return all
}

// ThroughputBySize returns a chart with a line for each share of reads.
func (r *Report) ThroughputBySize(target string) chart.Chart {
	return r.bySize(target, "throughput", "operations per second", rateOf)
}

func (r *Report) bySize(target, what, unit string, metric func(*load.TargetSamples) report.Spread) chart.Chart {
	c := chart.Chart{
		Title: fmt.Sprintf("%s: %s by ensemble size", load.DisplayName(target), what),
		X:     chart.Axis{Label: "servers"},
		Y:     chart.Axis{Label: unit + " (logarithmic)", Log: true},
	}
	for x, size := range r.Sizes {
		c.X.Ticks = append(c.X.Ticks, chart.Tick{Value: float64(x), Label: size.shortName()})
		if size.Observers > 0 {
			c.X.Label = "voters + observers"
		}
	}
	for i, percent := range slices.Backward(r.ReadPercents()) {
		line := chart.Series{Name: fmt.Sprintf("%d %% reads", percent), Color: chart.Color(i), Markers: true}
		for x, size := range r.Sizes {
			if runs := size.SamplesOf(percent, target); runs != nil {
				line.Points = append(line.Points, point(x, metric(runs)))
			}
		}
		c.Series = append(c.Series, line)
	}
	return c
}

// ThroughputByReads returns a chart with a line for each size, like figure 5 of the ZooKeeper paper.
func (r *Report) ThroughputByReads(target string) chart.Chart {
	c := chart.Chart{
		Title: load.DisplayName(target) + ": throughput by share of reads",
		X:     chart.Axis{Label: "reads, % of operations", Max: 100},
		Y:     chart.Axis{Label: "operations per second"},
	}
	for i, size := range r.Sizes {
		line := chart.Series{Name: size.Name(), Color: chart.Color(i), Markers: true}
		for _, percent := range r.ReadPercents() {
			if runs := size.SamplesOf(percent, target); runs != nil {
				line.Points = append(line.Points, point(percent, rateOf(runs)))
			}
		}
		c.Series = append(c.Series, line)
	}
	return c
}

func point(x int, y report.Spread) chart.Point {
	return chart.Point{X: float64(x), Y: y.Median, Low: y.Low, High: y.High}
}
