package main

import (
	"troupe/bench/internal/javaclient"
	"troupe/bench/internal/report"
)

func writeJavaClient(b *report.Document, r *javaclient.Report) {
	b.Header("between the servers", "Java clients", "ops/s", "ratio")
	var transports []string
	for _, network := range r.Networks {
		for _, row := range network.Rows {
			c := compareRates(row, r.Settings)
			transports = append(transports, c.against)
			b.Row(network.String(), string(row.Workload), pair(c.targets, rate), c.cell())
		}
	}
	b.EmptyLine()
	b.Paragraph(describeTransports(transports) + describeSource(r.Header, timedRuns(r.Settings)))
}
