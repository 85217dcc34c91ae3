package znode

import (
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// YieldFunc is called regularly while a large record is evaluated or applied, so that reads can be served in between.
// work is the work done since the last call, one unit per change. With a nil YieldFunc, the record runs in one step.
type YieldFunc func(work int)

// preImage holds the old values of the znodes that a partly applied record has changed. Until the record is complete,
// readers use these values, and so see the tree as it was before the record.
type preImage struct {
	nodes       map[string]oldNode       // the znodes changed so far, by path
	lists       map[string]*childChanges // the changed lists of children, by the parent's path
	eventsFired int32                    // number of watch events that the record has fired so far
}

// oldNode is a znode as it was before the record.
type oldNode struct {
	znode             *schema.Znode // nil if the znode did not exist before the record
	children          int32
	data              MissedEvent // the record's first event that fires data watches on the znode
	firesChildWatches MissedEvent // the record's first event that fires child watches on the znode
}

// MissedEvent is a watch event that a partly applied record has already fired. At is its position among the record's
// events, from 1; 0 means no event.
type MissedEvent struct {
	Position int32
	Type     wire.EventType
	ACL      *[]wire.ACL
}

// childChanges tracks how the record has changed a znode's children so far.
type childChanges struct {
	removed []string
	added   map[string]struct{} // names of added children, even if they were removed again
	names   []string            // the children before the record, computed on first use
	bytes   int
	listed  bool
}

// normalizeRoot maps "", which clients may use for the root, to "/".
func normalizeRoot(path string) string {
	if path == "" {
		return "/"
	}
	return path
}

// savePreImage saves the znode that a change is about to replace, unless an earlier change of the record already has.
func (t *Tree) savePreImage(c *Change) {
	b := t.preImage
	if _, ok := b.nodes[c.Path]; !ok {
		w := oldNode{}
		if c.Kind == ChangeDelete {
			w.znode = c.Node
		} else if n := t.find(c.Path); n != 0 {
			w.znode, w.children = t.value(n), int32(t.nodes.NumChildren(n))
		}
		b.nodes[c.Path] = w
	}
	if c.Kind != ChangeCreate && c.Kind != ChangeDelete {
		return
	}
	parent, name := wire.SplitPath(c.Path)
	l := b.lists[parent]
	if l == nil {
		l = new(childChanges)
		b.lists[parent] = l
	}
	if c.Kind == ChangeDelete {
		l.removed = append(l.removed, name)
		return
	}
	if l.added == nil {
		l.added = make(map[string]struct{})
	}
	l.added[name] = struct{}{}
}

// recordEvent remembers the first data event and the first child event of each znode.
func (b *preImage) recordEvent(e *Event) {
	b.eventsFired++
	w := b.nodes[e.Path]
	known := w
	if w.data.Position == 0 && e.Type != wire.EventNodeChildrenChanged {
		w.data = MissedEvent{b.eventsFired, e.Type, e.ACL}
	}
	if w.firesChildWatches.Position == 0 && (e.Type == wire.EventNodeChildrenChanged || e.Type == wire.EventNodeDeleted) {
		w.firesChildWatches = MissedEvent{b.eventsFired, e.Type, e.ACL}
	}
	if w != known {
		b.nodes[e.Path] = w
	}
}

// MissedEvent returns the event that a watch set during a partly applied record has missed: the first so far on the
// znode at path, or on its children.
func (t *Tree) MissedEvent(path string, children bool) (p MissedEvent, missed bool) {
	if t.preImage == nil {
		return p, false
	}
	w := t.preImage.nodes[normalizeRoot(path)]
	p = w.data
	if children {
		p = w.firesChildWatches
	}
	return p, p.Position > 0
}

// children returns the names of a znode's children as they were before the record. ok is false if the record has not
// added or removed any of its children.
func (b *preImage) children(t *Tree, path string) (names []string, bytes int, ok bool) {
	path = normalizeRoot(path)
	l := b.lists[path]
	if l == nil {
		return nil, 0, false
	}
	if !l.listed {
		l.listed = true
		l.list(b, t, path)
	}
	return l.names, l.bytes, true
}

func (l *childChanges) list(b *preImage, t *Tree, path string) {
	if w, ok := b.nodes[path]; ok && w.znode == nil {
		return // the znode did not exist before the record, so it had no children
	}
	if n := t.find(path); n != 0 {
		l.names, l.bytes = t.nodes.ChildNames(n)
	}
	back := l.removed
	if len(l.added) > 0 {
		isNew := func(name string) bool { _, is := l.added[name]; return is }
		l.names = slices.DeleteFunc(slices.Clone(l.names), isNew)
		l.bytes = 0
		for _, name := range l.names {
			l.bytes += len(name)
		}
		back = slices.Clone(back)
		for name := range l.added {
			back = append(back, name)
		}
		slices.Sort(back)
		back = slices.DeleteFunc(slices.Compact(back), func(name string) bool {
			return b.nodes[strings.TrimSuffix(path, "/")+"/"+name].znode == nil
		})
	}
	l.names = slices.Concat(l.names, back)
	for _, name := range back {
		l.bytes += len(name)
	}
}

// ephemerals reverts the sorted list of a session's ephemerals to its state before the record.
func (b *preImage) ephemerals(id wire.SessionID, paths []string) []string {
	paths = slices.DeleteFunc(paths, func(p string) bool { _, changed := b.nodes[p]; return changed })
	for p, w := range b.nodes {
		if w.znode != nil && w.znode.Kind == wire.Ephemeral && w.znode.OwnerOrTTL == int64(id) {
			paths = append(paths, p)
		}
	}
	slices.Sort(paths)
	return paths
}

// applyWithPreImage applies one change of a large record, after saving the znode's old value for concurrent readers.
func (t *Tree) applyWithPreImage(c *Change, onEvent func(*Event)) {
	t.savePreImage(c)
	var buf [2]Event
	for _, e := range t.applyChange(c, buf[:0]) {
		t.preImage.recordEvent(&e)
		onEvent(&e)
	}
}

// ApplyTxnIncrementally is like ApplyTxn, for a Txn with many changes. It calls pause between changes, and passes each watch
// event to onEvent. Until it returns, readers see the tree as it was before the record.
func (t *Tree) ApplyTxnIncrementally(r *schema.Record, txn *Txn, pause YieldFunc, onEvent func(*Event)) {
	t.preImage = &preImage{nodes: make(map[string]oldNode, len(txn.Changes)/2), lists: make(map[string]*childChanges)}
	for i := range txn.Changes {
		t.applyWithPreImage(&txn.Changes[i], onEvent)
		pause(1)
	}
	for _, path := range txn.DeferredRemovals {
		parentPath, _ := wire.SplitPath(path)
		if parent := t.nodes.Value(t.find(parentPath)); parent.Pzxid != r.Zxid {
			parent.Pzxid = r.Zxid
			t.applyWithPreImage(&Change{ChangeMetadata, parentPath, &parent}, onEvent)
		}
		t.applyWithPreImage(&Change{ChangeDelete, path, t.value(t.find(path))}, onEvent)
		pause(1)
	}
	t.preImage = nil
	t.finishTxn(r, txn)
}
