package znode

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
	"troupe/wire/schema"
)

// removeRecursive removes a subtree. It needs the DELETE permission on the parent and on every removed znode.
func (e *evaluation) removeRecursive(q *wire.RemoveRecursive) wire.ErrorCode {
	if !e.validPath(q.Path) {
		return e.fail(wire.BadArguments, invalidPath)
	}
	if IsBuiltIn(q.Path) {
		return e.fail(wire.BadArguments, builtInZnode)
	}
	above, _ := wire.SplitPath(q.Path)
	parent, _ := e.lookup(above)
	if parent == nil {
		return wire.OK
	}
	if code := e.checkACL(above, parent, wire.PermDelete); code != wire.OK {
		return code
	}
	if z, _ := e.lookup(q.Path); z == nil {
		return wire.OK
	}
	paths, code := e.subtreePaths(q.Path, int(q.Limit))
	if code != wire.OK {
		return code
	}
	// Outside a multi and without quotas, the removals can be deferred to the apply step.
	if e.yield != nil && e.overlay == nil {
		e.deferredRemovals = paths
		return wire.OK
	}
	if e.overlay == nil {
		e.overlay = make(map[string]overlayNode)
	}
	for _, path := range paths {
		z, _ := e.lookup(path)
		e.removeNode(path, z)
		e.yieldOnce()
	}
	return wire.OK
}

// During a recursive removal, each znode temporarily takes removalCost bytes plus its path. A record with
// schema.FlagMemoryLow may use up to maxRemovalBytes, which every server can spare.
const removalCost, maxRemovalBytes = 400, 8 << 20

// subtreePaths lists a subtree, children before parents. It returns NotEmpty if there are more than limit znodes, or
// too many for the servers' memory; ClickHouse then removes them in batches.
func (e *evaluation) subtreePaths(path string, limit int) (paths []string, code wire.ErrorCode) {
	paths = []string{path}
	for at := 0; at < len(paths); at++ {
		z, children := e.lookup(paths[at])
		e.removalBytes += children * (removalCost + len(paths[at]))
		if len(paths)+children > limit {
			return nil, e.fail(wire.NotEmpty, "the subtree has more znodes than the request's limit")
		}
		if e.rec.Flags&schema.FlagMemoryLow != 0 && e.removalBytes > maxRemovalBytes {
			return nil, e.fail(wire.NotEmpty, "the servers have too little free memory to delete this subtree in one transaction")
		}
		if code := e.checkACL(paths[at], z, wire.PermDelete); code != wire.OK {
			return nil, code
		}
		if children > 0 {
			paths = e.children(paths[at], paths)
		}
		e.yieldOnce()
	}
	slices.Reverse(paths)
	return paths, wire.OK
}

// children appends the paths of a znode's children to paths, taking the record's earlier operations into account.
func (e *evaluation) children(of string, paths []string) []string {
	below := strings.TrimSuffix(of, "/") + "/"
	fresh := e.overlay[of].znode != nil && e.overlay[of].znode.Czxid == e.rec.Zxid // recreated by this record, so the stored children are obsolete
	if !fresh {
		for name := range e.storedChildNames(of) {
			if o, changed := e.overlay[below+name]; !changed || o.znode != nil {
				paths = append(paths, below+name)
			}
			e.yieldOnce()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.added[of])) {
		if e.overlay[below+name].znode == nil {
			continue
		}
		if stored, _ := e.view.Lookup(below + name); stored == nil || fresh {
			paths = append(paths, below+name)
		}
	}
	return paths
}

// storedChildNames iterates over the names of a znode's stored children. An incremental evaluation does not build the list first,
// because it could not yield while doing so.
func (e *evaluation) storedChildNames(of string) iter.Seq[string] {
	t, ok := e.view.(*Tree)
	if !ok || e.yield == nil {
		names, _ := e.view.Children(of)
		return slices.Values(names)
	}
	return func(yield func(string) bool) {
		if n := t.find(of); n != 0 {
			for c := range t.nodes.ChildNodes(n) {
				if !yield(t.nodes.Name(c)) {
					return
				}
			}
		}
	}
}

// CountDescendants returns the number of descendants of a path. The tree must not change meanwhile, and no incremental
// apply may be in progress.
func (t *Tree) CountDescendants(path string, pause YieldFunc) (count int) {
	var below func(slab.NodeID)
	below = func(n slab.NodeID) {
		for c := range t.nodes.ChildNodes(n) {
			count++
			if count%readsPerWorkUnit == 0 && pause != nil {
				pause(1)
			}
			below(c)
		}
	}
	if n := t.find(path); n != 0 {
		below(n)
	}
	return count
}

// readsPerWorkUnit is how many znodes can be counted or listed for the cost of one change.
const readsPerWorkUnit = 16

// CountSubtreeUpTo counts a znode and its descendants, stopping at limit.
func (t *Tree) CountSubtreeUpTo(path string, limit int) int {
	n := t.find(path)
	if n == 0 {
		return 0
	}
	return t.countUpTo(n, limit)
}

func (t *Tree) countUpTo(n slab.NodeID, limit int) int {
	if count := 1 + t.nodes.NumChildren(n); count >= limit {
		return limit
	}
	count := 1
	for c := range t.nodes.ChildNodes(n) {
		if count >= limit {
			break
		}
		if t.nodes.NumChildren(c) == 0 {
			count++
		} else {
			count += t.countUpTo(c, limit-count)
		}
	}
	return count
}

// ListRecursive passes the descendants of a path to emit, in batches and breadth first, until emit returns false. It skips a
// subtree if canRead rejects the ACL of the subtree's root. The tree must not change meanwhile, and no incremental apply may
// be in progress.
func (t *Tree) ListRecursive(path string, pause YieldFunc, canRead func(*[]wire.ACL) bool, emit func(wire.PathList) (more bool)) {
	type parent struct {
		n    slab.NodeID
		path string // the parent's path, with a trailing slash
	}
	steps := 0
	for next := []parent{{t.find(path), strings.TrimSuffix(path, "/") + "/"}}; len(next) > 0; next = next[1:] {
		l, bytes := wire.PathList{Below: next[0].path}, 0
		for c := range t.nodes.ChildNodes(next[0].n) {
			steps++
			if steps%readsPerWorkUnit == 0 && pause != nil {
				pause(1)
			}
			if !canRead(t.nodes.ACL(c)) {
				continue
			}
			name := t.nodes.Name(c)
			if IsKeeperVirtualPath(l.Below + name) {
				continue
			}
			l.Names = append(l.Names, name)
			if t.nodes.NumChildren(c) > 0 {
				next = append(next, parent{c, l.Below + name + "/"})
			}
			// Limit the batch, because each is encoded in one step.
			bytes += len(l.Below) + len(name)
			if bytes >= wire.ChunkSize {
				if !emit(l) {
					return
				}
				l.Names, bytes = nil, 0
			}
		}
		if len(l.Names) > 0 && !emit(l) {
			return
		}
	}
}
