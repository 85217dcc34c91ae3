package znode

import (
	"math"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
	"troupe/wire/schema"
)

// A copy reads the whole tree in parts while it changes, and holds only one part in memory. The parts are of different
// zxids. Followed by the next snapshot, which has every change since the copy began, they add up to the tree at that
// snapshot's zxid.

// CopyCursor is the position of a copy. The zero value is its beginning.
type CopyCursor struct {
	begun bool
	// next is the highest NodeID that is yet to be read. The copy runs downwards because a removal moves the node with
	// the highest NodeID into the gap, so no unread node can end up behind the cursor.
	next slab.NodeID
}

// Done reports whether the copy has read the whole tree.
func (c CopyCursor) Done() bool { return c.begun && c.next == 0 }

// NodeValue is a znode with its path. The value is immutable.
type NodeValue struct {
	Path  string
	Znode *schema.Znode
}

// CopyPart is a part of a copy. The first part has all sessions.
type CopyPart struct {
	Nodes     []NodeValue
	Sessions  map[wire.SessionID]*schema.Session
	LiveBytes int64 // approximate size of the whole tree on disk
	Next      CopyCursor
}

// Copy returns up to maxNodes znodes, or about maxBytes, from the cursor on. No snapshot may begin between the first
// part and the last.
func (t *Tree) Copy(from CopyCursor, maxNodes, maxBytes int) *CopyPart {
	part := &CopyPart{LiveBytes: t.liveBytes()}
	if !from.begun {
		from.next = math.MaxUint32
		part.Sessions = make(map[wire.SessionID]*schema.Session, t.sessions.len())
		for id, s := range t.sessions.all() {
			part.Sessions[id] = &s
		}
	}
	n := min(from.next, slab.NodeID(t.nodes.Len()))
	for ; n > 0 && len(part.Nodes) < maxNodes && maxBytes > 0; n-- {
		v := NodeValue{t.nodes.Path(n), t.value(n)}
		part.Nodes = append(part.Nodes, v)
		maxBytes -= len(v.Path) + len(v.Znode.Data)
	}
	part.Next = CopyCursor{begun: true, next: n}
	return part
}

// IsCapturing reports whether a snapshot is in progress.
func (t *Tree) IsCapturing() bool { return t.dirty.snapshotInProgress != nil }

// MarkUnsaved makes the next snapshot include the nodes and sessions of one that was not stored. No snapshot may be in
// progress.
func (t *Tree) MarkUnsaved(s *Snapshot) {
	for path := range s.Nodes {
		if n := t.find(path); n != 0 {
			t.markDirty(n, path)
		} else {
			t.dirty.nodes = append(t.dirty.nodes, dirtyNode{path: path})
		}
	}
	for id := range s.Sessions {
		t.touchSession(id)
	}
}

func (t *Tree) liveBytes() int64 {
	return t.dataBytes + storedOverhead*int64(t.nodes.Len()+t.sessions.len())
}
