package watch

import (
	"slices"

	"troupe/wire"
)

// ConnID identifies a client connection of this server. Ids start at 1, and are not reused within a process.
type ConnID uint64

// Kind is the type of a watch: data, child, persistent, or persistent recursive.
type Kind uint8

// The kinds of watches. getData and exists both set a data watch.
const (
	DataWatch Kind = iota
	ChildWatch
	PersistentWatch
	RecursiveWatch
	numKinds
)

// nodeKinds are the kinds of watches that fire when the znode itself changes, and childKinds are those that fire on
// NodeChildrenChanged. They correspond to ZooKeeper's data and child watch tables. Within each group, a connection's
// watches on one path count as a single watch.
var (
	nodeKinds  = []Kind{DataWatch, PersistentWatch, RecursiveWatch}
	childKinds = []Kind{ChildWatch, PersistentWatch}
)

// watchBytes is the maximum memory of one watch, excluding its path. The package comment shows the layout.
const watchBytes = 72

// Table contains all watches.
//
// Invariant: a watch is in the index of its kind if and only if it is in its watcher's set of that kind.
type Table struct {
	indexes           [numKinds]pathIndex
	byConn            map[ConnID]*watcher
	byID              []*watcher // indexed by watcher id, including closed connections; nil for free ids
	freeIDs           []uint32
	closedWatchers    []*watcher // watchers of closed connections that wait for Reclaim
	addedSinceReclaim int        // watches added since the last Reclaim; sizes the next batch
	liveWatches       int        // number of watches in all indexes, excluding those of closed connections

	nodeWatches, children int // totals of data and child watches over all open connections
	nodeWatchers          int // number of connections with at least one data or persistent watch
	nodePaths             int // number of distinct paths with a data or persistent watch
}

// NewTable returns an empty table.
func NewTable() *Table { return &Table{byConn: make(map[ConnID]*watcher)} }

// Add sets a watch of kind k on path for connection c. It does not affect c's watches of other kinds on that path.
func (t *Table) Add(c ConnID, path string, k Kind) {
	w, x := t.watcherOf(c), &t.indexes[k]
	p := x.paths.Find(path)
	if p == 0 {
		if k != ChildWatch && !t.watchedByOtherKind(path, k) {
			t.nodePaths++
		}
		p = x.paths.Add(path)
	} else if w.byKind[k].paths[p] != 0 {
		return
	}
	t.updateCounters(w, path, k, 1)
	w.byKind[k].put(p, x.link(w.index, p))
	if t.HasDroppedWatches() {
		t.addedSinceReclaim++
	}
}

// watcherOf returns the watcher of a connection, and creates it if there is none. The watcher lives until RemoveConn.
func (t *Table) watcherOf(c ConnID) *watcher {
	w := t.byConn[c]
	if w != nil {
		return w
	}
	w = &watcher{conn: c, index: uint32(len(t.byID))}
	if last := len(t.freeIDs) - 1; last >= 0 {
		w.index, t.freeIDs = t.freeIDs[last], t.freeIDs[:last]
	} else {
		t.byID = append(t.byID, nil)
	}
	t.byConn[c], t.byID[w.index] = w, w
	return w
}

// find returns the id of w's watch of kind k on path, or 0 if there is none.
func (t *Table) find(w *watcher, path string, k Kind) uint32 {
	if len(w.byKind[k].paths) == 0 {
		return 0
	}
	return w.byKind[k].paths[t.indexes[k].paths.Find(path)]
}

// hasAny reports whether w has a watch on path of any of the given kinds.
func (t *Table) hasAny(w *watcher, path string, some []Kind) bool {
	return slices.ContainsFunc(some, func(k Kind) bool { return t.find(w, path, k) != 0 })
}

// watchedByOtherKind reports whether any connection has a data, persistent or recursive watch on path, ignoring watches
// of kind k.
func (t *Table) watchedByOtherKind(path string, k Kind) bool {
	return slices.ContainsFunc(nodeKinds, func(other Kind) bool { return other != k && t.indexes[other].paths.Find(path) != 0 })
}

// updateCounters updates the watch counters for a watch that is about to be added (sign 1), or has been removed (sign -1).
func (t *Table) updateCounters(w *watcher, path string, k Kind, sign int) {
	change := func(group []Kind) int {
		others := func(other Kind) bool { return other != k && t.find(w, path, other) != 0 }
		if slices.Contains(group, k) && !slices.ContainsFunc(group, others) {
			return sign
		}
		return 0
	}
	t.count(w, change(nodeKinds), change(childKinds))
	w.bytes += int64(sign * (watchBytes + len(path)))
	t.liveWatches += sign
}

func (t *Table) count(w *watcher, nodes, children int) {
	t.nodeWatchers += min(w.nodeWatches+nodes, 1) - min(w.nodeWatches, 1)
	w.nodeWatches, w.children = w.nodeWatches+nodes, w.children+children
	t.nodeWatches, t.children = t.nodeWatches+nodes, t.children+children
}

// remove removes watch n, which is w's watch of kind k on path.
func (t *Table) remove(w *watcher, path string, k Kind, n uint32) {
	set := &w.byKind[k]
	delete(set.paths, t.indexes[k].watches.At(n).path)
	set.shrink()
	t.unlink(k, n)
	t.updateCounters(w, path, k, -1)
}

// unlink takes a watch out of its index.
func (t *Table) unlink(k Kind, n uint32) {
	x := &t.indexes[k]
	if at := x.watches.At(n); k != ChildWatch && at.prev == 0 && at.next == 0 && !t.watchedByOtherKind(x.paths.Text(at.path), k) {
		t.nodePaths--
	}
	x.unlink(n)
}

// Fire appends to out the connections to notify of an event on path, without duplicates, and removes the one-shot
// watches that fired. NodeDeleted also fires the child watches on path.
func (t *Table) Fire(e wire.EventType, path string, out []ConnID) []ConnID {
	if t.liveWatches == 0 {
		return out
	}
	start := len(out)
	out = t.fire(PersistentWatch, path, out)
	if e == wire.EventNodeChildrenChanged || e == wire.EventNodeDeleted {
		out = t.fire(ChildWatch, path, out)
	}
	if e != wire.EventNodeChildrenChanged {
		out = t.fire(RecursiveWatch, path, t.fire(DataWatch, path, out))
		for p, _ := wire.SplitPath(path); p != "" && t.indexes[RecursiveWatch].count > 0; p, _ = wire.SplitPath(p) {
			out = t.fire(RecursiveWatch, p, out)
		}
	}
	told := out[start:]
	slices.Sort(told)
	return out[:start+len(slices.Compact(told))]
}

// fire appends the connections that have a watch of kind k on path, and removes the watches if they are one-shot.
func (t *Table) fire(k Kind, path string, out []ConnID) []ConnID {
	x := &t.indexes[k]
	for n := x.firstWatch(path); n != 0; {
		at := *x.watches.At(n)
		if w := t.byID[at.watcher]; !w.closed {
			out = append(out, w.conn)
			if k == DataWatch || k == ChildWatch {
				t.remove(w, path, k, n)
			}
		}
		n = at.next
	}
	return out
}

// kindsOfType returns the watch kinds that the WatcherType of a checkWatches or removeWatches request matches.
func kindsOfType(wt wire.WatcherType) []Kind {
	switch wt {
	case wire.WatcherChildren:
		return []Kind{ChildWatch}
	case wire.WatcherData:
		return []Kind{DataWatch}
	case wire.WatcherPersistent:
		return []Kind{PersistentWatch}
	case wire.WatcherRecursive:
		return []Kind{RecursiveWatch}
	case wire.WatcherAny:
		return []Kind{DataWatch, ChildWatch, PersistentWatch, RecursiveWatch}
	}
	return nil
}

// Has reports whether c has a watch of the given type on path.
func (t *Table) Has(c ConnID, path string, wt wire.WatcherType) bool {
	w := t.byConn[c]
	return w != nil && t.hasAny(w, path, kindsOfType(wt))
}

// Remove removes c's watches of the given type on path. It returns false if there are none.
func (t *Table) Remove(c ConnID, path string, wt wire.WatcherType) (found bool) {
	w := t.byConn[c]
	if w == nil {
		return false
	}
	for _, k := range kindsOfType(wt) {
		if n := t.find(w, path, k); n != 0 {
			t.remove(w, path, k, n)
			found = true
		}
	}
	return found
}

// Counts returns the number of connections with watches, of watched paths, and of watches. Like ZooKeeper's wchs, it
// excludes child watches. A closed connection's paths count until they are reclaimed.
func (t *Table) Counts() (watchers, paths, watches int) {
	return t.nodeWatchers, t.nodePaths, t.nodeWatches
}

// TotalWatches returns the number of watches on nodes and on children. A persistent watch counts as both.
func (t *Table) TotalWatches() int { return t.nodeWatches + t.children }

// ConnUsage returns the number of c's watches, counted as in TotalWatches, and their memory. The memory estimate assumes
// that no other connection watches the same paths.
func (t *Table) ConnUsage(c ConnID) (watches int, bytes int64) {
	if w := t.byConn[c]; w != nil {
		return w.nodeWatches + w.children, w.bytes
	}
	return 0, 0
}

// Sample calls f for a sample of the watches, whose size is at most a small multiple of limit. n is the number of
// watches that the sampled one represents. A persistent watch counts twice, as in TotalWatches.
func (t *Table) Sample(limit int, f func(path string, n int)) {
	for k := range numKinds {
		x, weight := &t.indexes[k], 1
		if k == PersistentWatch {
			weight = 2
		}
		// The stride is odd, so that the sample is not biased by a client that alternates between two paths. It also
		// grows with the number of slots, because there may be millions of free slots to skip.
		stride := max(uint32(x.count/limit), x.highestID/uint32(256*limit)) | 1
		for n := uint32(1); n <= x.highestID; n += stride {
			if at := x.watches.At(n); at.path != 0 && !t.byID[at.watcher].closed {
				f(x.paths.Text(at.path), weight*int(stride))
			}
		}
	}
}
