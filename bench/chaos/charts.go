package chaos

import (
	"fmt"
	"image/color"
	"math"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/chart"
	"troupe/bench/internal/history"
	"troupe/bench/internal/report"
)

const (
	minPointInterval = 200 * time.Millisecond
	maxPoints        = 400 // of a line
	chartWidth       = 1200
	chartHeight      = 250
)

// These colours are not in the palette, which belongs to the servers.
var (
	faultColor = color.RGBA{R: 0xd0, G: 0x30, B: 0x30, A: 0xff}
	readColor  = color.RGBA{R: 0xa0, G: 0x80, B: 0xe0, A: 0xff}
)

// timeline makes charts with the same time axis, and the faults behind their lines.
type timeline struct {
	duration time.Duration
	events   []FaultEvent
}

func (t timeline) chart(title string, y chart.Axis, series ...chart.Series) chart.Chart {
	c := chart.Chart{Title: title, X: chart.Axis{Label: "time, s", Max: t.duration.Seconds()}, Y: y, Series: series,
		Width: chartWidth, Height: chartHeight}
	for _, e := range t.events {
		c.Spans = append(c.Spans,
			chart.Span{From: e.InjectedAt.Seconds(), To: e.RepairedAt.Seconds(), Name: "fault", Color: faultColor},
			chart.Span{From: e.RepairedAt.Seconds(), To: e.RecoveredAt.Seconds(), Name: "repair to recovery"})
	}
	return c
}

// faultChart names the faults. In the other charts, the names would cover the lines.
func (t timeline) faultChart() chart.Chart {
	c := t.chart("Faults over time", chart.Axis{Label: "fault", Ticks: []chart.Tick{{}}})
	for i, e := range t.events {
		c.Spans[2*i].Label = string(e.Fault)
		if e.ConcurrentFault != "" {
			c.Spans[2*i].Label = string(concurrentFaultsRow)
		}
	}
	return c
}

func serverSeries(index int) chart.Series {
	return chart.Series{Name: fmt.Sprint("server ", index+1), Color: chart.Color(index)}
}

// loadCharts draws the throughput and the latency of the successful operations.
func (t timeline) loadCharts(ops []history.Op) []chart.Chart {
	interval := max(minPointInterval, t.duration/maxPoints)
	lines := func(style chart.Series, ofWrites bool) (rate, p99 chart.Series) {
		latencies := make([][]float64, t.duration/interval+1)
		for i := range ops {
			if o := &ops[i]; o.Outcome == history.Succeeded && !o.IsEvent() && o.IsWrite() == ofWrites {
				latencies[o.End/interval] = append(latencies[o.End/interval], report.Millis(o.End-o.Start))
			}
		}
		rate = style
		p99 = style
		for i, all := range latencies[:len(latencies)-1] { // the last interval is incomplete
			at := (float64(i) + 0.5) * interval.Seconds()
			rate.Points = append(rate.Points, chart.Point{X: at, Y: float64(len(all)) / interval.Seconds()})
			p99.Points = append(p99.Points, chart.Point{X: at, Y: report.Percentile(all, 99)})
		}
		return rate, p99
	}
	readRate, readLatency := lines(chart.Series{Name: "reads", Color: readColor}, false)
	writeRate, writeLatency := lines(chart.Series{Name: "writes"}, true)
	return []chart.Chart{
		t.chart("Throughput of the checking sessions", chart.Axis{Label: "operations per second"}, readRate, writeRate),
		t.chart("Latency of the checking sessions", chart.Axis{Label: "p99, ms", Log: true}, readLatency, writeLatency),
	}
}

// leaderChart draws a lane for each server, with a bar while that server leads.
func (t timeline) leaderChart(servers int, leaders []checks.LeaderObservation) chart.Chart {
	axis := chart.Axis{Label: "server id"}
	var lanes []chart.Series
	for i := range servers {
		axis.Ticks = append(axis.Ticks, chart.Tick{Value: float64(i + 1), Label: fmt.Sprint(i + 1)})
		lanes = append(lanes, serverSeries(i))
		lanes[i].Style = chart.Thick
	}
	for _, s := range leaderSpans(leaders, t.duration) {
		if s.leader > 0 {
			lane := &lanes[s.leader-1]
			y := float64(s.leader)
			lane.Points = append(lane.Points, chart.Point{X: s.from.Seconds(), Y: y}, chart.Point{X: s.to.Seconds(), Y: y}, chart.Point{Y: math.NaN()})
		}
	}
	return t.chart("Leader", axis, lanes...)
}

// resourceCharts draws each resource, with a line for each server.
func (t timeline) resourceCharts(samples []ResourceSample) (all []chart.Chart) {
	if len(samples) < 2 {
		return nil
	}
	for _, r := range resources {
		var lines []chart.Series
		for _, sample := range samples {
			for i, usage := range sample.ServerUsage {
				if i == len(lines) {
					lines = append(lines, serverSeries(i))
				}
				lines[i].Points = append(lines[i].Points, chart.Point{X: sample.At.Seconds(), Y: r.Value(usage)})
			}
		}
		all = append(all, t.chart("Between the faults: "+r.Name, chart.Axis{Label: r.Name}, lines...))
	}
	return all
}

// leaderSpan is a period during which the ensemble had the same leader, or no leader.
type leaderSpan struct {
	from, to time.Duration
	leader   int
}

// leaderSpans merges successive observations of the same leader into time spans. The last span lasts until end.
func leaderSpans(leaders []checks.LeaderObservation, end time.Duration) (all []leaderSpan) {
	for _, s := range leaders {
		if n := len(all); n > 0 && all[n-1].leader == s.LeaderID {
			continue
		} else if n > 0 {
			all[n-1].to = s.At
		}
		all = append(all, leaderSpan{s.At, end, s.LeaderID})
	}
	return all
}
