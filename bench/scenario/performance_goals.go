package scenario

import (
	"fmt"
	"strings"

	"troupe/bench/load"
	"troupe/bench/report"
)

// goals holds the project's performance goals: the upper limit of each result, as a fraction of Apache ZooKeeper's. A *
// in a result's name matches any text.
var goals = []struct {
	scenario, name string
	most           float64
}{
	{"fan-out", "last of 1000 told", 1.0 / 3},
	{"sessions", "10000 sessions: memory of each", 1.0 / 2},
	{"trees", "start, empty", 1.0 / 5},
	{"trees", "memory, empty", 0.4},
	{"trees", "200000 znodes: start after kill -9", 1.0 / 4},
	{"trees", "200000 znodes: memory of each", 0.3},
	{"checkpoints", "1000000 znodes, *: p99.9", 1.0 / 5},
}

// maxFanOutOverBaseline is the target for the time of a watch fan-out, as a multiple of the no-op baseline's time. The baseline
// only writes the events to the sockets.
const maxFanOutOverBaseline = 1.25

// goal returns the row's performance target as a fraction of Apache's result, and reports whether the row has one.
func (r *MetricResults) goal() (most float64, is bool) {
	for _, a := range goals {
		begin, end, star := strings.Cut(a.name, "*")
		if r.Scenario == a.scenario && (r.Name == a.name || star && strings.HasPrefix(r.Name, begin) && strings.HasSuffix(r.Name, end)) {
			return a.most, true
		}
	}
	return 0, false
}

// goalCell returns the table cell with the row's target and whether it is met; "-" if it has none.
func (r *MetricResults) goalCell() string {
	if cell, is := r.absoluteGoalCell(); is {
		return cell
	}
	if r.Scenario == "fan-out" && strings.HasSuffix(r.Name, " told") && r.share() > 0 {
		if times := 1 / r.share(); times > maxFanOutOverBaseline {
			return fmt.Sprintf("<= %.2f x the ceiling: not met (%.2f)", maxFanOutOverBaseline, times)
		}
		return fmt.Sprintf("<= %.2f x the ceiling: met (%.2f)", maxFanOutOverBaseline, 1/r.share())
	}
	aim, is := r.goal()
	if !is {
		return "-"
	}
	switch ratio := r.RatioToApache(); {
	case ratio == 0:
		return fmt.Sprintf("<= %.2f", aim)
	case ratio <= aim:
		return fmt.Sprintf("<= %.2f: met", aim)
	}
	return fmt.Sprintf("<= %.2f: not met", aim)
}

// absoluteGoalCell returns the table cell for a row whose target is an absolute value rather than a ratio to Apache, as
// in the overload and large-scale scenarios. It reports whether the row has such a target.
func (r *MetricResults) absoluteGoalCell() (cell string, is bool) {
	var least, most float64
	switch limit, sized := r.sizeTarget(); {
	case sized:
		most, cell = limit, fmt.Sprintf("<= %g %s", limit, r.Unit)
	case r.Scenario == "overload" && r.Unit == "ms":
		most, cell = 25, "<= 25 ms"
	case r.Scenario == "overload" && r.Unit == "%":
		least, most, cell = 40, 60, "40 to 60 %"
	default:
		return "", false
	}
	if len(r.ValuesByTarget[load.Troupe]) == 0 {
		return cell, true
	}
	if v := report.Median(r.ValuesByTarget[load.Troupe]); v < least && least > 0 || v > most {
		return cell + ": not met", true
	}
	return cell + ": met", true
}
