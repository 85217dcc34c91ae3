package znode

import (
	"maps"
	"math"
	"math/rand"
	"testing"
)

func TestUnsavedChanges_AddUpToTheTreeAlsoAfterAFailedCheckpoint(t *testing.T) {
	g := &workload{Rand: rand.New(rand.NewSource(1))}
	tree := New()
	disk := newImage()
	for round := range 100 {
		tree.BeginSnapshot()
		s := tree.ContinueSnapshot(math.MaxInt)
		for range 20 {
			apply(tree, g.next(tree))
		}
		if g.Intn(3) == 0 {
			tree.MarkUnsaved(s)
		} else {
			disk.add(s)
		}
		export := &image{nodes: maps.Clone(disk.nodes), sessions: maps.Clone(disk.sessions)}
		export.add(tree.UnsavedChanges())
		want := flatten(tree)
		checkImage(t, round, export, &want)
	}
}
