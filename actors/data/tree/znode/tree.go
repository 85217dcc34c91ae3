package znode

import (
	"slices"
	"strings"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
	"troupe/wire/schema"
)

// Paths of the built-in nodes.
const (
	systemPath = "/zookeeper"
	quotaPath  = "/zookeeper/quota"
	// ConfigPath is the znode that holds the ensemble's membership.
	ConfigPath = "/zookeeper/config"
)

// Tree is the whole replicated state at one zxid. It is not safe for concurrent use.
//
// Invariant: digest is the sum of the digests of all nodes and sessions, and applied only increases.
type Tree struct {
	nodes                  *slab.Store
	sessions               sessions
	appliedZxid            wire.Zxid
	clusterVersion         uint8 // cluster version of the last record
	digest                 uint64
	dataBytes              int64 // length of all paths and data
	ephemeralCount         int
	quotaLimitCount        int   // number of zookeeper_limits znodes; if 0, writes skip the quota lookup
	maxBuffer              int   // see TrackLargeZnodes
	ttlCreated, ttlDeleted int64 // see TTLChanges
	dirty                  dirtySet
	pathCache              pathCache
	preImage               *preImage // old values for readers while a large record is partly applied, or nil
}

// New returns an empty tree, which has only the root and the built-in znodes under /zookeeper.
func New() *Tree {
	empty, open, read := []byte{}, wire.OpenACL, wire.ReadACL
	root := &schema.Znode{Data: empty, ACL: &open}
	t := &Tree{digest: Digest("/", root), dataBytes: 1} // the initial size is that of the path "/"
	t.nodes = slab.New(root, t.digest)
	t.dirty.reset()
	t.pathCache.minTreeSize = minCachedTree
	t.insert(systemPath, &schema.Znode{Data: empty, ACL: &open})
	t.insert(quotaPath, &schema.Znode{Data: empty, ACL: &open})
	t.insert(ConfigPath, &schema.Znode{Data: empty, ACL: &read, Aversion: -1})
	return t
}

// AppliedZxid returns the zxid of the last applied record.
func (t *Tree) AppliedZxid() wire.Zxid { return t.appliedZxid }

// ClusterVersion returns the cluster version of the last applied record, or 0 if there was none.
func (t *Tree) ClusterVersion() uint8 { return t.clusterVersion }

// Digest returns the sum of the digests of all nodes and sessions. Equal trees have equal digests.
func (t *Tree) Digest() uint64 { return t.digest }

// Counts holds the tree's statistics for monitoring.
type Counts struct {
	Nodes, Ephemerals, Sessions int
	Bytes                       int64 // length of all paths and data, as ZooKeeper counts it
}

// Counts returns the tree's statistics.
func (t *Tree) Counts() Counts {
	return Counts{t.nodes.Len(), t.ephemeralCount, t.sessions.len(), t.dataBytes}
}

// TTLChanges returns how many TTL znodes were created and deleted by the records applied since the tree was loaded.
func (t *Tree) TTLChanges() (created, deleted int64) { return t.ttlCreated, t.ttlDeleted }

// find returns the node at a path, or 0 if there is none. As in ZooKeeper, "" is the root.
func (t *Tree) find(path string) slab.NodeID {
	if path == "" || path == "/" {
		return slab.Root
	}
	if path[0] != '/' {
		return 0
	}
	if t.nodes.Len() < t.pathCache.minTreeSize {
		return t.findUncached(path)
	}
	slot, hash := t.pathCache.slot(path)
	if slot.hash != hash || !t.nodes.HasPath(slot.node, path) {
		*slot = pathCacheEntry{hash, t.findUncached(path)}
	}
	return slot.node
}

// findUncached finds a node by walking its path from the root, without the path cache. It returns 0 if there is none.
func (t *Tree) findUncached(path string) slab.NodeID {
	n, rest := slab.Root, path[1:]
	for n != 0 {
		i := strings.IndexByte(rest, '/')
		if i < 0 {
			return t.nodes.Child(n, rest)
		}
		n, rest = t.nodes.Child(n, rest[:i]), rest[i+1:]
	}
	return 0
}

// Lookup implements View. The returned value is not affected by later changes to the node.
func (t *Tree) Lookup(path string) (z *schema.Znode, children int) {
	if t.preImage != nil {
		if w, ok := t.preImage.nodes[normalizeRoot(path)]; ok {
			return w.znode, int(w.children)
		}
	}
	n := t.find(path)
	if n == 0 {
		return nil, 0
	}
	return t.value(n), t.nodes.NumChildren(n)
}

// Read is like Lookup, but stores the value in z, which saves an allocation. It returns false if the
// node does not exist.
func (t *Tree) Read(path string, z *schema.Znode) (children int, exists bool) {
	if t.preImage != nil {
		if w, ok := t.preImage.nodes[normalizeRoot(path)]; ok {
			if w.znode != nil {
				*z = *w.znode
			}
			return int(w.children), w.znode != nil
		}
	}
	n := t.find(path)
	if n == 0 {
		return 0, false
	}
	*z = t.nodes.Value(n)
	return t.nodes.NumChildren(n), true
}

func (t *Tree) value(n slab.NodeID) *schema.Znode {
	z := t.nodes.Value(n)
	return &z
}

// Children returns the names of a znode's children, in no order, and their total length; nil if the znode does not
// exist. The list may be shared, so callers must not modify it.
func (t *Tree) Children(path string) (names []string, bytes int) {
	if t.preImage != nil {
		if names, bytes, ok := t.preImage.children(t, path); ok {
			return names, bytes
		}
	}
	if n := t.find(path); n != 0 {
		return t.nodes.ChildNames(n)
	}
	return nil, 0
}

// Descendants returns the number of znodes below path, and the size of their data and its own. It must not be called
// during ApplyTxnIncrementally.
func (t *Tree) Descendants(path string) (count int, bytes int64) {
	if n := t.find(path); n != 0 {
		count, bytes = t.subtreeUsage(n)
	}
	return count, bytes
}

func (t *Tree) subtreeUsage(n slab.NodeID) (count int, bytes int64) {
	bytes = int64(len(t.nodes.Data(n)))
	for c := range t.nodes.ChildNodes(n) {
		cc, cb := t.subtreeUsage(c)
		count, bytes = count+cc+1, bytes+cb
	}
	return count, bytes
}

// HasQuotas reports whether any quota is set.
func (t *Tree) HasQuotas() bool { return t.quotaLimitCount > 0 }

// HasSession reports whether a session is in the replicated session table.
func (t *Tree) HasSession(id wire.SessionID) bool { return t.sessions.has(id) }

// Session returns a session's timeout and password.
func (t *Tree) Session(id wire.SessionID) (schema.Session, bool) { return t.sessions.get(id) }

// Sessions calls f for every session, in no order.
func (t *Tree) Sessions(f func(id wire.SessionID, s schema.Session, ephemerals int)) {
	for id, s := range t.sessions.all() {
		f(id, s, t.nodes.OwnedCount(slab.SessionOwner(id)))
	}
}

// Ephemerals lists the paths of a session's ephemerals, sorted.
func (t *Tree) Ephemerals(id wire.SessionID) []string {
	if !t.sessions.has(id) {
		return nil
	}
	paths := t.ephemeralsOf(id)
	if t.preImage != nil {
		paths = t.preImage.ephemerals(id, paths)
	}
	return paths
}

// EphemeralCount returns the number of a session's ephemerals.
func (t *Tree) EphemeralCount(id wire.SessionID) int {
	return t.nodes.OwnedCount(slab.SessionOwner(id))
}

// ephemeralsOf lists the paths of a session's ephemerals, sorted. The session need not exist.
func (t *Tree) ephemeralsOf(id wire.SessionID) []string {
	owner := slab.SessionOwner(id)
	paths := make([]string, 0, t.nodes.OwnedCount(owner))
	for n := range t.nodes.OwnedNodes(owner) {
		paths = append(paths, t.nodes.Path(n))
	}
	slices.Sort(paths)
	return paths
}

// ownedIncrementally lists the paths of a session's ephemerals, sorted. It calls pause regularly so that reads can be
// served.
func (t *Tree) ownedIncrementally(id wire.SessionID, pause YieldFunc) []string {
	const stepsPerWorkUnit = 16 // loop iterations that cost about as much as one znode change
	owner, steps := slab.SessionOwner(id), 0
	step := func() {
		steps++
		if steps%stepsPerWorkUnit == 0 {
			pause(1)
		}
	}
	paths := make([]string, 0, t.nodes.OwnedCount(owner))
	for n := range t.nodes.OwnedNodes(owner) {
		paths = append(paths, t.nodes.Path(n))
		step()
	}
	slices.SortFunc(paths, func(a, b string) int {
		step()
		return strings.Compare(a, b)
	})
	return paths
}

// EphemeralsUnder lists the paths of a session's ephemerals that begin with prefix. pause may be nil.
func (t *Tree) EphemeralsUnder(id wire.SessionID, prefix string, pause YieldFunc) []string {
	lacksPrefix := func(p string) bool { return !strings.HasPrefix(p, prefix) }
	if pause != nil && t.sessions.has(id) {
		return slices.DeleteFunc(t.ownedIncrementally(id, pause), lacksPrefix)
	}
	return slices.DeleteFunc(t.Ephemerals(id), lacksPrefix)
}

// EachContainerOrTTLNode calls f for each container and TTL node, in no order, until f returns false.
func (t *Tree) EachContainerOrTTLNode(f func(path string, z *schema.Znode, children int) bool) {
	for n := range t.nodes.OwnedNodes(slab.ContainerAndTTLOwner) {
		if !f(t.nodes.Path(n), t.value(n), t.nodes.NumChildren(n)) {
			return
		}
	}
}
