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

// add records the time that the record does not cover yet.
func (t *trafficRecord) add(charts memberCharts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byMember == nil {
		t.byMember = make(map[wire.ServerID][]trafficInterval)
	}
	recent := chartSpans[recentMinutes]
	for id, points := range charts.byMember {
		for i, p := range points {
			from, to := charts.interval(i)
			// Either kind of point would hide some of a member's outage.
			isPartial := slices.Contains(points[max(i-1, 0):min(i+2, len(points))], nil)
			isTooCoarse := charts.span.step() > recent.step() && charts.at.Sub(to) < recent.length
			if !isPartial && !isTooCoarse {
				t.byMember[id] = fillGaps(t.byMember[id], trafficInterval{from, to, *p})
			}
		}
	}
	for id, known := range t.byMember {
		t.byMember[id] = slices.DeleteFunc(known, func(one trafficInterval) bool { return charts.at.Sub(one.to) > time.Hour })
	}
	maps.DeleteFunc(t.byMember, func(_ wire.ServerID, known []trafficInterval) bool { return len(known) == 0 })
}

// fillGaps inserts those parts of an interval that the known ones do not cover.
func fillGaps(known []trafficInterval, one trafficInterval) []trafficInterval {
	i, _ := slices.BinarySearchFunc(known, one.from, func(k trafficInterval, at time.Time) int { return k.to.Compare(at) })
	for ; one.from.Before(one.to); i++ {
		if i == len(known) {
			return append(known, one)
		}
		if one.from.Before(known[i].from) {
			known = slices.Insert(known, i, trafficInterval{one.from, earlierTime(one.to, known[i].from), one.chartPoint})
		}
		one.from = known[i].to
	}
	return known
}

// addAnswers records the points in the members' answers to this server's queries. It returns the members that may have
// earlier points which the record lacks, as after this server's start, a pause or a partition.
func (t *trafficRecord) addAnswers(answers map[wire.ServerID]state.PeerTraffic) (incomplete []wire.ServerID) {
	for id, answer := range answers {
		var points []*chartPoint
		if json.Unmarshal(answer.Points, &points) != nil || len(points) != answerSpan.points { // a member that starts has none
			continue
		}
		if !slices.Contains(points, nil) && t.end(id).Before(answer.ReceivedAt.Add(-answerSpan.length)) {
			incomplete = append(incomplete, id)
		}
		t.add(memberCharts{span: answerSpan, at: answer.ReceivedAt, byMember: map[wire.ServerID][]*chartPoint{id: points}})
	}
	return incomplete
}

// end returns the time up to which a member's traffic is recorded; zero if none is.
func (t *trafficRecord) end(id wire.ServerID) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known := t.byMember[id]; len(known) > 0 {
		return known[len(known)-1].to
	}
	return time.Time{}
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
