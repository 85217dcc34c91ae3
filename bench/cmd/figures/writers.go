package main

import (
	"fmt"
	"slices"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/writers"
)

func compareWriters(row writers.Row, metric func(writers.Runs) report.Spread) costComparison {
	c := make(costs)
	for _, t := range row.Targets {
		c[t.Target] = metric(t)
	}
	return c.compare(false)
}

func writeWriters(b *report.Document, r *writers.Report) {
	headings := []string{"mean latency ÷ limit"}
	for _, t := range r.Rows[0].Targets {
		headings = append(headings, load.DisplayName(t.Target))
	}
	b.Header(append(headings, "p99, ms")...)
	for _, row := range r.Rows {
		cells := []string{row.Load.String()}
		for _, t := range row.Targets {
			cells = append(cells, t.Multiple(r.Limit).String())
		}
		b.Row(append(cells, pair(row.Targets, (*writers.Runs).P99))...)
	}
	b.EmptyLine()
	b.Paragraphf("%v %s", r.Limit, describeSource(r.Header, timedRuns(r.Settings)))
}

// summarizeWriters has the load that is most like production, and the most writers in a loop.
func summarizeWriters(b *report.Document, r *writers.Report) {
	for _, row := range r.Rows {
		if slices.Contains([]writers.Load{{Rate: 110}, {Looping: 24}}, row.Load) {
			label := fmt.Sprintf("mean latency on disks of %.0f ms, %v, ms", r.Limit.DiskMillis, row.Load)
			summarizeCost(b, label, compareWriters(row, writers.Runs.Mean))
		}
	}
}
