package history

import (
	"context"
	"fmt"

	"troupe/wire"
)

// Some sessions watch a set of znodes that they all modify. A session must receive the watch event for a change before
// it can read that change.

const (
	watchedRoot         = Root + "/watched"
	once                = watchedRoot + "/once"     // parent of znodes with one-time watches
	parent              = watchedRoot + "/parent"   // a znode that gets child watches, and whose children get one-time watches
	persistentWatchRoot = watchedRoot + "/followed" // parent of znodes with persistent watches
	recursiveWatchRoot  = watchedRoot + "/below"    // root of a persistent recursive watch
	watchedPerParent    = 3                         // number of watched znodes below each of these parents
)

// Kinds of watches on a znode.
const (
	WatchData     = "data"
	WatchChildren = "children"
)

// persistentWatchModes are the modes of persistent watches, by name.
var persistentWatchModes = map[string]wire.AddWatchMode{"persistent": wire.WatchPersistent, "recursive": wire.WatchPersistentRecursive}

// WatchEventNames are the names of watch events in the history.
var WatchEventNames = map[wire.EventType]string{wire.EventNodeCreated: "created", wire.EventNodeDeleted: "deleted",
	wire.EventNodeDataChanged: "changed", wire.EventNodeChildrenChanged: "children"}

func watchedPaths() []string {
	paths := []string{watchedRoot, once, parent, persistentWatchRoot, recursiveWatchRoot}
	for i := range watchedPerParent {
		paths = append(paths, watchedPath(persistentWatchRoot, i)) // znodes with persistent watches are created up front
	}
	return paths
}

func watchedPath(dir string, i int) string { return fmt.Sprintf("%s/%d", dir, i) }

// watch changes a watched znode, or reads one.
func (w *worker) watch(ctx context.Context) error {
	if !w.ready {
		for i := range watchedPerParent {
			if _, err := w.call(ctx, Op{Kind: AddWatch, Path: watchedPath(persistentWatchRoot, i), Value: "persistent"}); err != nil {
				return err
			}
		}
		_, err := w.call(ctx, Op{Kind: AddWatch, Path: recursiveWatchRoot, Value: "recursive"})
		w.ready = err == nil
		return err
	}
	dir := []string{once, parent, persistentWatchRoot, recursiveWatchRoot}[w.rnd.IntN(4)]
	o := Op{Kind: ReadWatched, Path: watchedPath(dir, w.rnd.IntN(watchedPerParent)), Value: WatchData}
	switch n := w.rnd.IntN(3); {
	case n == 0:
		o.Kind, o.Value = []Kind{CreateWatched, DeleteWatched, WriteWatched, WriteWatched}[w.rnd.IntN(4)], w.newText()
		if dir == persistentWatchRoot {
			o.Kind = WriteWatched
		}
	case dir == parent:
		o.Path, o.Value = parent, WatchChildren
	}
	if o.Kind == ReadWatched && (dir == once || dir == parent) && w.rnd.IntN(2) == 0 {
		o.Kind = Watch
	}
	_, err := w.call(ctx, o)
	return err
}
