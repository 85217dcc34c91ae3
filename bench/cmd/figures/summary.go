package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// headlines write the rows of the README's table, each from the results of the part with its name.
var headlines = []part{
	{name: "failover", write: from(summarizeFailover)},
	{name: "throughput", write: from(summarizeThroughput)},
	{name: "footprint", write: from(summarizeFootprint)},
}

func namesOf(parts []part) (names []string) {
	for _, p := range parts {
		names = append(names, p.name)
	}
	return names
}

func writeSummary(b *report.Document, all results, _ string) error {
	var releases []string
	var machine report.Header
	b.Header("", "Troupe", "ZooKeeper")
	for _, p := range slices.DeleteFunc(slices.Clone(headlines), func(p part) bool { return !all.has(p) }) {
		header, err := read[report.Header](all, p.name)
		if err != nil {
			return err
		}
		if err := p.write(b, all, p.name); err != nil {
			return err
		}
		machine = *header
		releases = append(releases, header.Machine.Version)
	}
	b.EmptyLine()
	slices.Sort(releases)
	b.Paragraphf("Troupe %s%s on %d shared CPUs: see the [method and all results](%s#method).",
		strings.Join(slices.Compact(releases), " or "), peer(machine), machine.Machine.Cores, performancePage)
	return nil
}

// summarizeThroughput has the concurrent clients, and the lone writer because it is Troupe's worst case.
func summarizeThroughput(b *report.Document, r *load.Report) {
	for _, line := range []struct {
		label    string
		workload load.Workload
		clients  int
	}{
		{label: "reads per second, 50 clients", workload: load.Get, clients: 50},
		{label: "writes per second, 50 clients", workload: load.Set, clients: 50},
		{label: "writes per second, a lone writer", workload: load.Set, clients: 1},
	} {
		for _, row := range r.Rows {
			if row.Workload != line.workload || row.Concurrency != (load.Concurrency{Sessions: line.clients, Outstanding: 1}) {
				continue
			}
			c := compareRates(row, r.Settings)
			ours, theirs, _ := strings.Cut(pair(c.targets, rate), " / ")
			b.Row(line.label, c.outcome().label(ours), theirs)
		}
	}
}

func summarizeCost(b *report.Document, name string, c costComparison) {
	b.Row(name, c.outcome.label(c.ours), c.theirs)
}

func summarizeFootprint(b *report.Document, r *load.Report) {
	summarizeCost(b, fmt.Sprintf("memory of a restarted server with %s znodes, MiB", humanize.Comma(int64(r.Footprint.Znodes))),
		compareFootprint(r.Footprint, func(t *load.TargetFootprint) float64 { return mebibytes(t.RestartedRSS) }))
}
