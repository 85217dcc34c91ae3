package znode

import "troupe/actors/data/tree/slab"

// SubtreeSize is the number of znodes in a subtree and the length of their names and data.
type SubtreeSize struct {
	Nodes int
	Bytes int64 // total length of the znodes' names and data
}

// SubtreeSizes sums the sizes of up to limit znodes by parent path. To page through the tree, pass 0 as from, and then
// each returned next until it is 0. Sums are approximate if the tree changes between calls.
func (t *Tree) SubtreeSizes(from uint32, limit int) (byParent map[string]SubtreeSize, next uint32) {
	dirs := make(map[uint32]SubtreeSize)
	next = uint32(t.nodes.VisitSizes(slab.NodeID(from), limit, func(dir uint32, bytes int) {
		s := dirs[dir]
		s.Nodes++
		s.Bytes += int64(bytes)
		dirs[dir] = s
	}))
	byParent = make(map[string]SubtreeSize, len(dirs))
	for dir, s := range dirs {
		byParent[t.nodes.DirPath(dir)] = s
	}
	return byParent, next
}
