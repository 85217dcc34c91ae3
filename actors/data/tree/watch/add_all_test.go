package watch

import (
	"slices"
	"testing"

	"troupe/wire"
)

func TestTable_AddAllReservesNoMemoryForDuplicates(t *testing.T) {
	table := NewTable()
	table.AddAll(1, slices.Repeat([]string{"/a", "/b"}, 10_000), DataWatch)
	if got := table.byConn[1].byKind[DataWatch].peak; got != 2 {
		t.Errorf("the set is sized for %d watches, want 2", got)
	}
	table.AddAll(1, []string{"/b", "/c"}, DataWatch)
	for _, path := range []string{"/a", "/b", "/c"} {
		if got := table.Fire(wire.EventNodeDataChanged, path, nil); !slices.Equal(got, []ConnID{1}) {
			t.Errorf("a change of %s notifies %v, want [1]", path, got)
		}
	}
	if got := table.TotalWatches(); got != 0 {
		t.Errorf("%d watches are left, want 0", got)
	}
}
