//go:build integration

package load

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

// rowOf returns a report row in which each target has one sample for each of its given rates.
func rowOf(rates map[string][]float64) WorkloadResults {
	row := WorkloadResults{Workload: Set, Concurrency: Concurrency{1, 1}}
	for _, name := range []string{Troupe, Apache, ApacheNetty, NoOpBaseline} {
		if rates[name] == nil {
			continue
		}
		s := TargetSamples{Target: name}
		for _, r := range rates[name] {
			s.Samples = append(s.Samples, Sample{OpsPerSecond: r})
		}
		s.summarize()
		row.Targets = append(row.Targets, s)
	}
	return row
}

func TestRow_ThroughputRatioComparesMedians(t *testing.T) {
	row := rowOf(map[string][]float64{Troupe: {10, 50, 30}, Apache: {20, 1, 90}})
	if got := row.ThroughputRatio(Troupe, Apache); got != 1.5 {
		t.Errorf("ratio to Apache = %v, want 1.5", got)
	}
	if got := row.ThroughputRatio(Troupe, NoOpBaseline); got != 0 {
		t.Errorf("ratio to a target that was not measured = %v, want 0", got)
	}
}

func TestRow_ShowsSpreadTieDriftAndPlacement(t *testing.T) {
	row := rowOf(map[string][]float64{Troupe: {100, 100, 100}, Apache: {50, 80, 125}})
	row.Targets[0].ClientOn, row.Targets[1].ClientOn = "follower", "follower"
	const want = "0.80-2.00 client on a follower: troupe, apache; tie; drifts: apache"
	if got := row.FormatRatioSpread(Troupe, Apache) + " " + row.Notes(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSeries_SummarizeTakesMedians(t *testing.T) {
	s := rowOf(map[string][]float64{Troupe: {5, 3, 3.5, 2.75, 9, 9.25}}).Targets[0]
	if s.Median.OpsPerSecond != 4.25 || s.MinRate != 2.75 || s.MaxRate != 9.25 {
		t.Errorf("got %+v; want median 4.25, minimum 2.75, maximum 9.25", s)
	}
}

func TestReport_RendersAsMarkdown(t *testing.T) {
	r := Report{Settings: Settings{Servers: 1}, Rows: []WorkloadResults{rowOf(map[string][]float64{Troupe: {150}, Apache: {100}, NoOpBaseline: {200}})},
		Footprint: &Footprint{Znodes: 1000, DataBytes: 100, PathBytes: 20,
			Targets: []TargetFootprint{{Target: Troupe, EmptyRSS: 1 << 20, FilledRSS: 1<<20 + 500000, EmptyStartMillis: []float64{3, 1, 2}}}}}
	var b bytes.Buffer
	if err := r.Document().WriteMarkdown(&b); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(b.String(), "\n")
	for _, want := range []string{
		"| set, 1 synchronous client | 150 | 100 | 200 | 1.50 | 75 % | 1.50-1.50 |  |",
		"| resident, 1000 znodes of 100 B | 1.5 MiB, 500 B per znode, 380 beyond data and path |",
		"| start, empty | 2 ms |",
	} {
		if !slices.Contains(lines, want) {
			t.Errorf("not in the tables: %s\n%s", want, &b)
		}
	}
}

func TestParseConcurrency_AcceptsOnlySessionsTimesOutstanding(t *testing.T) {
	for text, want := range map[string]Concurrency{"1x1": {1, 1}, "10x40": {10, 40}} {
		if got, err := ParseConcurrency(text); err != nil || got != want {
			t.Errorf("%s: got %v, %v; want the shape of the test case", text, got, err)
		}
	}
	for _, text := range []string{"", "10", "x", "0x1", "1x0", "1x1x1", "1x", "99999x1", "-1x1", "1x99999"} {
		if got, err := ParseConcurrency(text); err == nil {
			t.Errorf("%q: got %v; want an error", text, got)
		}
	}
}

func TestSettings_SayFsyncOnOnlyIfThatIsKnown(t *testing.T) {
	for want, change := range map[string]func(*Options){
		"keys, fsync on.":     func(*Options) {},
		"keys, forceSync=no.": func(o *Options) { o.ExtraConfig = []string{"forceSync=no"} },
		"keys.":               func(o *Options) { o.ExternalServers = "zk:2181" },
	} {
		o := Defaults()
		change(&o)
		if s := settings(&o); !strings.Contains(s.Describe(), want) {
			t.Errorf("got %q, want %q", s.Describe(), want)
		}
	}
}

func TestReport_ComparesEachRowWithTheFasterZooKeeper(t *testing.T) {
	r := Report{Rows: []WorkloadResults{
		rowOf(map[string][]float64{Troupe: {600}, Apache: {100}, ApacheNetty: {300}}),
		rowOf(map[string][]float64{Troupe: {600}, Apache: {400}, ApacheNetty: {300}}),
	}}
	var b strings.Builder
	err := r.Document().WriteMarkdown(&b)
	for _, want := range []string{"| 2.00 | - | 2.00-2.00 | against apache-netty |", "| 1.50 | - | 1.50-1.50 | against apache |"} {
		if err != nil || !strings.Contains(b.String(), want) {
			t.Errorf("no %q (%v) in\n%s", want, err, &b)
		}
	}
}
