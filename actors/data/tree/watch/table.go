package watch

import (
	"slices"

	"troupe/wire"
)

// ConnID identifies a client connection of this server. Ids start at 1, and are not reused within a process.
type ConnID uint64

// Kind is a way in which a connection watches a path.
type Kind uint8

// The kinds of watches. getData and exists both set Data.
const (
	Data Kind = iota
	Child
	Persistent
	Recursive
	kinds
)

// The kinds that get events of a node, and those that get NodeChildrenChanged. They correspond to ZooKeeper's two watch
// tables, in each of which all kinds that a connection has on a path count as one watch.
var (
	nodeKinds  = []Kind{Data, Persistent, Recursive}
	childKinds = []Kind{Child, Persistent}
)

// watchBytes is the most memory that a watch takes besides its path: see the package's documentation.
const watchBytes = 72

// Table contains all watches.
//
// Invariant: a watch is in the index of its kind if and only if it is in its watcher's set of that kind.
type Table struct {
	indexes     [kinds]index
	byConn      map[ConnID]*watcher
	byNumber    []*watcher // includes the dropped ones; nil at freeNumbers
	freeNumbers []uint32
	dropped     []*watcher // those that wait for Reclaim
	added       int        // watches added since the last Reclaim, while dropped was not empty
	live        int        // entries of all indexes, without those of dropped watchers

	nodes, children int // the sums of the watchers' counts
	nodeWatchers    int // watchers whose count of nodes is not 0
	nodePaths       int // distinct paths in the indexes of nodeKinds
}

// NewTable returns an empty table.
func NewTable() *Table { return &Table{byConn: make(map[ConnID]*watcher)} }

// Add sets a watch of kind k for c on path. Watches of other kinds that c has there stay.
func (t *Table) Add(c ConnID, path string, k Kind) {
	w, x := t.watcherOf(c), &t.indexes[k]
	p := x.paths.Find(path)
	if p == 0 {
		if k != Child && !t.watchedByOtherKind(path, k) {
			t.nodePaths++
		}
		p = x.paths.Add(path)
	} else if w.byKind[k].paths[p] != 0 {
		return
	}
	t.account(w, path, k, 1)
	w.byKind[k].put(p, x.link(w.number, p))
	if t.NeedsReclaim() {
		t.added++
	}
}

// watcherOf returns the watcher of a connection, and creates it if there is none. It lives until RemoveConn.
func (t *Table) watcherOf(c ConnID) *watcher {
	w := t.byConn[c]
	if w != nil {
		return w
	}
	w = &watcher{conn: c, number: uint32(len(t.byNumber))}
	if last := len(t.freeNumbers) - 1; last >= 0 {
		w.number, t.freeNumbers = t.freeNumbers[last], t.freeNumbers[:last]
	} else {
		t.byNumber = append(t.byNumber, nil)
	}
	t.byConn[c], t.byNumber[w.number] = w, w
	return w
}

// find returns the number of w's watch of kind k on path, or 0.
func (t *Table) find(w *watcher, path string, k Kind) uint32 {
	if len(w.byKind[k].paths) == 0 {
		return 0
	}
	return w.byKind[k].paths[t.indexes[k].paths.Find(path)]
}

// hasAny reports whether w watches path in one of some kinds.
func (t *Table) hasAny(w *watcher, path string, some []Kind) bool {
	return slices.ContainsFunc(some, func(k Kind) bool { return t.find(w, path, k) != 0 })
}

// watchedByOtherKind reports whether path is in an index of nodeKinds other than that of k.
func (t *Table) watchedByOtherKind(path string, k Kind) bool {
	return slices.ContainsFunc(nodeKinds, func(other Kind) bool { return other != k && t.indexes[other].paths.Find(path) != 0 })
}

// account counts a watch that is about to be added (sign 1), or has been removed (sign -1).
func (t *Table) account(w *watcher, path string, k Kind, sign int) {
	change := func(group []Kind) int {
		others := func(other Kind) bool { return other != k && t.find(w, path, other) != 0 }
		if slices.Contains(group, k) && !slices.ContainsFunc(group, others) {
			return sign
		}
		return 0
	}
	t.count(w, change(nodeKinds), change(childKinds))
	w.bytes += int64(sign * (watchBytes + len(path)))
	t.live += sign
}

func (t *Table) count(w *watcher, nodes, children int) {
	t.nodeWatchers += min(w.nodes+nodes, 1) - min(w.nodes, 1)
	w.nodes, w.children = w.nodes+nodes, w.children+children
	t.nodes, t.children = t.nodes+nodes, t.children+children
}

// remove removes the watch with number n, which w has on path.
func (t *Table) remove(w *watcher, path string, k Kind, n uint32) {
	set := &w.byKind[k]
	delete(set.paths, t.indexes[k].watches.At(n).path)
	set.shrink()
	t.unlink(k, n)
	t.account(w, path, k, -1)
}

// unlink takes a watch out of its index.
func (t *Table) unlink(k Kind, n uint32) {
	x := &t.indexes[k]
	if at := x.watches.At(n); k != Child && at.prev == 0 && at.next == 0 && !t.watchedByOtherKind(x.paths.Text(at.path), k) {
		t.nodePaths--
	}
	x.unlink(n)
}

// Fire appends to out the connections that have to be told of an event on path, each once, and removes
// the one-shot watches that it fires. NodeDeleted fires the watches on children, too.
func (t *Table) Fire(e wire.EventType, path string, out []ConnID) []ConnID {
	if t.live == 0 {
		return out
	}
	start := len(out)
	out = t.fire(Persistent, path, out)
	if e == wire.EventNodeChildrenChanged || e == wire.EventNodeDeleted {
		out = t.fire(Child, path, out)
	}
	if e != wire.EventNodeChildrenChanged {
		out = t.fire(Recursive, path, t.fire(Data, path, out))
		for p, _ := wire.SplitPath(path); p != "" && t.indexes[Recursive].count > 0; p, _ = wire.SplitPath(p) {
			out = t.fire(Recursive, p, out)
		}
	}
	told := out[start:]
	slices.Sort(told)
	return out[:start+len(slices.Compact(told))]
}

// fire appends the connections that have a watch of kind k on path, and removes the watches if they are one-shot.
func (t *Table) fire(k Kind, path string, out []ConnID) []ConnID {
	x := &t.indexes[k]
	for n := x.first(path); n != 0; {
		at := *x.watches.At(n)
		if w := t.byNumber[at.watcher]; !w.dropped {
			if out = append(out, w.conn); k == Data || k == Child {
				t.remove(w, path, k, n)
			}
		}
		n = at.next
	}
	return out
}

// selected returns the kinds that a type in checkWatches and removeWatches stands for.
func selected(wt wire.WatcherType) []Kind {
	switch wt {
	case wire.WatcherChildren:
		return []Kind{Child}
	case wire.WatcherData:
		return []Kind{Data}
	case wire.WatcherPersistent:
		return []Kind{Persistent}
	case wire.WatcherRecursive:
		return []Kind{Recursive}
	case wire.WatcherAny:
		return []Kind{Data, Child, Persistent, Recursive}
	}
	return nil
}

// Has reports whether c has a watch of the given type on path.
func (t *Table) Has(c ConnID, path string, wt wire.WatcherType) bool {
	w := t.byConn[c]
	return w != nil && t.hasAny(w, path, selected(wt))
}

// Remove removes c's watches of the given type on path. It returns false if there are none.
func (t *Table) Remove(c ConnID, path string, wt wire.WatcherType) (found bool) {
	w := t.byConn[c]
	if w == nil {
		return false
	}
	for _, k := range selected(wt) {
		if n := t.find(w, path, k); n != 0 {
			t.remove(w, path, k, n)
			found = true
		}
	}
	return found
}

// Counts returns the number of connections with watches on nodes, of watched nodes, and of such
// watches. Like ZooKeeper, it does not count watches that are only on children. A dropped connection's paths count
// until they are reclaimed.
func (t *Table) Counts() (watchers, paths, watches int) { return t.nodeWatchers, t.nodePaths, t.nodes }

// TotalWatches returns the number of watches on nodes and on children. A persistent watch counts as both.
func (t *Table) TotalWatches() int { return t.nodes + t.children }

// Each calls f for every connection and every node that it watches, in no order.
func (t *Table) Each(f func(c ConnID, path string)) {
	for c, w := range t.byConn {
		for i, k := range nodeKinds {
			for p := range w.byKind[k].paths {
				if path := t.indexes[k].paths.Text(p); !t.hasAny(w, path, nodeKinds[:i]) {
					f(c, path)
				}
			}
		}
	}
}

// CountFor returns the number of c's watches, counted as by TotalWatches, and their memory if no other connection shares their
// paths.
func (t *Table) CountFor(c ConnID) (watches int, bytes int64) {
	if w := t.byConn[c]; w != nil {
		return w.nodes + w.children, w.bytes
	}
	return 0, 0
}

// Sample calls f for a sample of a few times limit watches at most, with the number of watches that each stands for.
// A persistent watch stands for two, as in TotalWatches.
func (t *Table) Sample(limit int, f func(path string, n int)) {
	for k := range kinds {
		x, weight := &t.indexes[k], 1
		if k == Persistent {
			weight = 2
		}
		// The stride is odd, so that it does not keep step with a client that alternates paths. Free slots are cheap to
		// skip, but there may be millions.
		stride := max(uint32(x.count/limit), x.slots/uint32(256*limit)) | 1
		for n := uint32(1); n <= x.slots; n += stride {
			if at := x.watches.At(n); at.path != 0 && !t.byNumber[at.watcher].dropped {
				f(x.paths.Text(at.path), weight*int(stride))
			}
		}
	}
}
