package main

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"troupe/bench/javaclient"
	"troupe/bench/load"
	"troupe/bench/report"
)

// headlines are the README's tables. Their rows summarize the parts of the same name.
var headlines = []struct {
	headings []string
	parts    []part
}{
	{[]string{"throughput, Troupe ÷ ZooKeeper", "a lone client", "50 concurrent clients", "10 pipelined clients"}, []part{
		{name: "throughput", write: from(summarizeThroughput)},
	}},
	{[]string{"Java client on followers, Troupe ÷ ZooKeeper", "one writer", "two writers", "a lock"}, []part{
		{name: "java-client", write: from(summarizeJavaClient)},
	}},
	{[]string{"lower is better", "Troupe", "ZooKeeper", "for Troupe"}, []part{
		{name: "latency", write: from(summarizeLatency)},
		{name: "failover", write: from(summarizeFailover)},
		{name: "footprint", write: from(summarizeFootprint)},
	}},
}

func headlinePartNames() (names []string) {
	for _, table := range headlines {
		for _, p := range table.parts {
			names = append(names, p.name)
		}
	}
	return names
}

func writeSummary(b *report.Document, all results, _ string) error {
	var releases, sources []string
	partsOf := make(map[string][]string) // by release
	choice := "Each of ZooKeeper's figures is from the better of its transports, NIO and Netty."
	for _, table := range headlines {
		if !slices.ContainsFunc(table.parts, all.has) {
			continue
		}
		b.Header(table.headings...)
		for _, p := range table.parts {
			header, err := read[report.Header](all, p.name)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err := errors.Join(err, p.write(b, all, p.name)); err != nil {
				return err
			}
			release := header.Machine.Version
			if partsOf[release] == nil {
				releases = append(releases, release)
			}
			partsOf[release] = append(partsOf[release], p.name)
			if source := peerAndMachine(*header); !slices.Contains(sources, source) {
				sources = append(sources, source)
			}
			if lacksNetty(*header) {
				choice = "Not every figure was measured with ZooKeeper's transport Netty, which can be faster than its default, NIO."
			}
		}
		b.EmptyLine()
	}
	if err := from(summarizeDisturbance)(b, all, "failover"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(releases) > 1 {
		for i, release := range releases {
			releases[i] += " (" + strings.Join(partsOf[release], ", ") + ")"
		}
	}
	method, err := describeMethod(all)
	b.Paragraphf("Troupe %s%s, which three servers and their clients share. %s %s%s %s",
		strings.Join(releases, " or "), strings.Join(sources, ";"), describeClient(all), choice, method,
		"A tie is a difference of less than a tenth, or one that chance can explain: the range of the rounds' ratios includes 1 or, "+
			"for a time, the ranges of the runs overlap.")
	return err
}

func describeClient(all results) string {
	if all.has(part{name: "java-client"}) {
		return "Unless a table names the Java client, both systems are measured with Troupe's Go client."
	}
	return "Both systems are measured with Troupe's Go client."
}

// describeMethod says how long the runs were. It reads the results, because the parts may have changed since.
func describeMethod(all results) (text string, _ error) {
	if r, err := read[load.Report](all, "throughput"); err == nil {
		text += fmt.Sprintf(" Throughput is the median of %s.", timedRuns(r.Settings))
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if r, err := read[javaclient.Report](all, "java-client"); err == nil {
		text += fmt.Sprintf(" With the Java client, it is the median of %s.", timedRuns(r.Settings))
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if r, err := read[load.Report](all, "latency"); err == nil {
		reads, _ := r.Rows[0].Workload.ReadPercent()
		writes := r.Settings.Rate * r.Settings.Seconds * float64(100-reads) / 100
		text += fmt.Sprintf(" A p99 is the median of %s, with about %s writes each.", timedRuns(r.Settings), humanize.Comma(int64(writes)))
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	return text, nil
}

// lacksNetty reports whether ZooKeeper has run only with NIO.
func lacksNetty(h report.Header) bool {
	return !strings.Contains(h.Command, load.ApacheNetty)
}

// summarizeThroughput writes a row for reads and one for writes, with a cell for each of load.ConcurrencyLevels.
func summarizeThroughput(b *report.Document, r *load.Report) {
	cells := map[load.Workload][]string{load.Get: {"reads"}, load.Set: {"writes"}}
	for _, row := range r.Rows {
		cells[row.Workload] = append(cells[row.Workload], compareRates(row, r.Settings).headline())
	}
	b.Row(cells[load.Get]...)
	b.Row(cells[load.Set]...)
}

func summarizeCost(b *report.Document, name string, c costComparison) {
	if c.overlap != nil { // the medians alone would look like a win or a loss
		b.Row(name, c.overlap[0].String(), c.overlap[1].String(), string(c.outcome)+": the runs overlap")
		return
	}
	b.Row(name, c.ours, c.theirs, string(c.outcome))
}

func summarizeLatency(b *report.Document, r *load.Report) {
	compare := func(metric func(*load.Sample) float64) costComparison {
		c := make(costs)
		for _, t := range r.Rows[0].Targets {
			c[t.Target] = t.Spread(metric)
		}
		return c.compare(r.Settings.TLS)
	}
	atRate := fmt.Sprintf(" at %s requests per second, ms", report.FormatNumber(r.Settings.Rate))
	summarizeCost(b, "p99 of reads"+atRate, compare(readP99))
	summarizeCost(b, "p99 of writes"+atRate, compare(writeP99))
}

func summarizeFootprint(b *report.Document, r *load.Report) {
	f := r.Footprint
	summarizeCost(b, "memory of an empty standalone server, MiB",
		compareFootprint(f, func(t *load.TargetFootprint) float64 { return mebibytes(t.EmptyRSS) }))
	summarizeCost(b, "bytes per znode after a restart",
		compareFootprint(f, func(t *load.TargetFootprint) float64 { return f.BytesPerZnode(t.RestartedRSS, t.EmptyRSS) }))
}
