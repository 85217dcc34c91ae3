package chaos

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"time"

	g "maragu.dev/gomponents"

	"troupe/bench/internal/application"
	"troupe/bench/internal/chart"
)

const (
	timelineTitle  = "The command's sessions and ephemeral znodes"
	timelineLegend = "Faults are shaded. A session is solid while it is connected, hatched while it is disconnected, and ends with × if it has " +
		"expired. A znode has the number and colour of its owner, and is hatched while a sibling has a lower sequence number. " +
		"Point at a bar for details."
	maxZnodeLanes = 12
)

// timelineHTML draws the run until the command's exit.
func (a *ApplicationResult) timelineHTML(faults []FaultEvent) g.Node {
	lanes := chart.Lanes{Title: timelineTitle, Seconds: a.EndedAt.Seconds(), Lanes: []chart.Lane{sessionLane(a.timeline.Sessions)}}
	for _, f := range faultsUntil(faults, a.EndedAt) {
		lanes.Events = append(lanes.Events, chart.Bar{From: f.InjectedAt.Seconds(), To: f.RepairedAt.Seconds(), Label: f.name(), Tooltip: f.describe()})
	}
	legend := timelineLegend
	znodes := znodeLanes(a.timeline.Znodes)
	if len(znodes) > maxZnodeLanes {
		legend += fmt.Sprintf(" Only the first %d of %d paths are shown.", maxZnodeLanes, len(znodes))
		znodes = znodes[:maxZnodeLanes]
	}
	if a.timeline.Omitted > 0 {
		legend += fmt.Sprintf(" %d short bars are omitted.", a.timeline.Omitted)
	}
	lanes.Lanes = append(lanes.Lanes, znodes...)
	return g.Group{element("h2", timelineTitle), lanes.Figure(), paragraph(legend)}
}

func barOfSession(number int, span application.Span, subject string) chart.Bar {
	const darkColors = 9 // the labels are white
	return chart.Bar{From: span.From.Seconds(), To: span.To.Seconds(), Label: fmt.Sprint(number), Color: chart.Color((number - 1) % darkColors),
		Tooltip: fmt.Sprintf("%s, from %s to %s", subject, timestamp(span.From), timestamp(span.To))}
}

func sessionLane(sessions []application.SessionSpan) chart.Lane {
	lane := chart.Lane{Name: "sessions"}
	for _, s := range sessions {
		bar := barOfSession(s.Number, s.Span, fmt.Sprintf("session %d (%v)", s.Number, s.ID))
		bar.IsCrossed = s.HasExpired
		for _, gap := range s.Disconnected {
			bar.Hatched = append(bar.Hatched, [2]float64{gap.From.Seconds(), gap.To.Seconds()})
		}
		lane.Bars = append(lane.Bars, bar)
	}
	return lane
}

// znodeLanes returns a lane for each queue of sequential znodes, and for each pattern of the other names.
func znodeLanes(znodes []application.ZnodeSpan) (lanes []chart.Lane) {
	indexes := make(map[string]int)
	queueEnds := make(map[string]time.Duration) // by parent: when all earlier znodes are gone
	for _, z := range znodes {
		name := application.Printable(fmt.Sprintf("%.300s", z.Path))
		bar := barOfSession(z.Owner, z.Span, fmt.Sprintf("%s, owned by session %d", name, z.Owner))
		pattern := application.Pattern(name)
		if z.IsSequential {
			pattern = path.Join(path.Dir(name), "*")
			if end := queueEnds[pattern]; end > z.From {
				bar.Hatched = [][2]float64{{bar.From, min(end, z.To).Seconds()}}
			}
			queueEnds[pattern] = max(queueEnds[pattern], z.To)
		}
		if _, isKnown := indexes[pattern]; !isKnown {
			indexes[pattern] = len(lanes)
			lanes = append(lanes, chart.Lane{Name: name})
		}
		lane := &lanes[indexes[pattern]]
		lane.Bars = append(lane.Bars, bar)
		if lane.Name != name {
			lane.Name = pattern
		}
	}
	for _, lane := range lanes {
		slices.SortStableFunc(lane.Bars, func(a, b chart.Bar) int { return cmp.Compare(a.From, b.From) })
	}
	return lanes
}
