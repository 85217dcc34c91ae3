package main

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"troupe/bench/failover"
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
		{name: "throughput-tls", write: from(summarizeThroughput)},
	}},
	{[]string{"lower is better", "Troupe / ZooKeeper"}, []part{
		{name: "latency", write: from(summarizeLatency)},
		{name: "failover", write: from(summarizeFailover)},
		{name: "footprint", write: from(summarizeFootprint)},
	}},
}

func writeSummary(b *report.Document, all results, _ string) error {
	var releases, sources []string
	choice := "Parentheses name ZooKeeper's transport: the better of NIO and Netty for that figure."
	for _, table := range headlines {
		b.Header(table.headings...)
		for _, p := range table.parts {
			header, err := read[report.Header](all, p.name)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if err := errors.Join(err, p.write(b, all, p.name)); err != nil {
				return err
			}
			if release := header.Machine.Version; !slices.Contains(releases, release) {
				releases = append(releases, release)
			}
			if source := peerAndMachine(*header); !slices.Contains(sources, source) {
				sources = append(sources, source)
			}
			if lacksNetty(*header) {
				choice = "Parentheses name ZooKeeper's transport. Not every figure was measured with Netty, which can be faster than the default, NIO."
			}
		}
		b.EmptyLine()
	}
	b.Paragraphf("Troupe %s%s, which three servers and their clients share. %s",
		strings.Join(releases, " or "), strings.Join(sources, ";"), choice)
	return nil
}

// lacksNetty reports whether ZooKeeper has run only with NIO.
func lacksNetty(h report.Header) bool {
	return !strings.Contains(h.Command, load.ApacheNetty) && !strings.Contains(h.Command, withTLS)
}

// summarizeThroughput writes a row for reads and one for writes, with a cell for each of load.ConcurrencyLevels.
func summarizeThroughput(b *report.Document, r *load.Report) {
	suffix := ""
	if r.Settings.TLS {
		suffix = " with TLS"
	}
	cells := map[load.Workload][]string{load.Get: {"reads" + suffix}, load.Set: {"writes" + suffix}}
	for _, row := range r.Rows {
		cells[row.Workload] = append(cells[row.Workload], compareRates(row, r.Settings).headline())
	}
	b.Row(cells[load.Get]...)
	b.Row(cells[load.Set]...)
}

func summarizeLatency(b *report.Document, r *load.Report) {
	compare := func(metric func(*load.Sample) float64) string {
		c := make(costs)
		for _, t := range r.Rows[0].Targets {
			c[t.Target] = t.Spread(metric)
		}
		return c.compare(r.Settings.TLS)
	}
	b.Rowf("p99 at %s requests per second, ms | reads %s; writes %s", report.FormatNumber(r.Settings.Rate), compare(readP99), compare(writeP99))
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
		b.Row("write outage when the leader is killed, ms", c.compare(false))
	}
}

func summarizeFootprint(b *report.Document, r *load.Report) {
	f := r.Footprint
	b.Row("memory of an empty standalone server, MiB", compareFootprint(f, func(t *load.TargetFootprint) float64 { return mebibytes(t.EmptyRSS) }))
	b.Row("bytes per znode after a restart", compareFootprint(f, func(t *load.TargetFootprint) float64 { return f.BytesPerZnode(t.RestartedRSS, t.EmptyRSS) }))
}
