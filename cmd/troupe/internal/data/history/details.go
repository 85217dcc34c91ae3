package history

import (
	"cmp"
	"hash/maphash"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

const quotaRoot = "/zookeeper/quota"

// pathKey is a 64-bit hash of a path, in halves so that it needs no padding in a map. Its seed is random, so no client can
// choose paths that collide. Among a million paths, two collide in one of 37 million runs.
type pathKey [2]uint32

var pathSeed = maphash.MakeSeed()

func keyOf(path string) pathKey {
	h := maphash.String(pathSeed, path)
	return pathKey{uint32(h), uint32(h >> 32)}
}

// details selects the znodes of which a compactTree keeps everything. It must have seen all records before the tree is built.
type details struct {
	query  Query
	start  wire.Zxid          // the zxid of the checkpoint, after which the records are evaluated
	undone backup.ChangeRange // the records whose znodes an undo restores

	paths    set[pathKey]
	subtrees set[pathKey] // the roots of subtrees whose znodes a record lists or counts
	// A restore copies these znodes and subtrees, so it needs their data too.
	copied, copiedSubtrees set[pathKey]
	listed                 set[pathKey] // other znodes of which it needs the children's names
	// named has the paths of the records after the checkpoint, and their parents. It is nil without a checkpoint.
	named set[pathKey]
	grew  bool // a record has added to paths or subtrees
}

func newDetails(q Query, start wire.Zxid) *details {
	d := &details{query: q, start: start, paths: set[pathKey]{}, subtrees: set[pathKey]{},
		copied: set[pathKey]{}, copiedSubtrees: set[pathKey]{}, listed: set[pathKey]{}}
	if start != 0 {
		d.named = set[pathKey]{}
	}
	return d
}

// copyPath selects a znode and its ancestors for a restore.
func (d *details) copyPath(path string) {
	for ; path != "" && !d.copied.has(keyOf(path)); path, _ = wire.SplitPath(path) {
		d.copied[keyOf(path)] = struct{}{}
	}
}

// copySubtree selects a subtree and its ancestors for a restore.
func (d *details) copySubtree(root string) {
	d.copyPath(root)
	d.add(d.subtrees, root)
	d.add(d.copiedSubtrees, root)
}

// copyNamed selects the znodes that a record may change for a restore. The others are ephemeral or new.
func (d *details) copyNamed(r *schema.Record) {
	for _, op := range operations(r) {
		path, changes := requestedPath(op)
		switch _, isRecursive := op.(*wire.RemoveRecursive); {
		case !changes:
		case isRecursive && !znode.IsBuiltIn(path):
			d.copySubtree(path)
		default:
			d.copyPath(path)
		}
	}
}

// operations returns the operations of a multi, or else the request itself.
func operations(r *schema.Record) []wire.Request {
	switch request := r.Request.(type) {
	case nil:
		return nil
	case *wire.Multi:
		return request.Ops
	}
	return []wire.Request{r.Request}
}

func (d *details) add(to set[pathKey], path string) {
	if key := keyOf(cmp.Or(path, "/")); !to.has(key) {
		to[key], d.grew = struct{}{}, true
	}
}

func (d *details) addRecord(r *schema.Record) {
	if r.Zxid <= d.start {
		return
	}
	if d.undone.Has(r.Zxid) {
		d.copyNamed(r)
	}
	for _, op := range operations(r) {
		d.addOperation(r, op)
	}
}

// addOperation notes what evaluating and printing an operation reads beyond a compactZnode.
func (d *details) addOperation(r *schema.Record, op wire.Request) {
	if d.named != nil {
		path := wire.PathOf(op)
		parent, _ := wire.SplitPath(path)
		d.named[keyOf(path)], d.named[keyOf(parent)] = struct{}{}, struct{}{}
	}
	if path, changes := changedPath(op); changes && d.query.showsValues(r, path) {
		d.add(d.paths, path)
	}
	switch op := op.(type) {
	case *wire.CheckStat:
		d.add(d.paths, op.Path)
	case *wire.RemoveRecursive:
		if !znode.IsBuiltIn(op.Path) {
			d.add(d.subtrees, op.Path)
		}
	case *wire.Create:
		if counted, isStats := strings.CutSuffix(op.Path, "/zookeeper_stats"); isStats && subtree.IsWithin(counted, quotaRoot) {
			d.add(d.subtrees, counted[len(quotaRoot):])
		}
	}
}

// has reports whether a znode is a detail.
func (d *details) has(path string, z *schema.Znode) bool {
	switch {
	case z.Kind != wire.Persistent: // it can end without a client's request that names it
	case path == "/", subtree.IsSystemPath(path):
	default:
		key := keyOf(path)
		return d.paths.has(key) || d.copied.has(key) || isInAny(d.subtrees, path)
	}
	return true
}

func isInAny(roots set[pathKey], path string) bool {
	for ; len(roots) > 0 && path != ""; path, _ = wire.SplitPath(path) {
		if roots.has(keyOf(path)) {
			return true
		}
	}
	return false
}

func (d *details) listsChildren(path string) bool {
	return isInAny(d.subtrees, path) || len(d.listed) > 0 && d.listed.has(keyOf(path))
}

func (d *details) needsData(path string) bool {
	isShown := d.query.IncludeValues && d.query.hasPath(path)
	return isShown || subtree.IsSystemPath(path) || d.copied.has(keyOf(path)) || isInAny(d.copiedSubtrees, path)
}

// mayBeRead reports whether a record may read a znode of the checkpoint: as its path, as the parent of an ephemeral, or
// as the name that a sequential create collides with.
func (d *details) mayBeRead(path string, z *schema.Znode) bool {
	if d.named == nil || z.ChildrenCreated != 0 || d.named.has(keyOf(path)) {
		return true
	}
	parent, _ := wire.SplitPath(path)
	const minSequenceDigits = 9 // after a minus
	return len(path)-len(strings.TrimRight(path, "0123456789")) >= minSequenceDigits && d.named.has(keyOf(parent))
}
