package treewalk

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestWalk_VisitsDepthFirstAndReadsAheadInBoundedBatches(t *testing.T) {
	const batchSize, fanOut, depth = 8, 5, 4
	var visited []string
	reads, batches := 0, 0
	err := Walk(&Entry[int]{Path: "/"}, batchSize, func(batch []*Entry[int]) error {
		reads, batches = reads+len(batch), batches+1
		if len(batch) > batchSize || reads-len(visited) > depth*readAheadBatches*batchSize {
			return fmt.Errorf("a batch of %d, with %d entries read and %d visited", len(batch), reads, len(visited))
		}
		for _, e := range batch {
			for i := 0; i < fanOut && e.Value < depth; i++ {
				e.AddChild(fmt.Sprint(i)).Value = e.Value + 1
			}
		}
		return nil
	}, func(e *Entry[int]) error {
		visited = append(visited, e.Path)
		return nil
	})
	const want = 1 + 5 + 25 + 125 + 625
	if err != nil || len(visited) != want || reads != want || batches > want/4 {
		t.Fatalf("error %v, %d visits, %d reads in %d batches; want %d of each, batched", err, len(visited), reads, batches, want)
	}
	if !slices.IsSorted(visited) || visited[4] != strings.Repeat("/0", depth) {
		t.Errorf("the order begins with %q, want depth first", visited[:10])
	}
}
