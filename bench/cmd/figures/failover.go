package main

import (
	"fmt"

	"troupe/bench/internal/failover"
	"troupe/bench/internal/report"
)

func outage(t *failover.TargetSamples) report.Spread {
	return report.SpreadOf(report.Collect(t.Samples, func(s *failover.Sample) float64 { return s.WriteOutageMillis }))
}

// countsSessions reports whether the results say which clients were disconnected. Those of releases before 0.12 do not.
func countsSessions(r *failover.Report) bool {
	d := r.Rows[0].Targets[0].Disturbance()
	return d.FaultyServer.Sessions+d.OtherServers.Sessions > 0
}

// countsNewSessions reports whether the results say how many new sessions failed. Those of releases before 0.13 do not.
func countsNewSessions(r *failover.Report) bool {
	return r.Rows[0].Targets[0].Disturbance().NewSessions.Attempted > 0
}

func writeFailover(b *report.Document, r *failover.Report) {
	headings := []string{"fault", "system", "time without writes, ms"}
	if countsSessions(r) {
		headings = append(headings, "leader's clients disconnected", "their failed requests", "other clients disconnected", "their failed requests")
	}
	if countsNewSessions(r) {
		headings = append(headings, "new sessions failed")
	}
	b.Header(headings...)
	for _, row := range r.Rows {
		for _, t := range row.Targets {
			d := t.Disturbance()
			cells := []string{string(row.Fault), systemName(t.Target, false), outage(&t).String(),
				d.FaultyServer.String(), fmt.Sprint(d.IndeterminateWrites), d.OtherServers.String(), fmt.Sprint(d.FailedWrites), d.NewSessions.String()}
			b.Row(cells[:len(headings)]...)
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
