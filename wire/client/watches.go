package client

import (
	"maps"
	"slices"

	"troupe/wire"
)

// setWatchesBytes limits the total size of the paths in one setWatches2 request, well below any server's request limit.
const setWatchesBytes = 128 << 10

type pathSet map[string]struct{}

func (p pathSet) addIf(wanted bool, path string) {
	if wanted {
		p[path] = struct{}{}
	}
}

func (p pathSet) has(path string) bool { _, ok := p[path]; return ok }

// watchRegistry holds the paths of the watches that a session has set and that have not fired yet.
type watchRegistry struct{ data, exist, child, persistent, recursive pathSet }

func newWatches() watchRegistry {
	return watchRegistry{pathSet{}, pathSet{}, pathSet{}, pathSet{}, pathSet{}}
}

// onReply updates the tracked watches after a request's reply: it adds the watch that was set, or drops removed ones.
func (w *watchRegistry) onReply(req wire.Request, outcome error) {
	if r, ok := req.(*wire.Exists); ok && r.Watch && outcome == wire.NoNode {
		w.exist[r.Path] = struct{}{}
	}
	if outcome != nil {
		return
	}
	switch r := req.(type) {
	case *wire.Exists:
		w.data.addIf(r.Watch, r.Path)
	case *wire.GetData:
		w.data.addIf(r.Watch, r.Path)
	case *wire.GetChildren:
		w.child.addIf(r.Watch, r.Path)
	case *wire.ListChildren:
		w.child.addIf(r.Watch, r.Path)
	case *wire.AddWatch:
		w.persistent.addIf(r.Mode == wire.WatchPersistent, r.Path)
		w.recursive.addIf(r.Mode == wire.WatchPersistentRecursive, r.Path)
	case *wire.Watches:
		if r.Kind == wire.OpRemoveWatches {
			w.forget(r.Path, r.Type)
		}
	}
}

// setsOfType returns the path sets that track the watches of the given type.
func (w *watchRegistry) setsOfType(kind wire.WatcherType) []pathSet {
	switch kind {
	case wire.WatcherChildren:
		return []pathSet{w.child}
	case wire.WatcherData:
		return []pathSet{w.data, w.exist}
	case wire.WatcherPersistent:
		return []pathSet{w.persistent}
	case wire.WatcherRecursive:
		return []pathSet{w.recursive}
	}
	return []pathSet{w.child, w.data, w.exist, w.persistent, w.recursive}
}

func (w *watchRegistry) forget(path string, kind wire.WatcherType) {
	for _, set := range w.setsOfType(kind) {
		delete(set, path)
	}
}

// WatchSet is the set of watch kinds on a path. Data includes watches set by exists, also on a znode that does not
// exist.
type WatchSet struct{ Data, Child, Persistent, Recursive bool }

func (w *watchRegistry) watchesOn(path string) WatchSet {
	return WatchSet{Data: w.data.has(path) || w.exist.has(path), Child: w.child.has(path),
		Persistent: w.persistent.has(path), Recursive: w.recursive.has(path)}
}

// onFired removes the one-time watches that an event has triggered. Persistent watches stay.
func (w *watchRegistry) onFired(e wire.WatchEvent) {
	var used []pathSet
	switch e.Type {
	case wire.EventNodeCreated, wire.EventNodeDataChanged:
		used = w.setsOfType(wire.WatcherData)
	case wire.EventNodeDeleted:
		used = []pathSet{w.data, w.exist, w.child}
	case wire.EventNodeChildrenChanged:
		used = w.setsOfType(wire.WatcherChildren)
	}
	for _, set := range used {
		delete(set, e.Path)
	}
}

// setWatchesRequests returns the setWatches2 requests that re-arm all watches after a reconnect. The server immediately
// fires the watches of znodes that have changed since lastSeen.
func (w *watchRegistry) setWatchesRequests(lastSeen wire.Zxid) []wire.Request {
	var all []wire.Request
	var req *wire.SetWatches
	size := setWatchesBytes
	add := func(set pathSet, list func() *[]string) {
		for _, path := range slices.Sorted(maps.Keys(set)) {
			size += 4 + len(path)
			if size > setWatchesBytes {
				req = &wire.SetWatches{Kind: wire.OpSetWatches2, Relative: lastSeen}
				all = append(all, req)
				size = 4 + len(path)
			}
			*list() = append(*list(), path)
		}
	}
	add(w.data, func() *[]string { return &req.Data })
	add(w.exist, func() *[]string { return &req.Exist })
	add(w.child, func() *[]string { return &req.Child })
	add(w.persistent, func() *[]string { return &req.Persistent })
	add(w.recursive, func() *[]string { return &req.Recursive })
	return all
}
