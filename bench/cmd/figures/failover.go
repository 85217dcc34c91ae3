package main

import (
	"cmp"
	"fmt"
	"slices"

	"troupe/bench/failover"
	"troupe/bench/load"
	"troupe/bench/report"
)

func outage(t *failover.TargetSamples) report.Spread {
	return report.SpreadOf(report.Collect(t.Samples, func(s *failover.Sample) float64 { return s.WriteOutageMillis }))
}

// countsSessions reports whether the results say which clients were disconnected. Those of releases before 0.12 do not.
func countsSessions(r *failover.Report) bool {
	d := r.Rows[0].Targets[0].Disturbance()
	return d.FaultyServer.Sessions+d.OtherServers.Sessions > 0
}

func writeFailover(b *report.Document, r *failover.Report) {
	headings := []string{"fault", "system", "time without writes, ms"}
	if countsSessions(r) {
		headings = append(headings, "leader's clients disconnected", "their failed requests", "other clients disconnected", "their failed requests")
	}
	b.Header(headings...)
	for _, row := range r.Rows {
		for _, t := range row.Targets {
			d := t.Disturbance()
			cells := []string{string(row.Fault), systemName(t.Target, false), outage(&t).String(),
				d.FaultyServer.String(), fmt.Sprint(d.IndeterminateWrites), d.OtherServers.String(), fmt.Sprint(d.FailedWrites)}
			b.Row(cells[:len(headings)]...)
		}
	}
	b.EmptyLine()
	b.Paragraph(describeSource(r.Header, runs(r.Settings.Rounds)))
}

func summarizeFailover(b *report.Document, r *failover.Report) {
	for _, row := range r.Rows {
		if row.Fault != failover.KillLeader {
			continue
		}
		c := make(costs)
		for _, t := range row.Targets {
			c[t.Target] = outage(&t)
		}
		summarizeCost(b, "write outage when the leader is killed, ms", c.compare(false))
	}
}

// summarizeDisturbance writes the README's table of what the clients notice.
func summarizeDisturbance(b *report.Document, r *failover.Report) {
	if !countsSessions(r) {
		return
	}
	labels := map[failover.Fault]string{
		failover.KillLeader:     "the leader is killed",
		failover.ShortPause:     fmt.Sprintf("the leader pauses for %v s", r.Settings.InterruptionSeconds),
		failover.ShortPartition: fmt.Sprintf("the servers are partitioned for %v s", r.Settings.InterruptionSeconds),
	}
	b.Header(fmt.Sprintf("%d writing clients in %s, Troupe / ZooKeeper", r.Settings.Sessions, runs(r.Settings.Rounds)),
		"leader's clients disconnected", "other clients disconnected", "failed requests")
	for _, row := range r.Rows {
		if labels[row.Fault] == "" {
			continue
		}
		both := troupeAndLessDisturbedZooKeeper(row)
		b.Row(labels[row.Fault],
			joinPair(both, func(d *failover.Disturbance) string { return d.FaultyServer.String() }),
			joinPair(both, func(d *failover.Disturbance) string { return d.OtherServers.String() }),
			joinPair(both, func(d *failover.Disturbance) string { return fmt.Sprint(d.IndeterminateWrites + d.FailedWrites) }))
	}
	b.EmptyLine()
}

func troupeAndLessDisturbedZooKeeper(row failover.FaultResults) (both []failover.Disturbance) {
	var zooKeepers []failover.Disturbance
	for _, t := range row.Targets {
		if t.Target == load.Troupe {
			both = append(both, t.Disturbance())
		} else {
			zooKeepers = append(zooKeepers, t.Disturbance())
		}
	}
	if len(zooKeepers) == 0 {
		return both
	}
	return append(both, slices.MinFunc(zooKeepers, func(a, b failover.Disturbance) int {
		return cmp.Compare(a.FaultyServer.Disconnected+a.OtherServers.Disconnected, b.FaultyServer.Disconnected+b.OtherServers.Disconnected)
	}))
}
