package writers

import (
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// Report holds the results.
type Report struct {
	report.Header
	Settings load.Settings `json:"settings"`
	OwnDisks bool          `json:"ownDisks"` // each server had a directory of Options.Disks
	Limit    Limit         `json:"limit"`
	Rows     []Row         `json:"rows"`
}

// Row holds the runs of one load.
type Row struct {
	Load    Load   `json:"load"`
	Targets []Runs `json:"targets"`
}

// Runs are those of one load on one target.
type Runs struct {
	Target  string   `json:"target"`
	Samples []Sample `json:"samples"`
}

// Sample is the result of one run. Latencies are in milliseconds.
type Sample struct {
	Writes          int64   `json:"writes"`
	Mean            float64 `json:"mean"`
	P99             float64 `json:"p99"`
	LoopingMean     float64 `json:"loopingMean,omitempty"`
	IndependentMean float64 `json:"independentMean,omitempty"`
}

func (r Runs) spread(metric func(*Sample) float64) report.Spread {
	return report.SpreadOf(report.Collect(r.Samples, metric))
}

// Multiple returns the mean latency as a multiple of the limit.
func (r Runs) Multiple(limit Limit) report.Spread {
	return r.spread(func(s *Sample) float64 { return s.Mean / limit.Millis() })
}

// Mean returns the mean latency.
func (r Runs) Mean() report.Spread { return r.spread(func(s *Sample) float64 { return s.Mean }) }

// P99 returns the median of the runs' p99.
func (r Runs) P99() float64 { return r.spread(func(s *Sample) float64 { return s.P99 }).Median }

// String states the limit in a sentence.
func (l Limit) String() string {
	return fmt.Sprintf("The limit is %s ms: a round trip took %s ms, and a disk write %s ms.",
		report.FormatNumber(l.Millis()), report.FormatNumber(l.RoundTripMillis), report.FormatNumber(l.DiskMillis))
}

// Document returns the report as a table.
func (r *Report) Document() *report.Document {
	var b report.Document
	b.Paragraph(r.Summary(r.Settings.JVMHeap))
	disks := "share one disk, unlike in production: see --disks"
	if r.OwnDisks {
		disks = "have a disk each"
	}
	b.Paragraphf("%d servers %s. %v Values have %d bytes. A figure is the median of %s of %v s, with the lowest and the highest.",
		r.Settings.Servers, disks, r.Limit, r.Settings.ValueBytes, english.Plural(r.Settings.Rounds, "run", ""), r.Settings.Seconds)
	headings := []string{"writers", "target", "mean / limit", "mean, ms", "p99, ms", "writes/s"}
	hasMix := slices.ContainsFunc(r.Rows, func(row Row) bool { return row.Load.isMix() })
	if hasMix {
		headings = append(headings, "in a loop / independent, ms")
	}
	b.Header(headings...)
	for _, row := range r.Rows {
		for _, t := range row.Targets {
			median := func(metric func(*Sample) float64) string { return report.FormatNumber(t.spread(metric).Median) }
			cells := []string{row.Load.String(), t.Target, t.Multiple(r.Limit).String(), report.FormatNumber(t.Mean().Median),
				report.FormatNumber(t.P99()), median(func(s *Sample) float64 { return float64(s.Writes) / r.Settings.Seconds })}
			if row.Load.isMix() {
				cells = append(cells, median(func(s *Sample) float64 { return s.LoopingMean })+" / "+median(func(s *Sample) float64 { return s.IndependentMean }))
			} else if hasMix {
				cells = append(cells, "")
			}
			b.Row(cells...)
		}
	}
	return &b
}
