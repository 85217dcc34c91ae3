//go:build integration

package chaos

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/telemetry/version"
	"troupe/bench/checks"
	"troupe/bench/internal/application"
	"troupe/bench/internal/history"
)

func render(t *testing.T, write func(io.Writer) error) string {
	t.Helper()
	var out strings.Builder
	require.NoError(t, write(&out))
	return out.String()
}

// expectInOrder checks the text and the HTML of a report.
func expectInOrder(t *testing.T, r RunReport, parts ...string) {
	t.Helper()
	for _, whole := range []string{render(t, r.Document().writeText), render(t, r.Document().writeHTML)} {
		rest := whole
		for _, part := range parts {
			var found bool
			if _, rest, found = strings.Cut(rest, part); !found {
				t.Fatalf("%q is missing or out of order in:\n%s", part, whole)
			}
		}
	}
}

func TestReport_BeginsWithTheVerdictAndKeepsTheFatalFault(t *testing.T) {
	o := Defaults()
	o.Network = ProxyNetwork
	o.Faults = []Fault{KillAll, KillLeader, PacketLoss}
	o.LeftOut = &omissions{}
	var err error
	o.Faults, err = o.injectableFaults((*Options).CheckInjectable)
	require.NoError(t, err)

	run := &requestsRun{options: &o}
	stuck := errors.New("server.1 does not serve again\na line of its log")
	event := FaultEvent{Fault: KillAll, AffectedServers: []int{1, 2, 3}, InjectedAt: time.Second}
	event.End(9*time.Second, stuck)
	ops := []history.Op{
		{Kind: history.Create, Path: "/last", End: time.Second, Outcome: history.Succeeded},
		{Kind: history.Create, Path: "/unanswered", End: 2 * time.Second, Outcome: history.Unknown},
	}
	failure := run.record(t.Context(), event, stuck)
	r := NewReport(&o, run.events, nil, &checks.RunRecord{Ops: ops, RecoveryErr: failure,
		Outages: []checks.Outage{{Start: time.Second, End: 9 * time.Second}}})
	o.noteUnusedFaults(r.Document())
	o.fillHeader(t.Context(), r.Document(), 0)
	expectInOrder(t, r, "FAILED: the ensemble", version.Number, "chaos --seed 1 --for 1m0s", "loss", "needs a network", "kill-leader", "not reached",
		"Violated: all servers serve again", "Fatal fault: kill-all on servers 1, 2, 3", "/last", "/unanswered", "a line of its log",
		"1 fault,", "8000 ms", "not seen")
}

// staleRead is a history whose read misses a write.
var staleRead = []history.Op{
	{Session: 1, Kind: history.Write, Path: "/r", Value: "x", Start: 1, End: 2, Outcome: history.Succeeded, Version: 1, Zxid: 2},
	{Session: 2, Kind: history.Read, Path: "/r", Start: 30, End: 31, Outcome: history.Succeeded, Zxid: 1},
}

func TestReport_NamesTheFaultBeforeAViolationAndItsProof(t *testing.T) {
	o := Defaults()
	events := []FaultEvent{{Fault: KillAll, InjectedAt: 5}, {Fault: PauseLeader, InjectedAt: 20}, {Fault: KillLeader, InjectedAt: 40}}
	expectInOrder(t, NewReport(&o, events, nil, &checks.RunRecord{Ops: staleRead}),
		"Violated: reads and writes take effect", "before the failure: pause-leader", "setData /r", "version 1", "getData /r", "version 0")
}

func TestReport_CommandOutputStaysTextBetweenTheFaults(t *testing.T) {
	const markup = "</td><script>alert(1)</script>"
	o := Defaults()
	o.Command = []string{"echo", markup}
	r := NewReport(&o, []FaultEvent{{Fault: ExpireSession, InjectedAt: 2, RepairedAt: 4}}, nil, &checks.RunRecord{})
	r.addApplication(&ApplicationResult{Status: 1, EndedAt: 9, Log: []application.Entry{
		{At: 1, Kind: application.Output, Text: markup}, {At: 3, Kind: application.SessionEvent, Text: "is disconnected"}}})
	o.fillHeader(t.Context(), r.Document(), 0)
	expectInOrder(t, r, "output and sessions", "alert(1)", "expire-session hits", "is disconnected", "expire-session ends")
	if page := render(t, r.Document().writeHTML); strings.Contains(page, "<script") {
		t.Errorf("the page has a script: %s", page)
	}
}

func TestVerdict_BlamesTheApplicationOrTheEnsemble(t *testing.T) {
	const violated = "FAILED: the ensemble violated 1 guarantee (linearizable)"
	connected := application.Stats{Sessions: 1}
	for want, app := range map[string]*ApplicationResult{
		violated: {Stats: connected, FaultsMet: 1, Status: 143, IsCutShort: true},
		violated + ", which may be why the command exited with status 3": {Stats: connected, FaultsMet: 1, Status: 3},
		"PASSED: the application succeeded, and the ensemble kept all 2 checked guarantees under 1 fault": {
			Stats: application.Stats{Sessions: 1, ReservedWrites: 1}, FaultsMet: 1},
	} {
		o := Defaults()
		r := NewReport(&o, []FaultEvent{{Fault: KillLeader}}, nil, &checks.RunRecord{Ops: staleRead})
		r.addApplication(app)
		if got := r.Document().outcome().verdict(); got != want {
			t.Errorf("the verdict is %q, want %q", got, want)
		}
	}
}

func TestTotalOutage_AddsAllLongGapsOnce(t *testing.T) {
	var ops []history.Op
	for _, end := range []time.Duration{10, 20, 220, 230, 530, 540} {
		ops = append(ops, history.Op{Kind: history.Write, End: end, Outcome: history.Succeeded})
	}
	events := []FaultEvent{{InjectedAt: 25, RecoveredAt: 300}, {InjectedAt: 400, RecoveredAt: 535}}
	if got := totalOutage(ops, events, 100); got != 500 {
		t.Errorf("got %d, want 200 + 300", got)
	}
}
