package watch

const (
	// reclaimStep is how many watches of closed connections are freed in one batch: about a millisecond of work.
	reclaimStep = 2048
	// A watch index reuses freed slots, but releases their memory only when it is empty. So a table with at least
	// minRebuild slots is rebuilt when closing a connection leaves it mostly empty, unless more than maxRebuild watches
	// would have to be copied.
	minRebuild, maxRebuild = 1 << 14, 1 << 18
)

// RemoveConn removes all watches of c. They stop firing and counting at once. If they are many, their memory is freed
// by later calls of Reclaim, so that other clients are not kept waiting.
func (t *Table) RemoveConn(c ConnID) {
	w := t.byConn[c]
	if w == nil {
		return
	}
	delete(t.byConn, c)
	t.count(w, -w.nodeWatches, -w.children)
	w.closed = true
	t.liveWatches -= w.len()
	switch slots := t.slots(); {
	case slots >= minRebuild && t.liveWatches < slots/8 && t.liveWatches <= maxRebuild:
		t.rebuild()
	case w.len() <= reclaimStep:
		t.reclaim(w, reclaimStep)
	default:
		t.closedWatchers = append(t.closedWatchers, w)
	}
}

func (t *Table) slots() (n int) {
	for k := range t.indexes {
		n += int(t.indexes[k].highestID)
	}
	return n
}

// rebuild replaces the table by a copy without free slots and dropped watches.
func (t *Table) rebuild() {
	rest := NewTable()
	for c, w := range t.byConn {
		for k := range numKinds {
			for p := range w.byKind[k].paths {
				rest.Add(c, t.indexes[k].paths.Text(p), k)
			}
		}
	}
	*t = *rest
}

// HasDroppedWatches reports whether watches of dropped connections still take memory.
func (t *Table) HasDroppedWatches() bool { return len(t.closedWatchers) > 0 }

// Reclaim frees a batch of the watches of closed connections. The batch is larger than the number of watches added
// since the last call, so that reclaiming keeps up with any client.
func (t *Table) Reclaim() {
	for budget := reclaimStep + t.addedSinceReclaim; budget > 0 && len(t.closedWatchers) > 0; {
		last := len(t.closedWatchers) - 1
		budget -= t.reclaim(t.closedWatchers[last], budget)
		if t.closedWatchers[last].len() == 0 {
			t.closedWatchers[last], t.closedWatchers = nil, t.closedWatchers[:last]
		}
	}
	t.addedSinceReclaim = 0
}

// reclaim removes up to limit watches of a closed connection, and returns how many it removed. Once all are removed,
// the watcher's id is freed for reuse.
func (t *Table) reclaim(w *watcher, limit int) (removed int) {
	for k := range numKinds {
		for p, n := range w.byKind[k].paths {
			if removed == limit {
				return removed
			}
			t.unlink(k, n)
			delete(w.byKind[k].paths, p)
			removed++
		}
	}
	t.byID[w.index] = nil
	t.freeIDs = append(t.freeIDs, w.index)
	return removed
}
