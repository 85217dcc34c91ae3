package main

import (
	"strings"
	"testing"

	"troupe/bench/internal/failover"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

func TestFailoverTables_AddUpTheRunsAndTakeTheLessDisturbedZooKeeper(t *testing.T) {
	twoRuns := func(target string, othersDisconnected int) failover.TargetSamples {
		s := failover.Sample{WriteOutageMillis: 100, IndeterminateWrites: 1, FailedWrites: othersDisconnected,
			FaultyServer: failover.SessionCount{Sessions: 7, Disconnected: 1},
			OtherServers: failover.SessionCount{Sessions: 13, Disconnected: othersDisconnected}}
		return failover.TargetSamples{Target: target, Samples: []failover.Sample{s, s}}
	}
	r := &failover.Report{Settings: failover.Settings{Rounds: 2, Sessions: 20, InterruptionSeconds: 3}, Rows: []failover.FaultResults{
		{Fault: failover.KillLeader, Targets: []failover.TargetSamples{twoRuns(load.Troupe, 4), twoRuns(load.Apache, 3), twoRuns(load.ApacheNetty, 2)}},
	}}
	var b report.Document
	writeFailover(&b, r)
	b.Header("", "Troupe", "ZooKeeper")
	summarizeFailover(&b, r)
	for _, want := range []string{
		"| kill-leader | Troupe | 100 (100 to 100) | 2 of 14 | 8 of 26 | 10 |",
		"are disconnected, % | 30.8, a loss | 15.4 |",
	} {
		if !strings.Contains(b.Markdown(), want) {
			t.Errorf("got these tables, want %q in them:\n%s", want, b.Markdown())
		}
	}
}
