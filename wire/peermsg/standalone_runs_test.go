package peermsg

import (
	"slices"
	"testing"

	"troupe/wire"
)

func TestStandaloneRuns_NameOnlyRunsThatHaveWritten(t *testing.T) {
	runs := StandaloneRuns{}.Begin(5, 7).Begin(5, 8).Begin(9, 9)
	if want := (StandaloneRuns{{1, UnnamedRun}, {6, 8}, {10, 9}}); !slices.Equal(runs, want) {
		t.Errorf("runs = %v, want %v", runs, want)
	}
	for z, want := range map[wire.Zxid]uint64{5: UnnamedRun, 6: 8, 9: 8, 10: 9, 99: 9} {
		if id, known := runs.WriterOf(z); !known || id != want {
			t.Errorf("WriterOf(%v) = %d, %t; want %d", z, id, known, want)
		}
	}
	if _, known := runs.WriterOf(wire.MakeZxid(1, 1)); known {
		t.Error("a run covers a later epoch")
	}
	for i := range wire.Zxid(2 * maxRuns) {
		runs = runs.Begin(10+i, 1)
	}
	if _, known := runs.WriterOf(9); known || len(runs) != maxRuns {
		t.Errorf("%d runs are kept, and the first is known: %t; want only the newest %d", len(runs), known, maxRuns)
	}
}
