//go:build integration

package load_test

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/command"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// TestMain also lets this test binary act as the baseline server ("bench ceiling-server"). It uses a small journal,
// which is preallocated faster.
func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == "bench" {
		cmd := command.New(nil)
		cmd.SetArgs(append(os.Args[2:], "--journal=1000000"))
		if err := cmd.Execute(); err != nil {
			os.Exit(1)
		}
		return
	}
	servertest.SetParallelism(4)
	os.Exit(servertest.Run(m))
}

// all has every kind of workload.
var all = []load.Workload{load.Connect, load.Get, load.Set, load.Create, load.Delete, load.Exists, load.GetChildren, load.Multi, load.Sync,
	load.MixedWorkload(50)}

// brief returns the options of the shortest run that covers every feature.
func brief(t *testing.T, targets ...string) load.Options {
	o := load.Defaults()
	o.Targets, o.ChildProcessBinary, o.Dir = targets, os.Args[0], t.TempDir()
	o.Rounds, o.Duration, o.Warmup, o.InitialWarmup, o.IdleWaitTimeout = 2, 5*time.Millisecond, 0, 0, 0
	o.AutoWarmup = false
	o.ConcurrencyLevels = []load.Concurrency{{1, 1}, {3, 5}}
	o.Keys, o.Znodes, o.JVMHeap = 20, 200, "128m"
	return o
}

// TestRun_MeasuresEveryWorkload runs every workload briefly, and reads the results back. It makes no assertion about
// timings.
func TestRun_MeasuresEveryWorkload(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := brief(t, load.Troupe, load.NoOpBaseline)
	o.Binary, o.Workloads = servertest.TroupeBinary(t), all
	var progress bytes.Buffer
	o.Progress = &progress
	report, err := runUntilMeasured(wait.WithTimeout(t, 5*time.Minute), o)
	if err != nil {
		t.Fatalf("%v\n%s", err, &progress)
	}
	checkRows(t, report, o)
	f := report.Footprint
	if f == nil || len(f.Targets) != 1 || f.PathBytes < 10 {
		t.Fatalf("footprint %+v; want one target and paths of at least 10 bytes", f)
	}
	for _, of := range f.Targets {
		if of.EmptyRSS <= 0 || of.FilledRSS <= 0 || of.RestartedRSS <= 0 || of.CreatesPerSecond <= 0 ||
			len(of.EmptyStartMillis) != o.Rounds || len(of.CleanStartMillis) != o.Rounds || len(of.CrashStartMillis) != o.Rounds {
			t.Errorf("footprint %+v; want memory results and one startup time per round", of)
		}
	}
	checkFormats(t, report)
}

// runUntilMeasured repeats a benchmark with longer runs until one has completed an operation, which on a busy machine can
// take more than the few milliseconds of a brief run.
func runUntilMeasured(ctx context.Context, o load.Options) (*load.Report, error) {
	for ; ; o.Duration *= 4 {
		report, err := load.Run(ctx, o)
		if err != nil {
			return nil, err
		}
		for _, row := range report.Rows {
			for _, s := range row.Targets {
				if s.Median.Ops > 0 {
					return report, nil
				}
			}
		}
	}
}

// checkRows fails the test if the report lacks a workload, or has inconsistent results. All targets in these tests are
// standalone servers.
func checkRows(t *testing.T, report *load.Report, o load.Options) {
	t.Helper()
	if len(report.Rows) != len(o.Workloads)*len(o.ConcurrencyLevels) {
		t.Fatalf("got %d rows; want one per workload and shape", len(report.Rows))
	}
	total := uint64(0)
	for _, row := range report.Rows {
		for _, s := range row.Targets {
			m := s.Median
			if len(s.Samples) != o.Rounds || m.Seconds <= 0 || m.P99 < m.P50 || m.Max < m.P99 ||
				s.MinRate > m.OpsPerSecond || s.MaxRate < m.OpsPerSecond || m.LeaderCPU != 0 {
				t.Errorf("%s %s: %+v; want consistent statistics", row.Workload, row.Concurrency, s)
			}
			// On a busy machine, one short run may complete no operation, so only the total over all runs must be
			// positive.
			total += m.Ops
			if m.Ops > 0 && (m.P50 <= 0 || m.ClientCPU <= 0 || m.OpsPerSecond <= 0) {
				t.Errorf("%s %s: %+v; want positive latency, CPU time and rate", row.Workload, row.Concurrency, s)
			}
		}
	}
	if total == 0 {
		t.Error("no run completed an operation, want at least one")
	}
}

// checkFormats writes the report as JSON and as Markdown, and reads the JSON back.
func checkFormats(t *testing.T, r *load.Report) {
	t.Helper()
	var asJSON, asMarkdown bytes.Buffer
	if err := report.WriteJSON(&asJSON, r); err != nil {
		t.Fatal(err)
	}
	again, err := report.ReadJSON[load.Report](&asJSON)
	if err != nil {
		t.Fatal(err)
	}
	if !r.StartTime.Equal(again.StartTime) {
		t.Errorf("StartTime is %v, but %v after a JSON round trip", r.StartTime, again.StartTime)
	}
	again.StartTime = r.StartTime // copied, because the monotonic clock reading does not survive JSON
	if !reflect.DeepEqual(r, again) {
		t.Errorf("JSON round trip:\ngot  %+v\nwant %+v", again, r)
	}
	if err := r.Document().WriteMarkdown(&asMarkdown); err != nil {
		t.Fatal(err)
	}
	columns := 0
	for line := range strings.Lines(asMarkdown.String()) {
		n := strings.Count(line, "|")
		if n > 0 && columns > 0 && n != columns {
			t.Errorf("got %d columns, want %d: %s", n-1, columns-1, line)
		}
		columns = n
	}
	for _, row := range r.Rows {
		if want := fmt.Sprintf("| %s, %s |", row.Workload, row.Concurrency); !strings.Contains(asMarkdown.String(), want) {
			t.Errorf("no %q in the tables", want)
		}
	}
}

// TestRun_LeavesNoZnodesOnAnExternalServer loads a server that runs already, and leaves no znodes there.
func TestRun_LeavesNoZnodesOnAnExternalServer(t *testing.T) {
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
	o.ExternalServers, o.Rounds, o.Workloads, o.ZipfExponent = server.Addr, 1, all, 1
	report, err := runUntilMeasured(wait.WithTimeout(t, 5*time.Minute), o)
	if err != nil {
		t.Fatal(err)
	}
	checkRows(t, report, o)
	if report.Footprint != nil {
		t.Error("the report has memory results for an external server, want none")
	}
	checkFormats(t, report)
	answer, err := server.FourLetterWord(t.Context(), "srvr")
	if err != nil || !strings.Contains(answer, "Node count: 5\n") {
		t.Errorf("want the five znodes of an empty server: %s, %v", answer, err)
	}
}

// TestRunClickHouse_MeasuresKeeperWorkloads: no request of any of these loads fails, and each has its line in the table.
func TestRunClickHouse_MeasuresKeeperWorkloads(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := brief(t, load.Troupe)
	o.Binary, o.Workloads, o.ConcurrencyLevels = servertest.TroupeBinary(t), load.ClickHouseWorkloads, []load.Concurrency{{Sessions: 6, Outstanding: 2}}
	o.Rounds, o.Duration, o.ClickHouseProductionScale, o.Znodes = 1, 50*time.Millisecond, 0.005, 0
	report, err := load.RunClickHouse(wait.WithTimeout(t, 5*time.Minute), o)
	if err != nil {
		t.Fatal(err)
	}
	checkRows(t, report.Report, o)
	var table strings.Builder
	if err := report.Document().WriteMarkdown(&table); err != nil {
		t.Fatal(err)
	}
	for _, w := range load.ClickHouseWorkloads {
		if !regexp.MustCompile(`(?m)^\| ` + string(w) + ` \|.* \| 0 \| - \| - \| [^|]*\|$`).MatchString(table.String()) {
			t.Errorf("want a line for %s with 0 errors in\n%s", w, &table)
		}
	}
}

func TestRun_SupportsAFixedRate(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := brief(t, load.NoOpBaseline)
	o.Rate, o.Workloads, o.Servers = 2000, all, 3
	report, err := runUntilMeasured(wait.WithTimeout(t, 5*time.Minute), o)
	if err != nil {
		t.Fatal(err)
	}
	checkRows(t, report, o)
	for _, row := range report.Rows {
		for _, s := range row.Targets[0].Samples {
			if row.Workload != load.Connect && float64(s.Ops) > o.Rate*s.Seconds+1 { // the rate limit does not apply to the connect workload
				t.Errorf("%s: %d requests in %v s exceed the fixed rate", row.Workload, s.Ops, s.Seconds)
			}
		}
	}
}

// TestRun_SupportsBursts runs a bursty load, and checks that the report shows where Troupe's slow requests spent their
// time.
func TestRun_SupportsBursts(t *testing.T) {
	t.Parallel()
	o := brief(t, load.Troupe)
	o.Binary, o.Workloads, o.ConcurrencyLevels = servertest.TroupeBinary(t), []load.Workload{load.Set}, []load.Concurrency{{Sessions: 20, Outstanding: 5}}
	o.Duration, o.BurstInterval, o.SlowRequestMillis, o.Znodes = 100*time.Millisecond, 20*time.Millisecond, 1, 0
	for ctx, told := wait.WithTimeout(t, 5*time.Minute), false; !told; o.ValueBytes *= 2 { // repeat with larger values until a set is slow enough to be logged
		o.Dir = t.TempDir()
		report, err := runUntilMeasured(ctx, o)
		if err != nil {
			t.Fatalf("with values of %d bytes: %v", o.ValueBytes, err)
		}
		checkRows(t, report, o)
		checkFormats(t, report)
		told = slices.ContainsFunc(report.Rows[0].Targets[0].Samples, func(s load.Sample) bool {
			return s.SlowRequestStats != nil && s.SlowRequestStats.Requests > 0
		})
	}
}

func TestRun_RefusesBadOptions(t *testing.T) {
	for name, change := range map[string]func(*load.Options){
		"no target":      func(o *load.Options) { o.Targets = nil },
		"unknown target": func(o *load.Options) { o.Targets = []string{"etcd"} },
		"the same twice": func(o *load.Options) { o.Targets = []string{load.NoOpBaseline, load.NoOpBaseline} },
		"no rounds":      func(o *load.Options) { o.Rounds = 0 },
		"no time":        func(o *load.Options) { o.Duration = 0 },
		"value too long": func(o *load.Options) { o.ValueBytes = 1 << 20 },
		"multi too long": func(o *load.Options) { o.Workloads, o.ValueBytes = all, 100<<10 },
		"negative skew":  func(o *load.Options) { o.ZipfExponent = -1 },
		"rate too high":  func(o *load.Options) { o.Rate = 1e9 },
		"negative keys":  func(o *load.Options) { o.Keys = -1 },
		"no processors":  func(o *load.Options) { o.CPUs = -1 },
		"no number":      func(o *load.Options) { o.CPUs = math.NaN() },
		"processors":     func(o *load.Options) { o.CPUs = 1e6 },
		"not its server": func(o *load.Options) { o.ExternalServers, o.CPUs = "127.0.0.1:1", 1 },
		"burst and rate": func(o *load.Options) { o.BurstInterval, o.Rate = time.Second, 10 },
		"negative burst": func(o *load.Options) { o.BurstInterval = -time.Second },
		"negative slow":  func(o *load.Options) { o.SlowRequestMillis = -1 },
	} {
		o := brief(t, load.NoOpBaseline)
		change(&o)
		if _, err := load.Run(t.Context(), o); err == nil {
			t.Errorf("%s: accepted; want an error", name)
		}
	}
}

// TestRun_UnreachableServerIsNamedInTheError: the error names the address that does not answer.
func TestRun_UnreachableServerIsNamedInTheError(t *testing.T) {
	t.Parallel()
	o := brief(t)
	o.ExternalServers = "127.0.0.1:1"
	if _, err := load.Run(wait.WithTimeout(t, 5*time.Minute), o); err == nil || !strings.Contains(err.Error(), "127.0.0.1:1") {
		t.Fatalf("got %v; want an error that names the unreachable address", err)
	}
}

// TestRun_AddsTheRoundTripBetweenServers checks only a lower bound on the latency, which no load on the machine can break.
func TestRun_AddsTheRoundTripBetweenServers(t *testing.T) {
	t.Parallel()
	o := brief(t, load.Troupe)
	o.Binary, o.Servers, o.Rounds, o.Keys = servertest.TroupeBinary(t), 3, 1, 1
	o.Workloads, o.ConcurrencyLevels = []load.Workload{load.Set}, []load.Concurrency{{1, 1}}
	o.RoundTrip, o.ClientsOn = 10*time.Millisecond, load.OnLeader
	var result load.Sample
	for o.Duration = 250 * time.Millisecond; result.Ops == 0; o.Duration *= 4 { // a stalled machine may complete no write
		o.Dir = t.TempDir()
		r, err := load.Run(wait.WithTimeout(t, 5*time.Minute), o)
		if err != nil {
			t.Fatal(err)
		}
		result = r.Rows[0].Targets[0].Median
	}
	if got := result.P50; got < 0.99*report.Micros(o.RoundTrip) {
		t.Errorf("median latency = %v µs, want at least the round trip of %v", got, o.RoundTrip)
	}
	o.Servers = 1
	if _, err := load.Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "--servers 3") {
		t.Errorf("error for a standalone server = %v, want advice to use an ensemble", err)
	}
}

// TestRunLargeValues_MeasuresEverySize makes no assertion about timings.
func TestRunLargeValues_MeasuresEverySize(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	o := load.LargeValuesOptions{Options: brief(t, load.Troupe), EnsembleSizes: []int{1}, ValueSizes: []int{10_000, 1_000_000}}
	o.Binary = servertest.TroupeBinary(t)
	o.Workloads = []load.Workload{load.Set}
	o.Keys = 2
	r, err := load.RunLargeValues(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	var table bytes.Buffer
	if err := r.Document().WriteMarkdown(&table); err != nil {
		t.Fatal(err)
	}
	for _, row := range []string{"\n| 1 | 10000 | ", "\n| 1 | 1000000 | "} {
		if !strings.Contains(table.String(), row) {
			t.Errorf("no row begins with %q in:\n%s", row, &table)
		}
	}
}

func TestRunIdle_MeasuresAnEnsembleWithTLSAndAnObserver(t *testing.T) {
	t.Parallel()
	o := brief(t, load.Troupe)
	o.Binary = servertest.TroupeBinary(t)
	ensemble := load.IdleEnsemble{Voters: 2, Observers: 1, RSABits: 2048}
	r, err := load.RunIdle(wait.WithTimeout(t, 5*time.Minute), o, []load.IdleEnsemble{ensemble})
	if err != nil || len(r.Rows) != 1 || len(r.Rows[0].CPUPercent) != 1 {
		t.Fatalf("got %+v, %v; want one result", r, err)
	}
	config, err := os.ReadFile(o.Dir + "/0/troupe/server.3/zoo.cfg")
	if !bytes.Contains(config, []byte("sslQuorum=true")) || !bytes.Contains(config, []byte("peerType=observer")) {
		t.Errorf("got %s (%v), want an observer with TLS", config, err)
	}
}
