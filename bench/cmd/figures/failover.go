package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"troupe/bench/internal/failover"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

func outage(t *failover.TargetSamples) report.Spread {
	return report.SpreadOf(report.Collect(t.Samples, func(s *failover.Sample) float64 { return s.WriteOutageMillis }))
}

// writeFailover shows ZooKeeper with the transport that had the shorter outage.
func writeFailover(b *report.Document, r *failover.Report) {
	b.Header("fault", "system", "time without writes, ms", "leader's clients disconnected", "other clients disconnected", "failed requests",
		"new sessions failed")
	for _, row := range r.Rows {
		byOutage := slices.SortedStableFunc(slices.Values(row.Targets), func(a, b failover.TargetSamples) int {
			return cmp.Compare(outage(&a).Median, outage(&b).Median)
		})
		for _, system := range []string{load.Troupe, load.Apache} {
			i := slices.IndexFunc(byOutage, func(t failover.TargetSamples) bool { return strings.HasPrefix(t.Target, system) })
			if i < 0 {
				continue
			}
			d := byOutage[i].Disturbance()
			b.Row(string(row.Fault), load.DisplayName(system), outage(&byOutage[i]).String(), d.FaultyServer.String(), d.OtherServers.String(),
				fmt.Sprint(d.IndeterminateWrites+d.FailedWrites), d.NewSessions.String())
		}
	}
	b.EmptyLine()
	b.Paragraph(describeSource(r.Header, runs(r.Settings.Rounds)))
}

// summarizeFailover writes the README's rows for a leader that is killed.
func summarizeFailover(b *report.Document, r *failover.Report) {
	for _, row := range r.Rows {
		if row.Fault != failover.KillLeader {
			continue
		}
		disconnected, outages := make(costs), make(costs)
		for _, t := range row.Targets {
			others := t.Disturbance().OtherServers
			disconnected[t.Target] = once(100 * float64(others.Disconnected) / float64(max(others.Sessions, 1)))
			outages[t.Target] = outage(&t)
		}
		summarizeCost(b, "the leader is killed: other servers' clients that are disconnected, %", disconnected.compare(false))
		summarizeCost(b, "the leader is killed: time without writes, ms", outages.compare(false))
	}
}
