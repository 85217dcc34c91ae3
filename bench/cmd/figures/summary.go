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
	{name: "writers", write: from(summarizeWriters)},
	{name: "small", write: from(summarizeSmall)},
	{name: "throughput", write: from(summarizeLoneWriter)},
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
	b.Paragraphf("Troupe %s and %s on %d shared CPUs: see the [method and all results](%s#method).",
		strings.Join(slices.Compact(releases), " or "), zooKeeperRelease(machine), machine.Machine.Cores, performancePage)
	return nil
}

// summarizeLoneWriter has Troupe's worst case.
func summarizeLoneWriter(b *report.Document, r *load.Report) {
	for _, row := range r.Rows {
		if row.Workload == load.Set && row.Concurrency == (load.Concurrency{Sessions: 1, Outstanding: 1}) {
			summarizeRate(b, "writes per second of a lone writer, without a network delay", row, r.Settings)
		}
	}
}

func summarizeRate(b *report.Document, name string, row load.WorkloadResults, s load.Settings) {
	c := compareRates(row, s)
	ours, theirs, _ := strings.Cut(pair(c.targets, rate), " / ")
	b.Row(name, c.outcome().label(ours), theirs)
}

func summarizeCost(b *report.Document, name string, c costComparison) {
	b.Row(name, c.outcome.label(c.ours), c.theirs)
}

func summarizeFootprint(b *report.Document, r *load.Report) {
	summarizeCost(b, fmt.Sprintf("memory of a restarted server with %s znodes, MiB", humanize.Comma(int64(r.Footprint.Znodes))),
		compareFootprint(r.Footprint, func(t *load.TargetFootprint) float64 { return mebibytes(t.RestartedRSS) }))
}
