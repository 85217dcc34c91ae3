package watch

import (
	"fmt"
	"testing"
)

func TestEachDataWatch_MissesNoWatchIfTheTableIsRebuiltMeanwhile(t *testing.T) {
	const staying, large, small = 100, ConnID(1), ConnID(2)
	table := NewTable()
	for i := range minRebuild {
		table.Add(large, fmt.Sprint("/child", i), ChildWatch)
	}
	for i := range staying {
		table.Add(small, fmt.Sprint("/data", i), DataWatch)
	}
	before, seen := table.byConn[small], make(map[string]bool)
	table.EachDataWatch(func(_ ConnID, path string) {
		seen[path] = true
		table.RemoveConn(large)
	})
	if table.byConn[small] == before {
		t.Fatal("the table was not rebuilt")
	}
	if len(seen) != staying {
		t.Errorf("visited %d paths, want %d", len(seen), staying)
	}
}
