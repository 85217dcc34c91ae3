package chaos

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"troupe/bench/checks"
	"troupe/bench/clients/history"
	"troupe/bench/report"
)

// The timeline is several charts above each other with the same time axis: throughput, latency, the servers' resources,
// and the leader. Coloured bars behind them show the faults.

const (
	pointInterval = 200 * time.Millisecond // time between two points of a line
	chartWidth    = 1200.0                 // width of the charts, in pixels
	margin        = 70.0                   // width of the left margin, for the axis labels
	chartHeight   = 120.0
	laneHeight    = 14.0
)

// chart is a chart of lines over time.
type chart struct {
	Title string
	Top   float64  // y coordinate of the chart
	Max   string   // label of the highest value
	Lines []string // points of SVG polylines
}

// bar is a rectangle in the report's timeline that covers a time span.
type bar struct {
	X, Y, Width, High float64
	Name, Text, Color string // Text is shown as the tooltip
}

// timeline is the layout of the SVG timeline in the HTML report.
type timeline struct {
	Width   float64
	Height  float64
	Names   float64 // y coordinate of the faults' names
	Left    float64 // x coordinate of the charts
	High    float64 // height of a chart
	Charts  []chart
	Faults  []bar   // bars that span the height of all charts
	Leaders []bar   // when each server led
	Lanes   []chart // labels of the servers in the chart of leaders
	Seconds []bar   // labels of the time axis
}

// newTimeline lays out a report's timeline.
func newTimeline(r *Report) *timeline {
	t := &timeline{Width: margin + chartWidth + 10, Left: margin, High: chartHeight}
	n := int(r.Duration/pointInterval) + 1
	done, slow := make([]float64, n), make([][]float64, n)
	for i := range r.ops {
		if o := &r.ops[i]; o.Outcome == history.Succeeded {
			at := int(o.End / pointInterval)
			done[at] += float64(time.Second) / float64(pointInterval)
			slow[at] = append(slow[at], report.Millis(o.End-o.Start))
		}
	}
	late := make([]float64, n)
	for i, all := range slow {
		late[i] = report.Percentile(all, 99)
	}
	x := func(at time.Duration) float64 { return margin + chartWidth*float64(at)/float64(r.Duration) }
	top := 40.0
	t.Charts = append(t.Charts, plot("operations a second", top, done))
	t.Names = top + chartHeight + 35 // put the fault names in the top of the latency chart, which is mostly empty
	t.Charts = append(t.Charts, plot("99 % within, ms", top+chartHeight+30, late))
	top += 2 * (chartHeight + 30)
	for _, w := range resources {
		if len(r.ResourceSamples) > 1 {
			t.Charts = append(t.Charts, r.resourceChart(w, top, x))
			top += chartHeight + 30
		}
	}
	for _, s := range leaderSpans(r.LeaderObservations, r.Duration) {
		if s.leader > 0 {
			t.Leaders = append(t.Leaders, bar{x(s.from), top + float64(s.leader-1)*(laneHeight+4), max(x(s.to)-x(s.from), 1), laneHeight, "",
				fmt.Sprintf("server %d leads from %.1f s to %.1f s", s.leader, s.from.Seconds(), s.to.Seconds()), ""})
		}
	}
	for i := range r.Servers {
		t.Lanes = append(t.Lanes, chart{Title: fmt.Sprintf("leads: %d", i+1), Top: top + float64(i)*(laneHeight+4)})
	}
	t.Height = top + float64(r.Servers)*(laneHeight+4) + 30
	for _, e := range r.FaultEvents {
		t.Faults = append(t.Faults, bar{x(e.InjectedAt), 20, max(x(e.RecoveredAt)-x(e.InjectedAt), 1), t.Height - 40, name(e.Fault, e.ConcurrentFault),
			fmt.Sprintf("%s, server %v, %.1f s to %.1f s, all served at %.1f s",
				name(e.Fault, e.ConcurrentFault), e.AffectedServers, e.InjectedAt.Seconds(), e.RepairedAt.Seconds(), e.RecoveredAt.Seconds()),
			fmt.Sprintf("hsl(%d 70%% 60%%)", slices.IndexFunc(Faults, func(f FaultInfo) bool { return f.Fault == e.Fault })*360/len(Faults))})
	}
	for s := time.Duration(0); s <= r.Duration; s += max((r.Duration / 12).Round(5*time.Second), time.Second) {
		t.Seconds = append(t.Seconds, bar{X: x(s), Y: t.Height - 8, Text: fmt.Sprintf("%.0f s", s.Seconds())})
	}
	return t
}

// plot returns a chart with one line through the values, which are 200 ms apart.
func plot(title string, top float64, values []float64) chart {
	highest := max(slices.Max(values), 1)
	var points strings.Builder
	for i, v := range values {
		fmt.Fprintf(&points, "%.1f,%.1f ", margin+chartWidth*float64(i)/math.Max(float64(len(values)-1), 1), top+chartHeight*(1-v/highest))
	}
	return chart{title, top, fmt.Sprintf("%.0f", highest), []string{points.String()}}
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
