//go:build integration

package failover

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/clients"
	"troupe/bench/internal/report"
	"troupe/bench/tests/servertest"
	"troupe/bench/zktest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Run(m)) }

func TestMeasure_ComputesGapsAndFailedWrites(t *testing.T) {
	start := time.Unix(1000, 0)
	at := func(ms int) time.Time { return start.Add(time.Duration(ms) * time.Millisecond) }
	write := func(server string, sent, ended int, answered bool) clients.LoggedRequest {
		return clients.LoggedRequest{Server: server, SentAt: at(sent), EndedAt: at(ended), Answered: answered}
	}
	s := measure([]clients.LoggedRequest{
		write("a", -5000, -4990, true),
		write("a", -900, -890, true), // ends a 4100 ms gap that began before the comparison window, and still counts
		write("a", -40, -20, true),
		write("a", -30, -10, false),
		write("a", -10, 5, true),
		write("b", -8, 6, false),
		write("a", -7, 7, false),
		write("b", 2, 305, true),
		write("b", 2500, 2600, true),
		write("b", 2600, 2610, true),
	}, at(0), "a", time.Second)
	want := Sample{WriteOutageMillis: 2295, BaselineOutageMillis: 4100, P99BeforeFault: 20, P99AfterFault: 303, WritesPerSecond: 2,
		IndeterminateWrites: 1, FailedWrites: 1}
	if s != want {
		t.Errorf("got  %+v\nwant %+v", s, want)
	}
	if n := successes([]clients.LoggedRequest{write("", 0, 1, true), write("", 0, 2, false), write("", 0, 5, true)}, at(0), at(3)); n != 1 {
		t.Errorf("%d successful writes between 0 and 3 ms, want 1", n)
	}
}

func TestCountSessions_GroupsByTheServerAtTheFault(t *testing.T) {
	fault := time.Unix(1000, 0)
	write := func(server string, conn, sentMillis int) clients.LoggedRequest {
		return clients.LoggedRequest{Server: server, ConnIndex: conn, SentAt: fault.Add(time.Duration(sentMillis) * time.Millisecond)}
	}
	faulty, others := countSessions([]clients.RequestLog{
		{write("a", 1, -5), write("a", 1, 5)},
		{write("a", 1, -5), write("b", 2, 5), write("c", 3, 6)},                     // counts once
		{write("a", 1, -9), write("b", 2, -5), write("b", 2, 5)},                    // moved before the fault
		{write("b", 1, -5), write("b", 2, 5)},                                       // returned to the same server
		{write("c", 1, -5), write("", 0, 5)},                                        // expired
		{{Server: "c", ConnIndex: 1, SentAt: fault.Add(-1), EndedAt: fault.Add(1)}}, // never came back
	}, fault, "a")
	if faulty.String() != "1 of 2" || others.String() != "3 of 4" {
		t.Errorf("disconnected: %v on the faulty server, and %v on the others; want 1 of 2, and 3 of 4", faulty, others)
	}
}

func TestOpenNewSessions_CountsThoseThatTheirFirstServerFails(t *testing.T) {
	var refusals atomic.Int64
	refusing, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer refusing.Close()
	go func() {
		for c, err := refusing.Accept(); err == nil; c, err = refusing.Accept() {
			refusals.Add(1)
			_ = c.Close() // nothing was sent
		}
	}()
	stop := openNewSessions(t.Context(), []string{zktest.Start(t).Addr(), refusing.Addr().String()})
	wait.Until(t, "two sessions are refused", func() bool { return refusals.Load() >= 2 })
	if got := stop(); got.Failed != int(refusals.Load()) || got.Attempted/2 != got.Failed {
		t.Errorf("%v new sessions failed, want every second one: %d", got, refusals.Load())
	}
}

func TestOptions_CheckRejectsInvalidValues(t *testing.T) {
	good := Defaults()
	if err := good.check(); err != nil {
		t.Error(err)
	}
	for name, spoil := range map[string]func(o *Options){
		"target twice": func(o *Options) { o.Targets = []string{"troupe", "troupe"} },
		"target":       func(o *Options) { o.Targets = []string{"etcd"} },
		"fault":        func(o *Options) { o.Faults = []Fault{"rain"} },
		"no fault":     func(o *Options) { o.Faults = nil },
		"servers":      func(o *Options) { o.Servers = 2 },
		"lead":         func(o *Options) { o.Warmup = time.Millisecond },
		"interruption": func(o *Options) { o.Interruption = 0 },
		"window":       func(o *Options) { o.LatencyWindow = 0 },
	} {
		o := Defaults()
		spoil(&o)
		if _, err := Run(t.Context(), o); err == nil {
			t.Errorf("%s: accepted; want an error", name)
		}
	}
}

// TestRun_MeasuresFaultsOnARealEnsemble injects some faults into a real ensemble once. It makes no assertion about timings.
func TestRun_MeasuresFaultsOnARealEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts real servers")
	}
	o := Defaults()
	o.Targets, o.Rounds, o.Znodes, o.Sessions = []string{"troupe"}, 1, 1500, 3
	o.Faults = []Fault{KillLeader, RestartFollower, ShortPause, IsolateLeader, ShortPartition}
	o.Interruption = 2 * newSessionInterval
	o.LatencyWindow, o.Warmup, o.LoadAfterFault, o.FollowerDowntime, o.Progress = 100*time.Millisecond, 100*time.Millisecond,
		100*time.Millisecond, 50*time.Millisecond, io.Discard
	o.ExtraConfig = []string{"peerTimeout=5000"} // long timeouts: a pause while the tree is filled must not cause an election
	o.Binary, o.Dir = servertest.TroupeBinary(t), t.TempDir()
	r, err := Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	var table, all bytes.Buffer
	if err := errors.Join(r.Document().WriteMarkdown(&table), report.WriteJSON(&all, r)); err != nil {
		t.Fatal(err)
	}
	var back Report
	if err := json.Unmarshal(all.Bytes(), &back); err != nil || len(back.Rows) != len(o.Faults) {
		t.Fatalf("got %d rows, %v; want one row per fault", len(back.Rows), err)
	}
	for _, row := range back.Rows {
		s := row.Targets[0].Samples[0]
		if s.WriteOutageMillis <= 0 || row.Fault == RestartFollower && s.StartupMillis <= 0 {
			t.Errorf("%s: got %+v; want a positive outage, and a startup time after a restart", row.Fault, s)
		}
		if s.FaultyServer.Sessions+s.OtherServers.Sessions != o.Sessions || row.Fault == KillLeader && s.FaultyServer.Disconnected != 1 {
			t.Errorf("%s: got %+v; want all sessions counted, and the one of a killed leader disconnected", row.Fault, s)
		}
		if row.Fault.IsShort() && s.NewSessions.Attempted == 0 {
			t.Errorf("%s: got %+v; want new sessions", row.Fault, s)
		}
		if !strings.Contains(table.String(), "| "+string(row.Fault)+" | troupe |") {
			t.Errorf("%s is not in the table:\n%s", row.Fault, table.String())
		}
	}
}
