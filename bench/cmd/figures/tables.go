package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/scenario"
	"troupe/bench/internal/sweep"
)

func runs(n int) string { return english.Plural(n, "run", "") }

func timedRuns(s load.Settings) string { return fmt.Sprintf("%s of %v s", runs(s.Rounds), s.Seconds) }

func encryption(s load.Settings) string {
	switch {
	case s.QuorumTLS:
		return "TLS for clients and between servers"
	case s.TLS:
		return "TLS for clients"
	}
	return "plaintext"
}

// pair formats a value of each target, as "Troupe / ZooKeeper".
func pair[Target any](targets []Target, value func(*Target) float64) string {
	return joinPair(targets, func(t *Target) string { return report.FormatNumber(value(t)) })
}

func joinPair[Target any](targets []Target, format func(*Target) string) string {
	var cells []string
	for i := range targets {
		cells = append(cells, format(&targets[i]))
	}
	return strings.Join(cells, " / ")
}

func rate(t *load.TargetSamples) float64 { return t.Median.OpsPerSecond }

func opsPerSecond(s *load.Sample) float64 { return s.OpsPerSecond }

func writeSweep(b *report.Document, all results, part string) error {
	r, err := sweep.ReadFiles(all.file(part))
	if err != nil {
		return err
	}
	b.Header("Troupe", "writes/s", "reads/s", "busiest server's CPU time per write / read, µs")
	for _, size := range r.Sizes {
		writes, reads := size.SamplesOf(0, load.Troupe), size.SamplesOf(100, load.Troupe)
		b.Rowf("%s | %s | %s | %s", size.Name(), writes.Spread(opsPerSecond), reads.Spread(opsPerSecond),
			pair([]load.TargetSamples{*writes, *reads}, func(t *load.TargetSamples) float64 { return t.Median.BusiestCPU }))
	}
	b.EmptyLine()
	b.Paragraph(describeSource(r.Header, timedRuns(r.Settings)))
	return nil
}

func writeThroughput(b *report.Document, r *load.Report) {
	b.Header(encryption(r.Settings), "ops/s", "ratio", "p99, ms", "CPU time, µs/op")
	var transports []string
	for _, row := range r.Rows {
		c := compareRates(row, r.Settings)
		transports = append(transports, c.against)
		b.Row(fmt.Sprintf("%s, %s", row.Workload, row.Concurrency), pair(c.targets, rate), c.cell(),
			pair(c.targets, func(t *load.TargetSamples) float64 { return t.Median.P99 / 1000 }),
			pair(c.targets, func(t *load.TargetSamples) float64 { return t.Median.ServerCPU }))
	}
	b.EmptyLine()
	b.Paragraph(describeTransports(transports) + describeSource(r.Header, timedRuns(r.Settings)))
}

func readP99(s *load.Sample) float64 { return s.ReadP99 / 1000 }

func writeP99(s *load.Sample) float64 { return s.WriteP99 / 1000 }

func writeLatency(b *report.Document, r *load.Report) {
	b.Header(encryption(r.Settings), "p99 of reads, ms", "p99 of writes, ms")
	for _, t := range r.Rows[0].Targets {
		b.Rowf("%s | %s | %s", systemName(t.Target, r.Settings.TLS), t.Spread(readP99), t.Spread(writeP99))
	}
	b.EmptyLine()
	b.Paragraph(describeSource(r.Header, timedRuns(r.Settings)))
}

func writeIdle(b *report.Document, r *load.IdleReport) {
	headings, rows := r.Table()
	for i, target := range r.Targets {
		headings[1+i] = systemName(target, false)
	}
	b.Table(headings, rows)
	b.Paragraph(describeSource(r.Header, fmt.Sprintf("1 run of %v s", r.MeasuredSeconds)))
}

func writeLargeValues(b *report.Document, r *load.LargeValuesReport) {
	b.Header("servers", "value", "writes/s", "ratio", "bytes written per byte of data")
	var transports []string
	for _, row := range r.Rows {
		c := compareRates(row.WorkloadResults, r.Settings)
		transports = append(transports, c.against)
		b.Rowf("%d | %d KB | %s | %s | %s", row.Servers, row.ValueBytes/1000,
			pair(c.targets, rate), c.cell(), pair(c.targets, row.WriteAmplification))
	}
	b.EmptyLine()
	b.Paragraph(describeTransports(transports) + describeSource(r.Header, timedRuns(r.Settings)))
}

func mebibytes(bytes int64) float64 { return float64(bytes) / (1 << 20) }

func once(value float64) report.Spread { return report.SpreadOf([]float64{value}) }

func compareFootprint(f *load.Footprint, value func(*load.TargetFootprint) float64) costComparison {
	c := make(costs)
	for _, t := range f.Targets {
		c[t.Target] = once(value(&t))
	}
	return c.compare(false)
}

func writeFootprint(b *report.Document, r *load.Report) {
	f := r.Footprint
	filled := fmt.Sprintf("%s znodes of %d bytes", humanize.Comma(int64(f.Znodes)), f.DataBytes)
	b.Header("one server", "Troupe / ZooKeeper")
	var transports []string
	row := func(name string, value func(*load.TargetFootprint) float64) {
		c := compareFootprint(f, value)
		transports = append(transports, c.against)
		b.Row(name, c.cell())
	}
	row("resident memory, empty, MiB", func(t *load.TargetFootprint) float64 { return mebibytes(t.EmptyRSS) })
	row("with "+filled, func(t *load.TargetFootprint) float64 { return mebibytes(t.FilledRSS) })
	row("the same after a restart", func(t *load.TargetFootprint) float64 { return mebibytes(t.RestartedRSS) })
	row("bytes per znode after a restart", func(t *load.TargetFootprint) float64 { return f.BytesPerZnode(t.RestartedRSS, t.EmptyRSS) })
	row("startup, empty, ms", func(t *load.TargetFootprint) float64 { return report.Median(t.EmptyStartMillis) })
	row("with "+filled, func(t *load.TargetFootprint) float64 { return report.Median(t.CleanStartMillis) })
	row("the same after `kill -9`", func(t *load.TargetFootprint) float64 { return report.Median(t.CrashStartMillis) })
	b.EmptyLine()
	b.Paragraph(describeTransports(transports) + describeSource(r.Header, english.Plural(r.Settings.Rounds, "start", "")))
}

// writeScenarios writes Troupe's results. A result's name has the form "case: metric", and each case is named once.
func writeScenarios(b *report.Document, r *scenario.Report) {
	b.Header("case", "metric", "Troupe")
	previous := ""
	for _, row := range r.Rows {
		situation, metric, _ := strings.Cut(row.Name, ": ")
		if row.Scenario == "large-tree" && (metric == "memory of each" || row.Unit == "times") {
			continue // the footprint's table has the memory, and the ratios only divide two other rows
		}
		label := ""
		if situation != previous {
			label = row.Scenario + ": " + situation
		}
		previous = situation
		b.Rowf("%s | %s | %s", label, metricLabel(row.Scenario, metric, row.Unit), report.SpreadOf(row.ValuesByTarget[load.Troupe]))
	}
	b.EmptyLine()
	b.Paragraph(describeSource(r.Header, runs(r.Rounds)))
}

// metricLabels rewords the names in the result files that a reader of the manual could not follow.
var metricLabels = map[string]string{
	"failover: until a new client has written":            "time until a new client has written",
	"failover: until all are back with their watches":     "time until all sessions are back with their watches",
	"failover: reconnects":                                "sessions that reconnected",
	"failover: expired":                                   "sessions that expired",
	"failover: events lost or wrong":                      "lost or wrong watch events",
	"storm: until all are served":                         "time until all sessions are served",
	"storm: expired":                                      "sessions that expired",
	"storm: failed attempts":                              "failed connection attempts",
	"storm: reads, p99 of established clients meanwhile":  "read p99 of established clients",
	"storm: writes, p99 of established clients meanwhile": "write p99 of established clients",
	"storm: CPU time of the servers for each":             "CPU time of the servers per session",
	"storm: CPU time of the clients for each":             "CPU time of the clients per session",
	"storm: memory of each":                               "memory per session",
	"watches: memory of each beyond its path":             "memory per watch, without its path",
	"watches: CPU time to add one":                        "CPU time to add a watch",
	"large-tree: disk space of each":                      "disk space per znode",
	"large-tree: CPU time of a set of 1000 hot znodes":    "CPU time to set one of 1,000 hot znodes",
	"large-tree: CPU time of a set of any znode":          "CPU time to set a random znode",
}

var unitLabels = map[string]string{"us": "µs", "B": "bytes", "1/s": "ops/s"}

func metricLabel(scenario, metric, unit string) string {
	label := cmp.Or(metricLabels[scenario+": "+metric], metric)
	if isCount := slices.Contains([]string{"sessions", "events", "connections"}, unit); isCount {
		return label
	}
	return label + ", " + cmp.Or(unitLabels[unit], unit)
}
