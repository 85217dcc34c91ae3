//go:build integration

package scenario

import (
	"bytes"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
)

func TestMain(m *testing.M) {
	servertest.SetParallelism(3)
	os.Exit(servertest.Run(m))
}

func TestReport_ComparesMediansWithApache(t *testing.T) {
	r := &Report{EnsembleSize: 1}
	for _, v := range []float64{30, 10, 20} {
		r.add("fan-out", "troupe", []Result{{"last of 1000 told", "ms", v}})
		r.add("fan-out", "apache", []Result{{"last of 1000 told", "ms", 4 * v}, {"something else", "ms", v}})
	}
	if len(r.Rows) != 2 || math.Abs(r.Rows[0].RatioToApache()-0.25) > 1e-9 || r.Rows[1].RatioToApache() != 0 {
		t.Fatalf("got %+v; want two rows with ratios 0.25 and 0", r.Rows)
	}
	var b bytes.Buffer
	const want = "| fan-out | last of 1000 told, ms | 20.0 (10.0 to 30.0) | 80.0 (40.0 to 120) | - | 0.25 | - |\n"
	if err := r.Document().WriteMarkdown(&b); err != nil || !strings.Contains(b.String(), want) {
		t.Errorf("%v: got %s; want the row %s", err, &b, want)
	}
}

func TestOptions_CheckRejectsInvalidValues(t *testing.T) {
	for name, spoil := range map[string]func(o *Options){
		"target twice": func(o *Options) { o.Targets = []string{"troupe", "troupe"} },
		"target":       func(o *Options) { o.Targets = []string{"etcd"} },
		"the ceiling":  func(o *Options) { o.Targets, o.Scenarios = []string{"ceiling"}, []string{"sessions"} },
		"scenario":     func(o *Options) { o.Scenarios = []string{"rain"} },
		"no target":    func(o *Options) { o.Targets = nil },
		"servers":      func(o *Options) { o.EnsembleSize = 0 },
		"watchers":     func(o *Options) { o.Watchers = []int{0} },
		"sessions":     func(o *Options) { o.Sessions = 0 },
		"shrinking":    func(o *Options) { o.Znodes = []int{10, 5} },
		"no time":      func(o *Options) { o.Duration = 0 },
		"too few":      func(o *Options) { o.Scenarios = []string{"rejoin"} },
		"no rate":      func(o *Options) { o.Targets, o.Scenarios = []string{"troupe"}, []string{"checkpoints"} },
	} {
		o := Defaults()
		spoil(&o)
		if _, err := Run(t.Context(), o); err == nil {
			t.Errorf("%s: accepted; want an error", name)
		}
	}
}

// TestRun_MeasuresScenariosOnRealServers runs some scenarios with real servers and small sizes. It makes no assertion
// about timings.
func TestRun_MeasuresScenariosOnRealServers(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts real servers")
	}
	binary := servertest.TroupeBinary(t)
	small := Defaults()
	small.Targets, small.Rounds, small.Binary, small.ChildProcessBinary = []string{"troupe", "ceiling"}, 1, binary, binary
	small.Watchers, small.Sessions, small.Znodes = []int{7}, 20, []int{10, 50}
	small.OverloadKinds = []string{"writes-share", "long-lists"}
	small.Rate, small.Duration, small.StableMemoryTimeout = 500, 300*time.Millisecond, 300*time.Millisecond
	small.ExtraConfig = []string{"peerTimeout=10000"} // long timeouts: a pause of seconds must not cause an election
	for _, test := range []struct {
		scenario string
		servers  int
		rows     int
	}{{"fan-out", 3, 2}, {"trees", 1, 2 + 2*3}, {"overload", 1, 1 + 3}} {
		t.Run(test.scenario, func(t *testing.T) {
			t.Parallel()
			o := small
			o.Scenarios, o.EnsembleSize, o.Dir = []string{test.scenario}, test.servers, t.TempDir()
			r, err := Run(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			if len(r.Rows) != test.rows {
				t.Errorf("got %d rows: %+v; want the row count of the test case", len(r.Rows), r.Rows)
			}
			for _, row := range r.Rows {
				targets := 1
				if test.scenario == "fan-out" {
					targets = 2
				}
				for _, v := range row.ValuesByTarget {
					if len(row.ValuesByTarget) != targets || len(v) != 1 || v[0] <= 0 && row.Unit == "ms" {
						t.Errorf("got %+v; want one positive value per target", row)
					}
				}
			}
		})
	}
}
