package httpapi

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"troupe/actors/state"
	"troupe/wire"
)

func TestTrafficRecord_KeepsAMembersShareAfterItsDeathAndRestart(t *testing.T) {
	span, start := chartSpan{length: 20 * time.Second, points: 4}, time.Now()
	steady := func(reads float64) []*chartPoint { return slices.Repeat([]*chartPoint{{Reads: reads}}, span.points) }
	var record trafficRecord
	for _, step := range []struct {
		situation string
		after     time.Duration
		second    []*chartPoint
		want      []float64
	}{
		{situation: "alive", second: steady(100), want: []float64{101, 101, 101, 101}},
		{situation: "asked again", after: 2500 * time.Millisecond, second: steady(100), want: []float64{101, 101, 101, 101}},
		{situation: "dead", after: 10 * time.Second, want: []float64{1, 51, 101, 101}},
		{situation: "restarted", after: 15 * time.Second, second: []*chartPoint{{Reads: 7}, nil, nil, nil}, want: []float64{8, 1, 51, 101}},
		{situation: "long gone", after: 2 * time.Hour, want: []float64{1, 1, 1, 1}},
	} {
		charts := memberCharts{span: span, at: start.Add(step.after), byMember: map[wire.ServerID][]*chartPoint{1: steady(1)}}
		if step.second != nil {
			charts.byMember[2] = step.second
		}
		record.add(charts)
		var got []float64
		for _, p := range record.sum(charts) {
			got = append(got, p.Reads)
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("%s: reads = %v, want %v", step.situation, got, step.want)
		}
	}
	if len(record.byMember) != 1 {
		t.Errorf("the record has %d members after two hours, want 1", len(record.byMember))
	}
}

// The member has 10 reads a second, except during an outage. Charts of it arrive at random times, and a last one covers all.
func TestTrafficRecord_FillsItsGapsButNotAnOutage(t *testing.T) {
	const outageFrom, outageTo, end = 100 * time.Second, 160 * time.Second, 300 * time.Second
	start := time.Now()
	chartAt := func(span chartSpan, at time.Duration) memberCharts {
		points := make([]*chartPoint, span.points)
		for i := range points {
			to := at - time.Duration(i)*span.step()
			if to > 0 && (to > outageTo || to-span.step() < outageFrom) {
				points[i] = &chartPoint{Reads: 10}
			}
		}
		return memberCharts{span: span, at: start.Add(at), byMember: map[wire.ServerID][]*chartPoint{2: points}}
	}
	spans := []chartSpan{answerSpan, answerSpan, chartSpans["60"]}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var record trafficRecord
		for at := time.Duration(0); at < end; at += time.Duration(random.Int64N(int64(time.Minute))) {
			if at < outageFrom || at > outageTo+answerSpan.length {
				record.add(chartAt(spans[random.IntN(len(spans))], at))
			}
		}
		last := chartAt(chartSpans[recentMinutes], end)
		record.add(last)
		afterDeath := record.sum(memberCharts{span: last.span, at: last.at})
		for i, got := range afterDeath {
			to := end - time.Duration(i)*last.span.step()
			switch {
			case last.byMember[2][i] == nil:
				if got != nil {
					t.Fatalf("seed %d: %v reads at %v, during the outage", seed, got.Reads, to)
				}
			case to == outageFrom || to == outageTo+last.span.step(): // beside the outage
			case got == nil || got.Reads < 9.95 || got.Reads > 10.05:
				t.Fatalf("seed %d: the point at %v is %+v, want 10 reads", seed, to, got)
			}
		}
	}
}

func TestTrafficRecord_AsksForAWholeChartOnceAfterAGap(t *testing.T) {
	const young, old = `[{"reads":1},{"reads":1},null,null]`, `[{"reads":1},{"reads":1},{"reads":1},{"reads":1}]`
	var record trafficRecord
	at := time.Now()
	for _, step := range []struct {
		situation string
		after     time.Duration
		points    string
		want      bool
	}{
		{"the previous release", 0, "", false},
		{"another span", 0, `[{"reads":1}]`, false},
		{"the first answer of a running member", 0, old, true},
		{"the next answer", 14 * time.Second, old, false},
		{"after a partition", time.Minute, old, true},
		{"the answer after that", 10 * time.Second, old, false},
		{"after the member's restart", time.Minute, young, false},
		{"and its next answer", 10 * time.Second, old, false},
	} {
		at = at.Add(step.after)
		incomplete := record.addAnswers(map[wire.ServerID]state.PeerTraffic{2: {Points: json.RawMessage(step.points), ReceivedAt: at}})
		if got := slices.Contains(incomplete, 2); got != step.want {
			t.Errorf("%s: asks = %t, want %t", step.situation, got, step.want)
		}
	}
}

func TestTrafficRecord_TheHoursChartDoesNotHideAShortOutage(t *testing.T) {
	steady := func(minutes string, at time.Time) memberCharts {
		span := chartSpans[minutes]
		return memberCharts{span: span, at: at, byMember: map[wire.ServerID][]*chartPoint{2: slices.Repeat([]*chartPoint{{Reads: 10}}, span.points)}}
	}
	now := time.Now()
	recent, hour := steady(recentMinutes, now), steady("60", now)
	clear(recent.byMember[2][54:58])
	var record trafficRecord
	record.add(recent)
	record.add(hour)
	for i, p := range record.sum(recent) {
		if isOutage := recent.byMember[2][i] == nil; isOutage != (p == nil) {
			t.Errorf("point %d is %+v, and the member's own is %+v", i, p, recent.byMember[2][i])
		}
	}
	afterDeath := record.sum(memberCharts{span: hour.span, at: now})
	for i, p := range afterDeath[10:] {
		if p == nil || p.Reads != 10 {
			t.Errorf("point %d before the last five minutes is %+v, want 10 reads", i, p)
		}
	}
}
