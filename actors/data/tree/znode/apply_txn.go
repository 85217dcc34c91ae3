package znode

import (
	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
	"troupe/wire/schema"
)

// ChangeKind says whether a Change creates, updates or deletes a znode.
type ChangeKind uint8

// The kinds of changes.
const (
	ChangeMetadata ChangeKind = iota // replace a znode's value without firing a watch: ACLs, parents, quota usage
	ChangeSetData                    // replace a znode's value because of setData, which fires watches
	ChangeCreate                     // create a node
	ChangeDelete                     // delete a node
)

// Change is one step of a Txn. Node is the new value, or for a deletion the last one. Its data may share
// memory with the request: ApplyTxn copies it.
type Change struct {
	Kind ChangeKind
	Path string
	Node *schema.Znode
}

// Txn is the result of evaluating a record: the changes to make to the tree, in order. Applying the zero Txn only
// advances the tree's zxid.
type Txn struct {
	Changes       []Change
	OpenedSession *schema.Session // the session to create, under the record's session id; nil if none
	ClosesSession bool            // the record's session ends; its ephemerals are among the removals
	// DeferredRemovals are znodes to remove after Changes. Only EvaluateIncrementally sets them, and only
	// ApplyTxnIncrementally removes them: a million Changes would take too much memory.
	DeferredRemovals []string
	// NoOps lists, in order, the indexes of the ClickHouse Keeper operations in a multi that succeeded without changing
	// anything. An operation outside a multi has index 0.
	NoOps []int
}

// Event is a change that can trigger watches. ACL is the ACL of the node at Path: only clients that may read the node
// are notified.
type Event struct {
	Type  wire.EventType
	Path  string
	ACL   *[]wire.ACL
	Bytes int // length of the data that was written
}

// ApplyTxn applies a Txn at the record's zxid, and appends the watch events that it causes to events. It cannot fail: a
// Txn that is inconsistent with the tree is a bug, and causes a panic.
func (t *Tree) ApplyTxn(r *schema.Record, txn *Txn, events []Event) []Event {
	if r.Zxid <= t.appliedZxid {
		panic("znode: " + r.Zxid.String() + " performed after " + t.appliedZxid.String())
	}
	for i := range txn.Changes {
		events = t.applyChange(&txn.Changes[i], events)
	}
	t.finishTxn(r, txn)
	return events
}

// finishTxn applies a Txn's session changes, and advances the applied zxid.
func (t *Tree) finishTxn(r *schema.Record, txn *Txn) {
	if txn.OpenedSession != nil {
		t.openSession(r.Session, *txn.OpenedSession)
	}
	if txn.ClosesSession {
		t.closeSession(r.Session)
	}
	t.appliedZxid, t.clusterVersion = r.Zxid, r.ClusterVersion
}

func (t *Tree) applyChange(c *Change, events []Event) []Event {
	switch c.Kind {
	case ChangeMetadata, ChangeSetData:
		n := t.find(c.Path)
		t.markDirty(n, c.Path)
		t.replace(n, c.Path, c.Node)
		if c.Kind == ChangeSetData {
			events = append(events, Event{wire.EventNodeDataChanged, c.Path, c.Node.ACL, len(c.Node.Data)})
		}
	case ChangeCreate:
		if c.Node.Kind == wire.TTL {
			t.ttlCreated++
		}
		t.markDirty(t.insert(c.Path, c.Node), c.Path)
		t.dirty.stats.CreatedOrDeleted++
		t.dirty.stats.ChangedBytes += int64(len(c.Node.Data))
		events = append(events, Event{wire.EventNodeCreated, c.Path, c.Node.ACL, len(c.Node.Data)}, t.childrenChanged(c.Path))
	case ChangeDelete:
		if c.Node.Kind == wire.TTL {
			t.ttlDeleted++
		}
		t.remove(c.Path)
		events = append(events, Event{wire.EventNodeDeleted, c.Path, c.Node.ACL, 0}, t.childrenChanged(c.Path))
	}
	return events
}

func (t *Tree) childrenChanged(path string) Event {
	parent, _ := wire.SplitPath(path)
	return Event{wire.EventNodeChildrenChanged, parent, t.nodes.ACL(t.find(parent)), 0}
}

// replace changes a node's value, and updates the tree's size and digest.
func (t *Tree) replace(n slab.NodeID, path string, z *schema.Znode) {
	growth := int64(len(z.Data) - len(t.nodes.Data(n)))
	t.dataBytes += growth
	t.dirty.stats.Bytes += growth
	t.dirty.stats.ChangedBytes += int64(len(z.Data))
	digest := Digest(path, z)
	t.digest += digest - t.nodes.Digest(n)
	t.nodes.Replace(n, z, digest)
}

func (t *Tree) insert(path string, z *schema.Znode) slab.NodeID {
	parentPath, name := wire.SplitPath(path)
	return t.insertBelow(t.find(parentPath), path, name, z, Digest(path, z))
}

func (t *Tree) insertBelow(parent slab.NodeID, path, name string, z *schema.Znode, digest uint64) slab.NodeID {
	t.noteInsert(path, z, digest)
	return t.nodes.Insert(parent, name, z, digest)
}

// noteInsert updates the tree's digest and counts for a new node.
func (t *Tree) noteInsert(path string, z *schema.Znode, digest uint64) {
	t.digest += digest
	t.count(path, z, 1)
}

func (t *Tree) remove(path string) {
	n := t.find(path)
	if t.nodes.NumChildren(n) > 0 {
		panic("znode: " + path + " is removed with children")
	}
	t.markDirty(n, path)
	t.dirty.stats.CreatedOrDeleted++
	t.dirty.stats.Bytes -= int64(len(t.nodes.Data(n)))
	t.digest -= t.nodes.Digest(n)
	t.count(path, t.value(n), -1)
	t.nodes.Remove(n)
}

// count updates the tree's counts after a node was added (by is 1) or removed (-1).
func (t *Tree) count(path string, z *schema.Znode, by int) {
	t.dataBytes += int64(by * (len(path) + len(z.Data)))
	if z.Kind == wire.Ephemeral {
		t.ephemeralCount += by
	}
	if isLimits(path) {
		t.quotaLimitCount += by
	}
}

func (t *Tree) openSession(id wire.SessionID, s schema.Session) {
	t.closeSession(id)
	t.touchSession(id)
	t.sessions.put(id, &s)
	t.digest += SessionDigest(id, &s)
}

func (t *Tree) closeSession(id wire.SessionID) {
	if s, ok := t.sessions.get(id); ok {
		t.touchSession(id)
		t.digest -= SessionDigest(id, &s)
		t.sessions.remove(id)
	}
}
