package history

import (
	"strings"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestUndoWindow_EstimatesTheNextCheckpoint(t *testing.T) {
	start := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for want, c := range map[string]struct{ snapCount, records, size int }{
		"20000 more transactions or 31 MiB, which is about 20 seconds": {100_000, 5000, 10},
		"24 MiB, which is about 15 seconds":                            {0, 8, 1 << 20},
		"99 more transactions or 31 MiB, which is about 8 minutes":     {100, 1, 10},
	} {
		w := newUndoWindow(c.snapCount)
		for range c.records {
			w.add(&schema.Record{Time: start.UnixMilli(), Body: make([]byte, c.size)})
		}
		if got := w.describe(false, start.Add(5*time.Second)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestUndoWindow_IsLongerWhileLargeValuesAreOverwritten(t *testing.T) {
	start := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	value := make([]byte, 1<<20)
	w := newUndoWindow(0)
	for range 48 {
		w.add(&schema.Record{Time: start.UnixMilli(), Op: wire.OpSetData, Body: value, Request: &wire.SetData{Path: "/a", Data: value}})
	}
	const want = "48 MiB, which is about 5 seconds"
	if got := w.describe(false, start.Add(5*time.Second)); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
