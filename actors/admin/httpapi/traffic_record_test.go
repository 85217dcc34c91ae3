package httpapi

import (
	"slices"
	"testing"
	"time"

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
