package slab

// VisitSizes calls f with each node's parent directory and the size of its name and data. It starts at the given
// cursor, and visits at most the given number of nodes. It returns the cursor for the next call, or 0 at the end. If
// the tree changes between calls, nodes may be skipped or repeated.
func (s *Store) VisitSizes(from NodeID, limit int, f func(dir uint32, bytes int)) (next NodeID) {
	n := max(from, Root)
	for ; uint32(n) < s.nodes.length && limit > 0; n, limit = n+1, limit-1 {
		f(s.entry(n).parent, len(s.nameOf(n))+len(s.Data(n)))
	}
	if uint32(n) >= s.nodes.length {
		return 0
	}
	return n
}

// DirPath returns the path of the znode that owns the directory (child list) with id dir.
func (s *Store) DirPath(dir uint32) string {
	if dir == 0 {
		return "" // directory 0 is a placeholder that contains only the root
	}
	return s.Path(s.dirs.At(dir).node)
}
