package history

import (
	"cmp"
	"hash/maphash"
	"strings"

	"troupe/actors/data/tree/znode"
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
	query      Query
	checkpoint wire.Zxid // the results of the records up to it are inferred, and later records are evaluated

	paths    set[pathKey]
	subtrees set[pathKey]   // the roots of subtrees whose znodes a record lists or counts
	czxids   set[wire.Zxid] // of the sequential creates whose names are inferred
	// named has the paths of the records after the checkpoint, and their parents. It is nil without a checkpoint.
	named set[pathKey]
	grew  bool // a record has added to paths or subtrees
}

func newDetails(q Query, checkpoint wire.Zxid) *details {
	d := &details{query: q, checkpoint: checkpoint, paths: set[pathKey]{keyOf(q.Path): {}}, subtrees: set[pathKey]{}, czxids: set[wire.Zxid]{}}
	if checkpoint != 0 {
		d.named = set[pathKey]{}
	}
	return d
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
	ops := operations(r)
	for _, op := range ops {
		if r.Zxid > d.checkpoint {
			d.addEvaluated(r, op)
		} else if path, changes := changedPath(op); changes {
			d.addInferred(r, op, path, len(ops) > 1)
		}
	}
}

// addEvaluated notes what evaluating and printing an operation reads beyond a compactZnode.
func (d *details) addEvaluated(r *schema.Record, op wire.Request) {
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

// addInferred notes the checkpoint's znodes that show the result of an earlier operation, if that result is listed or may
// decide where a series of deletes begins.
func (d *details) addInferred(r *schema.Record, op wire.Request, path string, hasSiblings bool) {
	q, isNeeded := d.query, d.query.hasRecord(r) && d.query.hasPath(path)
	switch op := op.(type) {
	case *wire.Create:
		if op.Mode.Sequential() && (q.hasRecord(r) && q.hasPath(path+unknownSequence) || hasSiblings && strings.HasPrefix(q.Path, path)) {
			d.czxids[r.Zxid] = struct{}{}
		}
		isNeeded = isNeeded || op.Mode.Ephemeral() && q.hasPath(path) // the end of its session may be listed
	case *wire.Delete:
		isNeeded = subtree.IsWithin(path, q.Path)
	case *wire.RemoveRecursive:
		isNeeded = isNeeded || subtree.IsWithin(q.Path, path)
	}
	if isNeeded {
		d.add(d.paths, path)
	}
}

// has reports whether a znode is a detail.
func (d *details) has(path string, z *schema.Znode) bool {
	switch {
	case z.Kind != wire.Persistent: // it can end without a client's request that names it
	case path == "/", subtree.IsSystemPath(path):
	case d.czxids.has(z.Czxid):
	default:
		return d.paths.has(keyOf(path)) || d.isInSubtree(path)
	}
	return true
}

func (d *details) isInSubtree(path string) bool {
	for ; len(d.subtrees) > 0 && path != ""; path, _ = wire.SplitPath(path) {
		if d.subtrees.has(keyOf(path)) {
			return true
		}
	}
	return false
}

func (d *details) needsData(path string) bool {
	return subtree.IsSystemPath(path) || d.query.IncludeValues && d.query.hasPath(path)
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
