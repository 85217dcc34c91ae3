//go:build integration

package sweep

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Run(m)) }

// brief returns the options of a short sweep over two ensemble sizes and two read percentages.
func brief(t *testing.T) Options {
	o := Defaults()
	o.EnsembleSizes, o.ReadPercents = []int{3, 1}, []int{100, 0}
	l := &o.LoadOptions
	l.Targets, l.ChildProcessBinary, l.Dir = []string{load.Troupe}, os.Args[0], t.TempDir()
	l.Rounds, l.Duration, l.Warmup, l.InitialWarmup, l.IdleWaitTimeout, l.Keys = 2, 5*time.Millisecond, 0, 0, 0, 20
	l.AutoWarmup = false
	l.ExtraConfig = []string{"peerTimeout=10000"} // long timeouts: a pause of seconds must not cause an election
	return o
}

// TestRun_MeasuresEveryEnsembleSize runs a short sweep. It makes no assertion about timings.
func TestRun_MeasuresEveryEnsembleSize(t *testing.T) {
	t.Parallel()
	o := brief(t)
	o.LoadOptions.Binary = servertest.TroupeBinary(t)
	var progress strings.Builder
	o.LoadOptions.Progress = &progress
	report, err := Run(wait.WithTimeout(t, 5*time.Minute), o)
	if err != nil {
		t.Fatal(err)
	}
	const steps = `(?s)^Measuring ensembles of 1, 3 servers with 0, 100 % reads\. This takes about \d+ seconds\.\n` +
		`.*\n\[1/4\] measured 1 server with 0 % reads; about \d+ \w+ left\n.*\n\[4/4\] measured 3 servers with 100 % reads\n$`
	if !regexp.MustCompile(steps).MatchString(progress.String()) {
		t.Errorf("the progress does not match %s:\n%s", steps, &progress)
	}
	if len(report.Sizes) != 2 || report.Sizes[0].Servers != 1 || report.Sizes[1].Servers != 3 ||
		!slices.Equal(report.ReadPercents(), []int{0, 100}) || report.Machine.ServerVersions[load.Troupe] == "" {
		t.Fatalf("got %+v; want every requested size and read percentage, and the server's version", report)
	}
	for _, size := range report.Sizes {
		for _, percent := range report.ReadPercents() {
			if s := size.SamplesOf(percent, load.Troupe); s == nil || len(s.Samples) != 2 || s.Median.Seconds <= 0 {
				t.Errorf("%d servers, %d %% reads: got %+v, want 2 measured samples", size.Servers, percent, s)
			}
		}
	}
	if left, err := os.ReadDir(o.LoadOptions.Dir); err != nil || len(left) > 0 {
		t.Errorf("the directory still has %v (error %v), want it empty", left, err)
	}
	checkJSON(t, report)
}

// TestRun_BenchmarksAnExternalServer loads a server that runs already.
func TestRun_BenchmarksAnExternalServer(t *testing.T) {
	t.Parallel()
	server, err := servers.Start(t.Context(), servers.ServerSpec{Kind: servers.Troupe, Dir: t.TempDir(), Binary: servertest.TroupeBinary(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Kill(); err != nil {
			t.Error(err)
		}
	})
	o := brief(t)
	o.LoadOptions.ExternalServers = server.Addr
	report, err := Run(wait.WithTimeout(t, 5*time.Minute), o)
	if err != nil {
		t.Fatal(err)
	}
	if len(report.Sizes) != 1 || report.Sizes[0].Servers != 1 || !slices.Equal(report.Targets(), []string{load.ExternalTarget}) {
		t.Errorf("got %+v; want one size and only the connected target", report)
	}
	if report.Sizes[0].QuorumUnknown {
		t.Error("got an unknown quorum, want a standalone server")
	}
}

func checkJSON(t *testing.T, found *Report) {
	t.Helper()
	var b bytes.Buffer
	if err := report.WriteJSON(&b, found); err != nil {
		t.Fatal(err)
	}
	again, err := ReadJSON(&b)
	if err != nil {
		t.Fatal(err)
	}
	if !found.StartTime.Equal(again.StartTime) {
		t.Errorf("StartTime is %v, but %v after a JSON round trip", found.StartTime, again.StartTime)
	}
	again.StartTime = found.StartTime // copied, because the monotonic clock reading does not survive JSON
	if !reflect.DeepEqual(found, again) {
		t.Errorf("JSON round trip:\ngot  %+v\nwant %+v", again, found)
	}
	if r, err := ReadJSON(strings.NewReader("{}")); err == nil {
		t.Errorf("a file without results was read as %+v, want an error", r)
	}
}

func TestRun_RefusesBadOptions(t *testing.T) {
	for name, change := range map[string]func(*Options){
		"no server":      func(o *Options) { o.EnsembleSizes = []int{0} },
		"no size":        func(o *Options) { o.EnsembleSizes = nil },
		"a size twice":   func(o *Options) { o.EnsembleSizes = []int{3, 3} },
		"many servers":   func(o *Options) { o.EnsembleSizes = []int{99} },
		"many observers": func(o *Options) { o.ObserverCounts = []int{0, 99} },
		"tiny quota":     func(o *Options) { o.LoadOptions.CPUQuota = 0.001 },
		"no share":       func(o *Options) { o.ReadPercents = nil },
		"101 % reads":    func(o *Options) { o.ReadPercents = []int{101} },
		"two shapes":     func(o *Options) { o.LoadOptions.ConcurrencyLevels = load.ConcurrencyLevels },
		"unknown target": func(o *Options) { o.LoadOptions.Targets = []string{"etcd"} },
	} {
		o := brief(t)
		change(&o)
		if _, err := Run(t.Context(), o); err == nil {
			t.Errorf("%s: accepted; want an error", name)
		}
	}
}

func TestReport_RendersAsMarkdown(t *testing.T) {
	r := Report{}
	for _, servers := range []int{1, 3, 7} {
		rate := 700 - 100*float64(servers)
		row := load.WorkloadResults{Workload: load.MixedWorkload(0), Concurrency: load.Concurrency{Sessions: 2, Outstanding: 3}}
		row.Targets = []load.TargetSamples{
			{Target: load.Troupe, MinRate: 1, MaxRate: 9999, Median: load.Sample{OpsPerSecond: 2 * rate, ServerCPU: 20, P50: 50, P99: 99}},
			{Target: load.Apache, Median: load.Sample{OpsPerSecond: rate, ServerCPU: 80}},
		}
		if servers == 7 {
			row.Targets[0].Median.OpsPerSecond = 600
			row.Targets = row.Targets[:1]
		}
		r.Sizes = append(r.Sizes, EnsembleSizeResult{Servers: servers, Rows: []load.WorkloadResults{row}})
	}
	var b bytes.Buffer
	if err := r.Document().WriteMarkdown(&b); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(b.String(), "\n")
	for _, want := range []string{
		"| troupe, ops/s | 0 % reads |", "| 1 server | 1200 |", "| 3 servers | 800 |", "| 7 servers | 600 |",
		"| troupe/apache | 0 % reads |", "| 1 server | 2.00 |", "| 7 servers | - |",
		"| apache, server CPU us/op | 0 % reads |", "| 3 servers | 80.0 |",
		"Writes lost from 3 to 7 servers, troupe: 25 %. That is within the spread: a tie.",
		"| 3 | 0 % | troupe | 800 | 1-9999 | 50 | 0 | 99 | 0 | 20.0 | 0.0 | 0.00 |",
	} {
		if !slices.Contains(lines, want) {
			t.Errorf("not in the tables: %s\n%s", want, &b)
		}
	}
	if strings.Contains(b.String(), "7 servers, apache") {
		t.Error("a throughput drop is shown for a target that was not measured")
	}
	r.brief = true
	b.Reset()
	if err := r.Document().WriteMarkdown(&b); err != nil || !strings.Contains(b.String(), "\n| 3 servers | 800 |\n") {
		t.Errorf("a quick sweep lacks the table that scripts read (%v):\n%s", err, &b)
	}
}

func TestRun_ReturnsTheFinishedMeasurementsWithAnError(t *testing.T) {
	t.Parallel()
	o := brief(t)
	o.LoadOptions.Binary = servertest.TroupeBinary(t)
	o.LoadOptions.Progress = io.Discard
	if err := os.WriteFile(filepath.Join(o.LoadOptions.Dir, "servers-3"), nil, 0o600); err != nil { // in place of a directory
		t.Fatal(err)
	}
	report, err := Run(wait.WithTimeout(t, 5*time.Minute), o)
	if !errors.Is(err, load.ErrIncomplete) || len(report.Sizes) != 1 {
		t.Fatalf("got %+v, %v; want the results of one server, and an ErrIncomplete", report, err)
	}
	report.Sizes = append(report.Sizes, EnsembleSizeResult{Servers: 3, Rows: report.Sizes[0].Rows[:1]}) // as after a failure between rows
	var tables strings.Builder
	if err := report.Document().WriteMarkdown(&tables); err != nil || !regexp.MustCompile(`\| 3 servers \| \d+ \| - \|`).MatchString(tables.String()) {
		t.Errorf("got %v, want a table with a missing cell:\n%s", err, &tables)
	}
}

func TestRun_InterleavesSizesWithObservers(t *testing.T) {
	t.Parallel()
	o := brief(t)
	o.LoadOptions.Binary = servertest.TroupeBinary(t)
	o.EnsembleSizes = []int{1}
	o.ObserverCounts = []int{1, 0}
	o.InterleaveSizes = true
	r, err := Run(wait.WithTimeout(t, 5*time.Minute), o)
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Sizes) != 2 || r.Sizes[1].Name() != "1 voter + 1 observer" || r.Settings.Rounds != 2 {
		t.Fatalf("got %+v, want two rounds without and with an observer", r)
	}
	for _, size := range r.Sizes {
		for _, s := range size.SamplesOf(0, load.Troupe).Samples {
			if s.BusiestCPU > s.ServerCPU || s.BusiestCPU < s.ServerCPU/float64(size.Members()) {
				t.Errorf("%s: the busiest server has %v of %v µs, want between the mean and the sum", size.Name(), s.BusiestCPU, s.ServerCPU)
			}
		}
	}
}
