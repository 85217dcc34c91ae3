package history

import (
	"slices"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

// UnprovenZnode is a znode that existed at the recovery target, or may have, and whose state the log does not prove.
type UnprovenZnode struct {
	Path, Reason string
	// Rebuilt means that the log has its create and all later writes, though not their results.
	Rebuilt bool
}

func compareUnproven(a, b UnprovenZnode) int { return strings.Compare(a.Path, b.Path) }

// earlyRequests collects the requests for a subtree up to a checkpoint that is later than the recovery target. They
// cannot be replayed, because the tree on which they ran is gone. Even a create proves nothing: it may have failed
// because the znode was older than the log.
type earlyRequests struct {
	root       string
	target     wire.Zxid
	checkpoint map[string]schema.Znode // the subtree
	// rebuilt is the subtree at the target if each request that could succeed did.
	rebuilt map[string]*subtree.Node
	// The paths of the requests between the target and the checkpoint.
	created, deleted, aclSet map[string]bool
	removedRecursively       []string
}

func newEarlyRequests(root string, target wire.Zxid, tree *znode.Tree) *earlyRequests {
	e := &earlyRequests{root: root, target: target, checkpoint: map[string]schema.Znode{}, rebuilt: map[string]*subtree.Node{},
		created: map[string]bool{}, deleted: map[string]bool{}, aclSet: map[string]bool{}}
	for path, z := range tree.All() {
		if subtree.IsWithin(path, root) {
			e.checkpoint[path] = *z
		}
	}
	return e
}

func (e *earlyRequests) add(r *schema.Record) {
	for _, op := range operations(r) {
		path, writes := changedPath(op)
		_, reaps := op.(*wire.DeleteContainer)
		_, recursive := op.(*wire.RemoveRecursive)
		if reaps {
			path, writes = wire.PathOf(op), true
		}
		switch {
		case !writes || !subtree.IsWithin(path, e.root) && !(recursive && subtree.IsWithin(e.root, path)):
		case r.Zxid <= e.target:
			e.assumeSuccess(op, path)
		default:
			e.addAfterTarget(op, path)
		}
	}
}

func (e *earlyRequests) assumeSuccess(op wire.Request, path string) {
	n := e.rebuilt[path]
	matches := func(expected, version int32) bool { return expected == -1 || expected == version }
	switch op := op.(type) {
	case *wire.Create:
		if n == nil && !op.Mode.Sequential() { // the log has only the prefix of a sequential znode's name
			e.rebuilt[path] = nodeOf(op)
		}
	case *wire.SetData:
		if n != nil && matches(op.Version, n.Version) {
			n.Data, n.Version = slices.Clone(op.Data), n.Version+1
		}
	case *wire.SetACL:
		if n != nil && matches(op.Version, n.Aversion) {
			n.ACL, n.Aversion = op.ACL, n.Aversion+1
		}
	case *wire.RaiseVersions:
		if n != nil {
			n.Version, n.Aversion = max(n.Version, op.Version), max(n.Aversion, op.Aversion)
		}
	case *wire.Delete:
		if n != nil && matches(op.Version, n.Version) {
			delete(e.rebuilt, path)
		}
	case *wire.RemoveRecursive:
		for other := range e.rebuilt {
			if subtree.IsWithin(other, path) {
				delete(e.rebuilt, other)
			}
		}
	default:
		delete(e.rebuilt, path)
	}
}

func nodeOf(op *wire.Create) *subtree.Node {
	n := &subtree.Node{Path: op.Path, Data: slices.Clone(op.Data), ACL: op.ACL}
	switch {
	case op.Mode.Ephemeral():
		n.Kind = wire.Ephemeral
	case op.Mode.TTL():
		n.Kind, n.TTL = wire.TTL, op.TTL
	case op.Mode == wire.ModeContainer:
		n.Kind = wire.Container
	}
	return n
}

func (e *earlyRequests) addAfterTarget(op wire.Request, path string) {
	switch op.(type) {
	case *wire.SetData, *wire.RaiseVersions: // a Stat shows the first, and the second changes no content
	case *wire.Create:
		e.created[path] = true
	case *wire.SetACL:
		e.aclSet[path] = true
	case *wire.RemoveRecursive:
		e.removedRecursively = append(e.removedRecursively, path)
		e.deleted[path] = true
	default:
		e.deleted[path] = true
	}
}

// rewind turns the nodes of the checkpoint into those of the target, as far as that is possible.
func (e *earlyRequests) rewind(atCheckpoint []subtree.Node, q UndoQuery) (nodes []subtree.Node, unproven []UnprovenZnode) {
	reasons := e.unprovenPaths()
	restoredPath := func(path string) string { return subtree.Rebase(path, q.Path, q.RestorePath) }
	replaced := make(map[string]bool)
	for path, reason := range reasons {
		n := e.rebuilt[path]
		if n != nil && n.Kind == wire.Ephemeral {
			continue
		}
		// The scheme auth stands for the creator's identities, and would now give the operator's.
		rebuilt := n != nil && !slices.ContainsFunc(n.ACL, func(a wire.ACL) bool { return a.ID.Scheme == "auth" })
		switch {
		case rebuilt:
			reason = "the log has its requests, but not their results"
		case n != nil:
			reason = "its ACL names its creator by the scheme auth, which a restore cannot repeat"
		}
		unproven = append(unproven, UnprovenZnode{path, reason, rebuilt})
		if rebuilt && q.IncludeUnverified {
			n.Path = restoredPath(path)
			nodes, replaced[n.Path] = append(nodes, *n), true
		}
	}
	parents := make(map[string]bool)
	for path := range e.checkpoint {
		parent, _ := wire.SplitPath(path)
		parents[parent] = true
	}
	for _, n := range atCheckpoint {
		if n.IsAboveSubtree {
			nodes = append(nodes, n)
			continue
		}
		path := subtree.Rebase(n.Path, q.RestorePath, q.Path)
		if z := e.checkpoint[path]; !replaced[n.Path] && z.Czxid <= e.target && (reasons[path] == "" || parents[path]) {
			n.IsAboveSubtree = reasons[path] != "" // it is needed as a parent, but must overwrite nothing
			nodes = append(nodes, n)
		}
	}
	return nodes, unproven
}

// unprovenPaths returns why the checkpoint does not show a znode as it was at the target, by path.
func (e *earlyRequests) unprovenPaths() map[string]string {
	reasons := make(map[string]string)
	survived := func(path string) bool {
		z, exists := e.checkpoint[path]
		return exists && z.Czxid <= e.target
	}
	for path, z := range e.checkpoint {
		if survived(path) && z.Kind != wire.Ephemeral && (z.Mzxid > e.target || e.aclSet[path]) {
			reasons[path] = "it was changed after the restore point, and its create is not in the log"
		}
	}
	for path := range e.deleted {
		switch {
		case survived(path) || !subtree.IsWithin(path, e.root):
		case e.created[path] && e.rebuilt[path] == nil:
			reasons[path] = "it may have been created only after the restore point"
		default:
			reasons[path] = "its create is not in the log"
		}
	}
	for _, top := range e.removedRecursively {
		if !subtree.IsWithin(top, e.root) {
			top = e.root
		}
		if survived(top) {
			continue
		}
		for path := range e.rebuilt {
			if subtree.IsWithin(path, top) {
				reasons[path] = "its ACL is not in the log"
			}
		}
		reasons[subtree.ChildPath(top, "*")] = "a recursive removal does not name the znodes that it deletes"
		reasons[top] = "its create is not in the log"
	}
	return reasons
}
