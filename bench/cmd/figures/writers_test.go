package main

import (
	"strings"
	"testing"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/writers"
)

func TestWritersTables_DivideByTheMeasuredLimit(t *testing.T) {
	r := &writers.Report{Limit: writers.Limit{RoundTripMillis: 2, DiskMillis: 8}, Rows: []writers.Row{{
		Load: writers.Load{Looping: 24},
		Targets: []writers.Runs{
			{Target: load.Troupe, Samples: []writers.Sample{{Mean: 30, P99: 50}, {Mean: 32, P99: 51}, {Mean: 39, P99: 52}}},
			{Target: load.Apache, Samples: []writers.Sample{{Mean: 20, P99: 40}}},
		},
	}}}
	var b report.Document
	writeWriters(&b, r)
	b.Header("", "Troupe", "ZooKeeper")
	summarizeWriters(&b, r)
	for _, want := range []string{"| 24 writers in a loop | 3.20 (3.00 to 3.90) | 2.00 | 51.0 / 40.0 |", "in a loop, ms | 32.0, a loss | 20.0 |"} {
		if !strings.Contains(b.Markdown(), want) {
			t.Errorf("got these tables, want %q in them:\n%s", want, b.Markdown())
		}
	}
}
