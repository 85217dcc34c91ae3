package httpapi

import (
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"troupe/actors/state"
	"troupe/wire"
)

// trafficRecord keeps the members' charts of the last hour. Each member has its own only in memory, so without this
// record its share would leave the charts when it dies or restarts, which is when people look at them.
type trafficRecord struct {
	mu       sync.Mutex
	byMember map[wire.ServerID][]trafficInterval // the oldest first; they do not overlap
}

type trafficInterval struct {
	from, to time.Time
	chartPoint
}

// memberCharts are the members' answers for one span.
type memberCharts struct {
	span     chartSpan
	at       time.Time
	byMember map[wire.ServerID][]*chartPoint // the latest first
}

func readCharts(span chartSpan, at time.Time, responses []memberResponse) memberCharts {
	charts := memberCharts{span: span, at: at, byMember: make(map[wire.ServerID][]*chartPoint)}
	for _, r := range responses {
		var overview struct{ Points []*chartPoint }
		if json.Unmarshal(r.body, &overview) == nil && len(overview.Points) == span.points { // a member with an error has no body
			charts.byMember[r.ID] = overview.Points
		}
	}
	return charts
}

// interval returns the time that the point with an index covers.
func (c memberCharts) interval(i int) (from, to time.Time) {
	to = c.at.Add(-time.Duration(i) * c.span.step())
	return to.Add(-c.span.step()), to
}

// add records the time that the record does not cover yet: after its end, and before its beginning.
func (t *trafficRecord) add(charts memberCharts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byMember == nil {
		t.byMember = make(map[wire.ServerID][]trafficInterval)
	}
	for id, points := range charts.byMember {
		known := t.byMember[id]
		var earlier, later []trafficInterval
		for i, p := range slices.Backward(points) {
			from, to := charts.interval(i)
			switch {
			case p == nil:
			case len(known) == 0:
				later = append(later, trafficInterval{from, to, *p})
			case to.After(known[len(known)-1].to):
				later = append(later, trafficInterval{laterTime(from, known[len(known)-1].to), to, *p})
			case !to.After(known[0].from):
				earlier = append(earlier, trafficInterval{from, to, *p})
			}
		}
		t.byMember[id] = slices.Concat(earlier, known, later)
	}
	for id, known := range t.byMember {
		t.byMember[id] = slices.DeleteFunc(known, func(one trafficInterval) bool { return charts.at.Sub(one.to) > time.Hour })
	}
	maps.DeleteFunc(t.byMember, func(_ wire.ServerID, known []trafficInterval) bool { return len(known) == 0 })
}

// addAnswers records the points in the members' answers to this server's queries.
func (t *trafficRecord) addAnswers(answers map[wire.ServerID]state.PeerTraffic) {
	for id, answer := range answers {
		var points []*chartPoint
		if json.Unmarshal(answer.Points, &points) == nil && len(points) == answerSpan.points { // a member that starts has none
			t.add(memberCharts{span: answerSpan, at: answer.ReceivedAt, byMember: map[wire.ServerID][]*chartPoint{id: points}})
		}
	}
}

// sum returns the ensemble's chart. Where a member gives no point, the record stands in.
func (t *trafficRecord) sum(charts memberCharts) []*chartPoint {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := make([]*chartPoint, charts.span.points)
	for i := range all {
		all[i] = charts.sumAt(i)
		from, to := charts.interval(i)
		for id, known := range t.byMember {
			if own := charts.byMember[id]; own != nil && own[i] != nil {
				continue
			}
			for _, one := range known {
				if overlap := earlierTime(to, one.to).Sub(laterTime(from, one.from)); overlap > 0 {
					all[i] = addPoint(all[i], one.chartPoint, overlap.Seconds()/charts.span.step().Seconds())
				}
			}
		}
	}
	return all
}

// sumAt adds up the answers for one point, and returns nil if none has it.
func (c memberCharts) sumAt(i int) (sum *chartPoint) {
	for _, points := range c.byMember {
		if points[i] != nil {
			sum = addPoint(sum, *points[i], 1)
		}
	}
	return sum
}

// addPoint adds a share of a point's rates to a sum, which may be nil, and keeps the higher latencies.
func addPoint(sum *chartPoint, p chartPoint, share float64) *chartPoint {
	if sum == nil {
		sum = new(chartPoint)
	}
	higher := func(a, b *float64) *float64 {
		if a == nil || b != nil && *b > *a {
			return b
		}
		return a
	}
	return &chartPoint{Reads: roundRate(sum.Reads + share*p.Reads), Writes: roundRate(sum.Writes + share*p.Writes),
		P50: higher(sum.P50, p.P50), P99: higher(sum.P99, p.P99)}
}

func earlierTime(a, b time.Time) time.Time {
	return slices.MinFunc([]time.Time{a, b}, time.Time.Compare)
}

func laterTime(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }
