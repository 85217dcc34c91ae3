package watch

import (
	"iter"
	"maps"
	"slices"

	"troupe/wire"
)

// Entry is one watch in a listing.
type Entry struct {
	Conn ConnID
	Path string
	Kind Kind
}

// EachWatch calls f for every watch, in no order. f may change the table. A watch that stays is then still visited, but
// possibly more than once.
func (t *Table) EachWatch(f func(Entry)) { t.each(kindsOfType(wire.WatcherAny), f) }

// EachDataWatch is like EachWatch, but lists what ZooKeeper's wchc does: no child watches, and a connection's other watches on
// one path as one.
func (t *Table) EachDataWatch(f func(c ConnID, path string)) {
	t.each(nodeKinds, func(e Entry) {
		earlier := nodeKinds[:slices.Index(nodeKinds, e.Kind)]
		if !t.hasAny(t.byConn[e.Conn], e.Path, earlier) {
			f(e.Conn, e.Path)
		}
	})
}

func (t *Table) each(kinds []Kind, f func(Entry)) {
	for _, c := range slices.Collect(maps.Keys(t.byConn)) {
		for w := t.byConn[c]; w != nil && !t.eachOf(w, kinds, f); {
			w = t.byConn[c]
		}
	}
}

// eachOf returns false if f has removed the watcher, or replaced it by rebuilding the table.
func (t *Table) eachOf(w *watcher, kinds []Kind, f func(Entry)) (complete bool) {
	for _, k := range kinds {
		for p := range w.byKind[k].paths {
			if w.byKind[k].paths[p] == 0 { // the set has shrunk, and this loop goes over its former map
				continue
			}
			f(Entry{Conn: w.conn, Path: t.indexes[k].paths.Text(p), Kind: k})
			if t.byConn[w.conn] != w {
				return false
			}
		}
	}
	return true
}

// Covering returns the watches on a path, and the recursive watches on its ancestors. The table must not change meanwhile.
func (t *Table) Covering(path string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		kinds := kindsOfType(wire.WatcherAny)
		for p := path; p != ""; p, _ = wire.SplitPath(p) {
			for _, k := range kinds {
				x := &t.indexes[k]
				for n := x.firstWatch(p); n != 0; n = x.watches.At(n).next {
					w := t.byID[x.watches.At(n).watcher]
					if !w.closed && !yield(Entry{Conn: w.conn, Path: p, Kind: k}) {
						return
					}
				}
			}
			kinds = kindsOfType(wire.WatcherRecursive)
		}
	}
}
