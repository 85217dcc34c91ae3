package znode

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
	"troupe/wire/schema"
)

// dirtySet tracks the nodes and sessions changed since the last checkpoint began, and those that a running checkpoint
// has yet to capture. Each node's mark says which list it is in, so marking it dirty needs no search.
type dirtySet struct {
	mark                 uint8       // the dirty mark (1 or 2) of znodes changed since the last checkpoint began
	nodes, pending       []dirtyNode // changed znodes, in order: for the next checkpoint, and for the running one
	captured             int         // how many of the pending znodes the running checkpoint has captured
	sessions, pendingSes map[wire.SessionID]struct{}
	snapshotInProgress   *Snapshot
	values               []capturedNode // the values captured so far for the snapshot in progress
	stats                DirtyStats     // without Nodes and Sessions, which are the lengths of the lists
}

// DirtyStats measure what has changed since the last snapshot began.
type DirtyStats struct {
	Nodes, Sessions  int   // how many the next snapshot has to capture
	Bytes            int64 // the paths and data of those znodes
	Changes          int   // every creation, update and deletion of a znode
	ChangedBytes     int64 // the data of the znodes after each of those changes
	CreatedOrDeleted int   // those of the changes that are no updates
}

// markSum is the sum of the two dirty marks, 1 and 2, so that subtracting one mark gives the other. One mark means that a
// znode has changed since the current checkpoint began. The other means that this checkpoint has yet to capture the
// znode. The two swap meanings at each checkpoint. A clean znode has mark 0.
const markSum = 1 + 2

// Snapshot holds the values, as of one zxid, of all nodes and sessions changed since the previous snapshot. The values
// are immutable, and nil means deleted.
type Snapshot struct {
	Zxid           wire.Zxid
	Digest         uint64
	ClusterVersion uint8                            // cluster version of the record at Zxid
	LiveBytes      int64                            // approximate size of the whole tree and all sessions on disk
	Nodes          iter.Seq2[string, *schema.Znode] // the changed znodes, sorted by path
	Sessions       map[wire.SessionID]*schema.Session
}

// storedOverhead is the approximate size on disk of a session, or of a znode excluding its name and data, in bytes.
const storedOverhead = 100

// dirtyNode identifies a node that has changed since the last checkpoint. n is only a hint, because the NodeID may have
// been reassigned to another node.
type dirtyNode struct {
	path string
	node slab.NodeID
}

// capturedNode is the value of a node in a snapshot, or nil if the node did not exist.
type capturedNode struct {
	path  string
	znode *schema.Znode
}

// byPath iterates over the captured nodes in path order. A node that was removed or recreated is captured more than
// once, with at most one non-nil value, which wins.
func byPath(values []capturedNode) iter.Seq2[string, *schema.Znode] {
	return func(yield func(string, *schema.Znode) bool) {
		slices.SortFunc(values, func(a, b capturedNode) int { return strings.Compare(a.path, b.path) })
		for i, v := range values {
			if i+1 < len(values) && values[i+1].path == v.path {
				values[i+1].znode = cmp.Or(v.znode, values[i+1].znode)
				continue
			}
			if !yield(v.path, v.znode) {
				return
			}
		}
	}
}

func (d *dirtySet) reset() {
	d.mark = markSum - max(d.mark, 1)
	d.nodes = nil
	d.stats = DirtyStats{}
	d.sessions = make(map[wire.SessionID]struct{})
}

// markDirty marks a node dirty before it changes, or after it was created. If a running checkpoint has not captured the
// node yet, its old value is captured now (copy on write).
func (t *Tree) markDirty(n slab.NodeID, path string) {
	d := &t.dirty
	d.stats.Changes++
	switch t.nodes.DirtyMark(n) {
	case d.mark:
		return
	case markSum - d.mark:
		d.values = append(d.values, capturedNode{path, t.value(n)})
	}
	t.nodes.SetDirtyMark(n, d.mark)
	d.nodes = append(d.nodes, dirtyNode{path, n})
	d.stats.Bytes += int64(len(path) + len(t.nodes.Data(n)))
}

func (t *Tree) touchSession(id wire.SessionID) {
	if t.dirty.snapshotInProgress != nil {
		if _, ok := t.dirty.pendingSes[id]; ok {
			t.captureSession(id)
		}
	}
	t.dirty.sessions[id] = struct{}{}
}

// DirtyStats returns what has changed since the last snapshot began.
func (t *Tree) DirtyStats() DirtyStats {
	s := t.dirty.stats
	s.Nodes = len(t.dirty.nodes)
	s.Sessions = len(t.dirty.sessions)
	return s
}

// BeginSnapshot starts capturing, as of now, everything changed since the last snapshot. Only one snapshot can be in
// progress.
func (t *Tree) BeginSnapshot() {
	d := &t.dirty
	if d.snapshotInProgress != nil {
		panic("znode: a snapshot is in progress")
	}
	d.pending, d.captured, d.pendingSes = d.nodes, 0, d.sessions
	d.values = make([]capturedNode, 0, len(d.pending))
	d.snapshotInProgress = &Snapshot{Zxid: t.appliedZxid, Digest: t.digest, ClusterVersion: t.clusterVersion, LiveBytes: t.liveBytes(),
		Sessions: make(map[wire.SessionID]*schema.Session, len(d.sessions))}
	d.reset()
	for id := range d.pendingSes {
		t.captureSession(id)
	}
}

// ContinueSnapshot captures up to n more nodes. It returns the snapshot if it is complete, and nil otherwise. The tree
// may change between calls.
func (t *Tree) ContinueSnapshot(n int) *Snapshot {
	d := &t.dirty
	for ; d.captured < len(d.pending); d.captured++ {
		n--
		if n < 0 {
			return nil
		}
		p := d.pending[d.captured]
		if !t.nodes.HasPath(p.node, p.path) {
			p.node = t.find(p.path)
		}
		c := capturedNode{path: p.path}
		if p.node != 0 && t.nodes.DirtyMark(p.node) == markSum-d.mark {
			c.znode = t.value(p.node)
			t.nodes.SetDirtyMark(p.node, 0)
		}
		d.values = append(d.values, c)
	}
	s := d.snapshotInProgress
	s.Nodes = byPath(d.values)
	d.snapshotInProgress, d.pending, d.values = nil, nil, nil
	return s
}

func (t *Tree) captureSession(id wire.SessionID) {
	var v *schema.Session
	if s, ok := t.sessions.get(id); ok {
		v = &s
	}
	t.dirty.snapshotInProgress.Sessions[id] = v
	delete(t.dirty.pendingSes, id)
}

// Loader rebuilds a tree from a checkpoint. Nodes must be added in byte order of their paths, or depth first.
type Loader struct {
	tree *Tree
	// ancestors holds the added nodes whose paths are prefixes of the last path, shortest first. With either input
	// order, it includes the parent of the next node.
	ancestors []dirtyNode
}

// NewLoader returns a Loader whose tree has only the built-in nodes.
func NewLoader() *Loader { return &Loader{tree: New()} }

// AddNode adds a node. It returns false if the parent does not exist.
func (l *Loader) AddNode(path string, z *schema.Znode) bool {
	return l.AddNodeWithDigest(path, z, Digest(path, z))
}

// AddNodeWithDigest is AddNode for callers that have already computed the node's Digest.
func (l *Loader) AddNodeWithDigest(path string, z *schema.Znode, digest uint64) bool {
	if IsBuiltIn(path) { // the new tree already has the built-in nodes
		l.tree.replace(l.tree.find(path), path, z)
		return true
	}
	parentPath, name := wire.SplitPath(path)
	parent := l.parent(path, parentPath)
	if parent == 0 {
		return false
	}
	l.tree.noteInsert(path, z, digest)
	l.ancestors = append(l.ancestors, dirtyNode{path, l.tree.nodes.InsertUnindexed(parent, name, z, digest)})
	return true
}

// parent returns the parent of the node at path, or 0 if it has not been added. parentPath is the parent's path.
func (l *Loader) parent(path, parentPath string) slab.NodeID {
	last := len(l.ancestors) - 1
	for last >= 0 && !strings.HasPrefix(path, l.ancestors[last].path) {
		last--
	}
	l.ancestors = l.ancestors[:last+1]
	if last >= 0 && len(l.ancestors[last].path) != len(parentPath) {
		last, _ = slices.BinarySearchFunc(l.ancestors, len(parentPath), func(c dirtyNode, size int) int { return cmp.Compare(len(c.path), size) })
	}
	if last >= 0 && last < len(l.ancestors) && len(l.ancestors[last].path) == len(parentPath) {
		return l.ancestors[last].node
	}
	return l.tree.find(parentPath) // the parent was not loaded, so it can only be a built-in znode
}

// AddSession adds a session.
func (l *Loader) AddSession(id wire.SessionID, s schema.Session) { l.tree.openSession(id, s) }

// Tree returns the loaded tree at the checkpoint's zxid. clusterVersion is the version at that zxid. The caller should
// compare the tree's digest with the checkpoint's.
func (l *Loader) Tree(zxid wire.Zxid, clusterVersion uint8) *Tree {
	l.tree.nodes.RebuildIndex()
	l.tree.appliedZxid, l.tree.clusterVersion = zxid, clusterVersion
	l.tree.dirty.reset()
	return l.tree
}
