//go:build integration

package chaos

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/history"
)

func TestPlan_IsDeterministicPerSeed(t *testing.T) {
	faults := Defaults().Faults
	a, b := PlanFaults(1, faults, 10*time.Minute), PlanFaults(1, faults, 10*time.Minute)
	if !reflect.DeepEqual(a, b) {
		t.Error("two plans from the same seed differ, want them equal")
	}
	if reflect.DeepEqual(a, PlanFaults(2, faults, 10*time.Minute)) {
		t.Error("the plans from two seeds are equal, want them to differ")
	}
	seen, together := make(map[Fault]bool), 0
	for _, s := range a {
		seen[s.Fault] = true
		if s.ConcurrentFault != "" {
			together++
			if s.ConcurrentFault == s.Fault || s.ConcurrentFault.info().has(traitExclusive) || s.Fault.info().has(traitExclusive) {
				t.Errorf("step %+v combines faults that must not overlap", s)
			}
		}
		if s.PauseBefore < shortestCalm || s.PauseBefore > longestCalm || s.Duration < minFaultDuration || s.Duration > maxPause ||
			s.Duration > maxFaultDuration && !s.Fault.info().has(traitPauses|traitSilencesPeers) {
			t.Errorf("step %+v, want its durations within the bounds", s)
		}
	}
	if together == 0 {
		t.Error("no step has two concurrent faults, want at least one")
	}
	if len(seen) != len(faults) {
		t.Errorf("a ten-minute plan has %d kinds of faults, want all %d", len(seen), len(faults))
	}
}

// TestPlan_SeedYieldsSameFaultsAsEarlierReleases: a seed yields the same faults as in earlier releases.
func TestPlan_SeedYieldsSameFaultsAsEarlierReleases(t *testing.T) {
	steps := PlanFaults(1, Defaults().Faults, time.Hour)
	const want = "1bcbf1395417e66eaf1af044553246bc425027e7732da1ca705064460ba06635"
	if sum := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, steps))); sum != want {
		t.Errorf("the plan for seed 1 begins with %+v, want the plan of earlier releases", steps[:3])
	}
}

func TestOutage_IsLongestTimeWithoutAWrite(t *testing.T) {
	ops := []history.Op{
		{Kind: history.Write, End: 100, Outcome: history.Succeeded},
		{Kind: history.Read, End: 150, Outcome: history.Succeeded},
		{Kind: history.Write, End: 180, Outcome: history.Unknown},
		{Kind: history.Create, End: 300, Outcome: history.Succeeded}, // acknowledged 200 ns after the previous write
		{Kind: history.CompareAndSet, End: 350, Outcome: history.Refused},
		{Kind: history.Write, End: 700, Outcome: history.Succeeded}, // ends a gap of 400 ns that began within the queried period
		{Kind: history.Write, End: 2000, Outcome: history.Succeeded},
	}
	if got := longestWriteGap(ops, 200, 500); got != 400 {
		t.Errorf("gap = %d, want 400", got)
	}
	if got := longestWriteGap(ops, 150, 250); got != 200 {
		t.Errorf("gap = %d, want 200", got)
	}
	if got := longestWriteGap(ops[:3], 110, 120); got != 80 {
		t.Errorf("%v, want 80: requests still failed after the period", got)
	}
	if got := longestWriteGap(ops[:3], 200, 500); got != 400 {
		t.Errorf("%v, want 400: no write succeeded after the fault", got)
	}
}

func TestOutage_IncludesTheTimeWhileAllServersWereDown(t *testing.T) {
	ops := []history.Op{
		{Kind: history.Write, End: 100, Outcome: history.Succeeded},
		{Kind: history.Write, End: 900, Outcome: history.Succeeded},
		{Kind: history.Write, End: 910, Outcome: history.Succeeded},
	}
	for fault, want := range map[Fault]time.Duration{KillLeader: 800, KillAll: 800, PauseAll: 800} {
		if got := (&FaultEvent{Fault: fault, InjectedAt: 101, RepairedAt: 700, RecoveredAt: 950}).writeOutage(ops); got != want {
			t.Errorf("%s: gap = %v, want %v", fault, got, want)
		}
	}
}

// TestReport_SaveWritesHistoryAndViolations checks the files that Save writes for a run with a violation: a read
// returns a value that was never written.
func TestReport_SaveWritesHistoryAndViolations(t *testing.T) {
	const last = 56 * time.Second
	ops := []history.Op{
		{Session: 1, Kind: history.Write, Path: "/r", Value: "x", Start: 1, End: 2, Outcome: history.Succeeded, Version: 1, Zxid: 1},
		{Session: 2, Kind: history.Read, Path: "/r", Start: 30, End: last, Outcome: history.Succeeded, Result: "y", Version: 1, Zxid: 1},
	}
	o := Defaults()
	events := []FaultEvent{{Fault: KillLeader, AffectedServers: []int{2}, InjectedAt: 3, RepairedAt: 20, RecoveredAt: 25}}
	leaders := []checks.LeaderObservation{{At: 0, LeaderID: 2}, {At: 4}, {At: 6, LeaderID: 3}, {At: 8, LeaderID: 3}}
	r := NewReport(&o, events, nil, &checks.RunRecord{Ops: ops, LeaderObservations: leaders})
	if r.Duration != last || len(r.StatsByFault) != 1 || r.StatsByFault[0].Count != 1 || len(r.Violations) != 1 {
		t.Errorf("report = %+v, want one row and one violation", r)
	}
	want := []leaderSpan{{0, 4, 2}, {4, 6, 0}, {6, last, 3}}
	if got := leaderSpans(leaders, r.Duration); !slices.Equal(got, want) {
		t.Errorf("spans = %+v, want %+v", got, want)
	}
	for i, want := range []string{"holds", "not checked: not all servers served at the end"} {
		if got := CheckResults([]checks.Check{{NeedsFinalState: i == 1}}, nil, r.whySkipped)[0].Result; got != want {
			t.Errorf("the verdict is %q, want %q", got, want)
		}
	}
	dir := t.TempDir()
	if err := r.Save(dir); err != nil {
		t.Fatal(err)
	}
	for name, words := range map[string]string{"report.txt": "linearizable: /r: its history is not linearizable", "report.html": "kill-leader on server 2",
		"report.json": `"seed": 1`, "history.jsonl": `"kind":"write"`, "violation1.html": "<html", "jepsen/lists.edn": "",
		"jepsen/registers/r.edn": `:f :read, :value "y"`} {
		if b, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !strings.Contains(string(b), words) {
			t.Errorf("%s: want %q in %q (error %v)", name, words, b, err)
		}
	}
}

// TestComparison_ShowsMedianAndMaxOutageAcrossRuns: the table shows the median and the maximum, over all runs, of each
// run's longest outage and recovery time.
func TestComparison_ShowsMedianAndMaxOutageAcrossRuns(t *testing.T) {
	run := func(target string, gap float64) *Report {
		return &Report{Target: target,
			StatsByFault: []FaultStats{{Fault: KillLeader, MedianOutage: 1, MaxOutage: gap, MedianRecovery: 1, MaxRecovery: 10 * gap}}}
	}
	c := RunComparison{[]*Report{run("troupe", 30), run("apache", 500), run("troupe", 10), run("apache", 700), run("troupe", 20)}}
	var text strings.Builder
	if err := c.Write(&text); err != nil {
		t.Fatal(err)
	}
	want := []string{"kill-leader", "3", "20", "/", "30", "200", "/", "300", "700", "/", "700", "7000", "/", "7000"}
	if line := strings.Fields(strings.Split(text.String(), "\n")[2]); !slices.Equal(line, want) {
		t.Errorf("got line %q in\n%s\nwant %q", line, text.String(), want)
	}
}

func TestOptions_CheckRejectsInvalidValues(t *testing.T) {
	for name, spoil := range map[string]func(*Options){
		"target":        func(o *Options) { o.Target = "etcd" },
		"servers":       func(o *Options) { o.Voters = 2 },
		"fault":         func(o *Options) { o.Faults = []Fault{"rain"} },
		"no fault":      func(o *Options) { o.Faults = nil },
		"not on apache": func(o *Options) { o.Target, o.Faults = "apache", []Fault{CorruptFollowerWAL} },
		"not there":     func(o *Options) { o.Network, o.Faults = ProxyNetwork, []Fault{PacketLoss} },
		"time":          func(o *Options) { o.Duration = 0 },
	} {
		o := Defaults()
		spoil(&o)
		if o.check() == nil {
			t.Errorf("%s: the invalid options were accepted", name)
		}
	}
	if o := Defaults(); o.check() != nil {
		t.Errorf("the default options are invalid: %v", o.check())
	}
}

// TestInjector_RestartsKilledServerOnce: a server that two concurrent faults have killed is restarted only once.
func TestInjector_RestartsKilledServerOnce(t *testing.T) {
	s := &Injector{}
	if got := s.claimRunning([]int{1, 2}); !slices.Equal(got, []int{1, 2}) {
		t.Errorf("got %v, want [1 2]", got)
	}
	if got := s.claimRunning([]int{2, 0}); !slices.Equal(got, []int{0}) {
		t.Errorf("got %v, want [0]", got)
	}
}

func TestLogScan_FindsPanicsAndDataRaces(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.log")
	log := `{"level":"error","actor":"session","panic":"runtime error: slice bounds out of range [2:1]","stack":"goroutine 1"}
{"level":"error","actor":"txlog","panic":"transaction log: data directory is damaged","stack":"goroutine 2"}
WARNING: DATA RACE
{"level":"info","message":"session expired"}
`
	if err := os.WriteFile(file, []byte(log), 0o644); err != nil {
		t.Fatal(err)
	}
	found, err := FindBugs(file)
	if want := []string{`"panic":"runtime error: slice bounds out of range [2:1]`, "WARNING: DATA RACE"}; err != nil || !slices.Equal(found, want) {
		t.Errorf("got %q, %v; want %q", found, err, want)
	}
}

func TestReport_RowsAreAListWithoutServerFaults(t *testing.T) {
	o := Defaults()
	text, err := json.Marshal(NewReport(&o, []FaultEvent{{Fault: ExpireSession}}, nil, new(checks.RunRecord)))
	if err != nil || !strings.Contains(string(text), `"rows":[]`) {
		t.Errorf("got %s (%v), want an empty list of rows", text, err)
	}
}
