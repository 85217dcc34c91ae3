package watch

// AddAll is Add for many paths. It sizes a new connection's set of watches once, instead of growing it step by step.
func (t *Table) AddAll(c ConnID, paths []string, k Kind) {
	if len(paths) == 0 {
		return
	}
	set := &t.watcherOf(c).byKind[k]
	if set.paths == nil {
		*set = watchSet{make(map[uint32]uint32, len(paths)), len(paths)}
	}
	for _, path := range paths {
		t.Add(c, path, k)
	}
	set.shrink() // the paths may be duplicates
}
