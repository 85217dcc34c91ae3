package slab

// VisitSizes calls f with each node, its branch, and the length of its data. The branch is the node itself if it has
// children, and otherwise its parent. VisitSizes starts at the given cursor, and visits at most the given number of nodes.
// It returns the cursor for the next call, or 0 at the end. If the tree changes between calls, nodes may
// be skipped or repeated.
func (s *Store) VisitSizes(from NodeID, limit int, f func(n, branch NodeID, bytes int)) (next NodeID) {
	n := max(from, Root)
	for ; uint32(n) < s.nodes.length && limit > 0; n, limit = n+1, limit-1 {
		branch := n
		if n != Root && s.NumChildren(n) == 0 {
			branch = s.dirs.At(s.entry(n).parent).node
		}
		f(n, branch, len(s.Data(n)))
	}
	if uint32(n) >= s.nodes.length {
		return 0
	}
	return n
}
