package znode

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
	"troupe/wire/schema"
)

// Restorer rebuilds a tree from Apache ZooKeeper's snapshot and log files, change by change, without evaluating
// records.
type Restorer struct {
	tree     *Tree
	password func(wire.SessionID) []byte

	parent     slab.NodeID // cache: the parent of the last znode passed to Insert
	parentPath string
}

// NewRestorer returns a Restorer whose tree has only the built-in nodes. password derives a session's password.
func NewRestorer(password func(wire.SessionID) []byte) *Restorer {
	return &Restorer{tree: New(), password: password}
}

// NewRestorerOf returns a Restorer that changes an existing tree.
func NewRestorerOf(t *Tree, password func(wire.SessionID) []byte) *Restorer {
	return &Restorer{tree: t, password: password}
}

// Lookup returns a znode's value, or nil if it does not exist.
func (r *Restorer) Lookup(path string) *schema.Znode {
	z, _ := r.tree.Lookup(path)
	return z
}

// Insert creates a znode, replacing any existing one at that path. It returns false if the parent does not exist.
func (r *Restorer) Insert(path string, z *schema.Znode) bool {
	if IsBuiltIn(path) {
		r.Replace(path, z)
		return true
	}
	parentPath, name := wire.SplitPath(path)
	if r.parent == 0 || parentPath != r.parentPath { // consecutive znodes are usually siblings
		r.parent, r.parentPath = r.tree.find(parentPath), parentPath
	}
	if r.parent == 0 {
		return false
	}
	if r.tree.nodes.Child(r.parent, name) != 0 {
		r.RemoveSubtree(path, func(string, *schema.Znode) {})
		return r.Insert(path, z)
	}
	r.tree.insertBelow(r.parent, path, name, z, Digest(path, z))
	return true
}

// Replace changes the value of an existing znode.
func (r *Restorer) Replace(path string, z *schema.Znode) {
	r.tree.replace(r.tree.find(path), path, z)
}

// RemoveSubtree deletes a subtree, and passes each deleted znode to the callback. Built-in znodes are kept.
func (r *Restorer) RemoveSubtree(path string, onRemoved func(path string, z *schema.Znode)) {
	if IsBuiltIn(path) {
		return
	}
	r.parent = 0
	names, _ := r.tree.Children(path) // a fuzzy snapshot may be ahead of the transaction that removes the node
	for _, name := range slices.Clone(names) {
		r.RemoveSubtree(path+"/"+name, onRemoved)
	}
	onRemoved(path, r.Lookup(path))
	r.tree.remove(path)
}

// OpenSession creates a session, or changes its timeout.
func (r *Restorer) OpenSession(id wire.SessionID, timeout int32) {
	r.tree.openSession(id, schema.Session{Timeout: timeout, Password: r.password(id)})
}

// CloseSession deletes a session, but not its ephemerals.
func (r *Restorer) CloseSession(id wire.SessionID) { r.tree.closeSession(id) }

// Ephemerals lists the paths of the ephemerals that a session owns. The session need not exist.
func (r *Restorer) Ephemerals(id wire.SessionID) []string { return r.tree.ephemeralsOf(id) }

// MissingEphemeralOwners lists the sessions that own ephemerals but do not exist.
func (r *Restorer) MissingEphemeralOwners() (missing []wire.SessionID) {
	for id := range r.tree.nodes.EphemeralOwners() {
		if !r.tree.sessions.has(id) {
			missing = append(missing, id)
		}
	}
	slices.Sort(missing)
	return missing
}

// TreeAt returns the tree restored so far, with zxid as its applied zxid, so that records can be applied to it. Unlike
// Tree, it does not recount quotas.
func (r *Restorer) TreeAt(zxid wire.Zxid) *Tree {
	r.parent = 0
	r.tree.appliedZxid = zxid
	return r.tree
}

// CloseAllSessions closes all sessions, and deletes their ephemerals.
func (r *Restorer) CloseAllSessions() {
	r.parent = 0
	for _, id := range slices.Sorted(maps.Keys(r.tree.sessions.table)) {
		txn, _ := Evaluate(r.tree, &schema.Record{Zxid: r.tree.appliedZxid, Op: wire.OpCloseSession, Session: id})
		for i := range txn.Changes {
			r.tree.applyChange(&txn.Changes[i], nil)
		}
		r.tree.closeSession(id)
	}
}

// Tree returns the finished tree at zxid. It recounts all quota usage, because Apache ZooKeeper may count a transaction
// twice when it replays its log. config is the data of /zookeeper/config.
func (r *Restorer) Tree(zxid wire.Zxid, config []byte) *Tree {
	t := r.tree
	for _, path := range t.quotaPaths() {
		t.recomputeQuotaUsage(path)
	}
	// Keep the ACL of /zookeeper/config, which unlike its data is the same on all servers.
	was, _ := t.Lookup(ConfigPath)
	r.Replace(ConfigPath, &schema.Znode{Data: config, ACL: was.ACL, Aversion: was.Aversion})
	t.appliedZxid = zxid
	t.dirty.reset()
	return t
}

// quotaPaths lists the paths that have a quota, parents first: one quota's stats node may lie below another quota's
// path.
func (t *Tree) quotaPaths() (paths []string) {
	if t.quotaLimitCount == 0 {
		return nil
	}
	t.walk(t.find(quotaPath), quotaPath, func(path string, _ *schema.Znode) bool {
		if isLimits(path) {
			paths = append(paths, strings.TrimSuffix(path[len(quotaPath):], limitsName))
		}
		return true
	})
	return paths
}

// recomputeQuotaUsage recomputes the quota usage of a path, and writes it to the quota's zookeeper_stats znode.
func (t *Tree) recomputeQuotaUsage(path string) {
	statsPath := quotaPath + path + statsName
	n := t.find(statsPath)
	if n == 0 {
		return
	}
	u := newUsage()
	u.count, u.bytes = 0, 0
	if of := t.find(path); of != 0 {
		count, bytes := t.subtreeUsage(of)
		u.count, u.bytes = int64(count)+1, bytes
	}
	next := t.nodes.Value(n)
	next.Data = u.encode()
	t.replace(n, statsPath, &next)
}

// All iterates over all znodes in byte order of their paths, so that a parent comes before its
// children.
func (t *Tree) All() iter.Seq2[string, *schema.Znode] {
	return func(yield func(string, *schema.Znode) bool) {
		if yield("/", t.value(slab.Root)) {
			t.walk(slab.Root, "", yield)
		}
	}
}

// walkItem is an item that walk sorts and visits: either a child, or all descendants of that child.
type walkItem struct {
	name        string
	node        slab.NodeID
	descendants bool
}

// walk visits the descendants of n in byte order of their paths. A sibling may sort between a child and that child's
// descendants, as in /a, /a-b, /a/b. So a child and its descendants are sorted as two separate items.
func (t *Tree) walk(n slab.NodeID, path string, yield func(string, *schema.Znode) bool) bool {
	stops := make([]walkItem, 0, t.nodes.NumChildren(n))
	for c := range t.nodes.ChildNodes(n) {
		name := t.nodes.Name(c)
		stops = append(stops, walkItem{name, c, false})
		if t.nodes.NumChildren(c) > 0 {
			stops = append(stops, walkItem{name, c, true})
		}
	}
	slices.SortFunc(stops, (walkItem).compare)
	for _, s := range stops {
		full := path + "/" + s.name
		if s.descendants && !t.walk(s.node, full, yield) || !s.descendants && !yield(full, t.value(s.node)) {
			return false
		}
	}
	return true
}

func (s walkItem) compare(o walkItem) int {
	both := min(len(s.name), len(o.name))
	return cmp.Or(strings.Compare(s.name[:both], o.name[:both]), cmp.Compare(s.sortKeyByte(both), o.sortKeyByte(both)))
}

// sortKeyByte returns byte i of the item's sort key: its name, followed by a slash if it stands for the descendants. Past the
// end it returns -1.
func (s walkItem) sortKeyByte(i int) int {
	switch {
	case i < len(s.name):
		return int(s.name[i])
	case s.descendants:
		return '/'
	}
	return -1
}

// UnknownACLSchemes counts the znodes whose ACL names an unknown scheme, which matches no client, and lists those schemes.
func (t *Tree) UnknownACLSchemes() (nodes int, schemes []string) {
	lists, found := make(map[*[]wire.ACL]bool), make(map[string]bool)
	for _, z := range t.All() {
		foreign, seen := lists[z.ACL]
		if !seen {
			for _, a := range *z.ACL {
				if !knownScheme(a.ID.Scheme) {
					foreign, found[a.ID.Scheme] = true, true
				}
			}
			lists[z.ACL] = foreign
		}
		if foreign {
			nodes++
		}
	}
	return nodes, slices.Sorted(maps.Keys(found))
}
