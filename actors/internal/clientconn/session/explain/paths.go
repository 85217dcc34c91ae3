package explain

import (
	"troupe/actors/data/tree/znode"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// PathOf returns the path of a single operation, or "". Unlike wire.PathOf, it does not allocate for the frequent ones.
func PathOf(q wire.Request) string {
	switch q := q.(type) {
	case *wire.GetData:
		return q.Path
	case *wire.Exists:
		return q.Path
	case *wire.GetChildren:
		return q.Path
	case *wire.ListChildren:
		return q.Path
	case *wire.SetData:
		return q.Path
	case *wire.Create:
		return q.Path
	case *wire.Delete:
		return q.Path
	case *wire.Check:
		return q.Path
	case *wire.Reconfig:
		return znode.ConfigPath
	case *wire.Ping, *wire.Multi, *wire.MultiRead, *wire.SetWatches:
		return ""
	}
	return wire.PathOf(q)
}

func partsOf(q wire.Request) []wire.Request {
	switch q := q.(type) {
	case *wire.Multi:
		return q.Ops
	case *wire.MultiRead:
		return q.Ops
	}
	return nil
}

func watchLists(q *wire.SetWatches) [5][]string {
	return [...][]string{q.Data, q.Exist, q.Child, q.Persistent, q.Recursive}
}

// SelectedPath returns the first of the request's paths that a filter selects, and whether the filter selects the request.
func (x *Exchange) SelectedPath(f *requesttrace.Filter) (path string, selected bool) {
	for _, part := range partsOf(x.Request) {
		if path := PathOf(part); f.SelectsPath(path) {
			return path, true
		}
	}
	switch q := x.Request.(type) {
	case *wire.SetWatches:
		for _, paths := range watchLists(q) {
			for _, path := range paths {
				if f.SelectsPath(path) {
					return path, true
				}
			}
		}
	case *wire.Create:
		path = wire.CreatedPath(q.Path, x.Reply.Body)
	case *wire.AddWatch:
		return q.Path, f.SelectsPath(q.Path) || q.Mode == wire.WatchPersistentRecursive && isAbove(q.Path, f.Subtree)
	case *wire.RemoveRecursive:
		return q.Path, f.SelectsPath(q.Path) || isAbove(q.Path, f.Subtree)
	default:
		path = PathOf(q)
	}
	return path, f.SelectsPath(path)
}

// isAbove reports whether a recursive operation on root reaches a subtree.
func isAbove(root, subtree string) bool {
	return (&requesttrace.Filter{Subtree: root}).SelectsPath(subtree)
}
