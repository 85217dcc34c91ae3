package history

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

// compactTree is a znode.View on which records have the same results as on a server's tree, in a fraction of the memory.
// Of most znodes it has only what an ordinary request reads: no path, data, zxids or times. The others are details.
type compactTree struct {
	details *details
	applied wire.Zxid

	compact  map[pathKey]compactZnode
	counters map[pathKey]counters // only those that are not all 0
	detailed map[string]*schema.Znode
	children map[string]set[string] // only of the znodes that details.listsChildren selects

	sessions   set[wire.SessionID]
	ephemerals map[wire.SessionID]set[string]

	acls     []*[]wire.ACL
	aclIndex map[string]uint32
	lastACL  uint32
	zeros    []byte // stands in for data of which only the length matters
}

type compactZnode struct {
	version, dataLength int32
	acl                 uint32
}

type counters struct{ children, childrenCreated, aversion int32 }

type set[T comparable] map[T]struct{}

func (s set[T]) has(v T) bool {
	_, ok := s[v]
	return ok
}

// setMember adds a name to one of several sets, or removes it. Empty sets are not kept.
func setMember[K comparable](sets map[K]set[string], key K, name string, isMember bool) {
	switch {
	case isMember && sets[key] == nil:
		sets[key] = set[string]{name: {}}
	case isMember:
		sets[key][name] = struct{}{}
	default:
		if delete(sets[key], name); len(sets[key]) == 0 {
			delete(sets, key)
		}
	}
}

// newCompactTree returns a tree with the built-in znodes, to which a snapshot as of a zxid can be added.
func newCompactTree(d *details, applied wire.Zxid) *compactTree {
	t := &compactTree{details: d, applied: applied, compact: map[pathKey]compactZnode{}, counters: map[pathKey]counters{},
		detailed: map[string]*schema.Znode{}, children: map[string]set[string]{}, sessions: set[wire.SessionID]{},
		ephemerals: map[wire.SessionID]set[string]{}, aclIndex: map[string]uint32{}}
	for path, z := range znode.New().All() {
		t.link(path, z, 1)
		t.store(path, z, true)
	}
	return t
}

// load adds a znode of a snapshot.
func (t *compactTree) load(path string, z *schema.Znode) {
	if !znode.IsBuiltIn(path) {
		t.link(path, z, 1)
	}
	if isDetail := t.details.has(path, z); isDetail || t.details.mayBeRead(path, z) {
		t.store(path, z, isDetail)
	}
}

// AppliedZxid implements backup.ReplayTree.
func (t *compactTree) AppliedZxid() wire.Zxid { return t.applied }

// ApplyTxn implements backup.ReplayTree. It adds no events.
func (t *compactTree) ApplyTxn(r *schema.Record, txn *znode.Txn, events []znode.Event) []znode.Event {
	for _, c := range txn.Changes {
		switch c.Kind {
		case znode.ChangeCreate:
			t.link(c.Path, c.Node, 1)
			t.store(c.Path, c.Node, t.details.has(c.Path, c.Node) || t.details.query.showsValues(r, c.Path))
		case znode.ChangeDelete:
			t.link(c.Path, c.Node, -1)
			delete(t.detailed, c.Path)
			delete(t.compact, keyOf(c.Path))
			delete(t.counters, keyOf(c.Path))
		case znode.ChangeMetadata:
			// A parent changes with every child, so its data are not copied again. Only a quota's usage has new data.
			if was := t.detailed[c.Path]; was != nil && !subtree.IsSystemPath(c.Path) {
				t.keep(c.Path, c.Node, was.Data)
			} else {
				t.store(c.Path, c.Node, was != nil)
			}
		default:
			t.store(c.Path, c.Node, t.detailed[c.Path] != nil)
		}
	}
	if txn.OpenedSession != nil {
		t.sessions[r.Session] = struct{}{}
	}
	if txn.ClosesSession {
		delete(t.sessions, r.Session)
	}
	t.applied = r.Zxid
	return events
}

// link counts a znode as a child of its parent and as an ephemeral of its session, or undoes that if by is -1.
func (t *compactTree) link(path string, z *schema.Znode, by int32) {
	if path == "/" {
		return
	}
	parent, name := wire.SplitPath(path)
	key := keyOf(parent)
	c := t.counters[key]
	c.children += by
	t.counters[key] = c
	if t.details.listsChildren(parent) {
		setMember(t.children, parent, name, by > 0)
	}
	if z.Kind == wire.Ephemeral {
		setMember(t.ephemerals, wire.SessionID(z.OwnerOrTTL), path, by > 0)
	}
}

func (t *compactTree) store(path string, z *schema.Znode, isDetail bool) {
	if isDetail {
		if t.details.needsData(path) {
			t.keep(path, z, bytes.Clone(z.Data))
		} else {
			t.keep(path, z, t.dataOfLength(len(z.Data)))
		}
		return
	}
	key := keyOf(path)
	t.compact[key] = compactZnode{version: z.Version, dataLength: int32(len(z.Data)), acl: t.indexOf(*z.ACL)}
	if c, exists := t.counters[key]; exists || z.ChildrenCreated != 0 || z.Aversion != 0 {
		t.counters[key] = counters{children: c.children, childrenCreated: z.ChildrenCreated, aversion: z.Aversion}
	}
}

// keep stores a detail, with data that nobody will change.
func (t *compactTree) keep(path string, z *schema.Znode, data []byte) {
	own, acl := *z, t.indexOf(*z.ACL)
	own.ACL, own.Data = t.acls[acl], data
	t.detailed[path] = &own
}

func (t *compactTree) indexOf(acl []wire.ACL) uint32 {
	if len(t.acls) > 0 && slices.Equal(*t.acls[t.lastACL], acl) {
		return t.lastACL
	}
	var key wire.Encoder
	for _, a := range acl {
		key.Int32(int32(a.Perms))
		key.String(a.ID.Scheme)
		key.String(a.ID.ID)
	}
	index, known := t.aclIndex[string(key.Bytes())]
	if !known {
		index = uint32(len(t.acls))
		t.aclIndex[string(key.Bytes())] = index
		t.acls = append(t.acls, new(slices.Clone(acl)))
	}
	t.lastACL = index
	return index
}

func (t *compactTree) dataOfLength(n int) []byte {
	if n > len(t.zeros) {
		t.zeros = make([]byte, 2*n)
	}
	return t.zeros[:n]
}

// Lookup implements znode.View.
func (t *compactTree) Lookup(path string) (z *schema.Znode, children int) {
	path = cmp.Or(path, "/")
	key := keyOf(path)
	c := t.counters[key]
	if z = t.detailed[path]; z != nil {
		return z, int(c.children)
	}
	compact, exists := t.compact[key]
	if !exists {
		return nil, 0
	}
	return &schema.Znode{Data: t.dataOfLength(int(compact.dataLength)), ACL: t.acls[compact.acl], Version: compact.version,
		Aversion: c.aversion, ChildrenCreated: c.childrenCreated}, int(c.children)
}

// Children implements znode.View for the znodes that details.listsChildren selects.
func (t *compactTree) Children(path string) (names []string, bytes int) {
	names = slices.Sorted(maps.Keys(t.children[cmp.Or(path, "/")]))
	return names, len(strings.Join(names, ""))
}

// Descendants implements znode.View for the znodes of details.subtrees.
func (t *compactTree) Descendants(path string) (count int, bytes int64) {
	if z, _ := t.Lookup(path); z != nil {
		bytes = int64(len(z.Data))
	}
	for name := range t.children[cmp.Or(path, "/")] {
		below, theirBytes := t.Descendants(subtree.ChildPath(path, name))
		count, bytes = count+below+1, bytes+theirBytes
	}
	return count, bytes
}

// HasQuotas implements znode.View. Answering true without a quota only costs lookups.
func (t *compactTree) HasQuotas() bool { return t.counters[keyOf(quotaRoot)].children > 0 }

// HasSession implements znode.View.
func (t *compactTree) HasSession(id wire.SessionID) bool { return t.sessions.has(id) }

// Ephemerals implements znode.View.
func (t *compactTree) Ephemerals(id wire.SessionID) []string {
	if !t.sessions.has(id) {
		return nil
	}
	return slices.Sorted(maps.Keys(t.ephemerals[id]))
}
