package znode

import (
	"cmp"
	"slices"

	"troupe/actors/internal/data/tree/slab"
)

// SubtreeSize is the number of znodes in a subtree, with its root, and the length of their data.
type SubtreeSize struct {
	Nodes int
	Bytes int64
}

// MaxLargestLeaves limits Sizes.LargestLeaves.
const MaxLargestLeaves = 30

// Sizes describes some of a tree's znodes.
type Sizes struct {
	// ByBranch counts each znode once: under its own path if it has children, and otherwise under its parent's.
	ByBranch map[string]SubtreeSize
	// LargestLeaves has the lengths of the largest values of znodes without children, by path.
	LargestLeaves map[string]int64
}

// SubtreeSizes measures up to limit znodes. To page through the tree, pass 0 as from, and then each returned next until
// it is 0. Sums are approximate if the tree changes between calls.
func (t *Tree) SubtreeSizes(from uint32, limit int) (_ Sizes, next uint32) {
	type leaf struct {
		node  slab.NodeID
		bytes int
	}
	var leaves []leaf
	branches := make(map[slab.NodeID]SubtreeSize)
	next = uint32(t.nodes.VisitSizes(slab.NodeID(from), limit, func(n, branch slab.NodeID, bytes int) {
		branches[branch] = SubtreeSize{Nodes: branches[branch].Nodes + 1, Bytes: branches[branch].Bytes + int64(bytes)}
		if n != branch && bytes > 0 {
			leaves = append(leaves, leaf{n, bytes})
		}
	}))
	sizes := Sizes{ByBranch: make(map[string]SubtreeSize, len(branches)), LargestLeaves: make(map[string]int64)}
	for n, size := range branches {
		sizes.ByBranch[t.nodes.Path(n)] = size
	}
	slices.SortFunc(leaves, func(a, b leaf) int { return cmp.Compare(b.bytes, a.bytes) })
	for _, l := range leaves[:min(len(leaves), MaxLargestLeaves)] {
		sizes.LargestLeaves[t.nodes.Path(l.node)] = int64(l.bytes)
	}
	return sizes, next
}
