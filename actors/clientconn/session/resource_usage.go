package session

import (
	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// Estimates of memory, in bytes.
const (
	replyOverhead = 128
	// ephemeralOverhead is the memory that an ephemeral znode takes beyond the size of its create request: in the tree,
	// and for its deletion when the session ends.
	ephemeralOverhead = 350
	// minSharedBytes is the minimum size in bytes at which a reply shares znode data or a child list with the tree instead
	// of copying it.
	minSharedBytes = 32 << 10
)

// connUsage tracks the server memory that a connection is charged for: its watches, ephemerals and queued replies.
type connUsage struct {
	tree                   responder.ResourceUsage
	repliesCounted         int                      // number of replies at the front of Session.queue that are already charged
	queued                 admission.ResourceAmount // those replies, and all in Session.laterChunks
	ephemerals             admission.ResourceAmount
	restoredEphemeralBytes int64 // the memory of the ephemerals that a resumed session had at its first reply
	hasTreeUsage           bool  // the tree has reported the connection's usage
	changed                bool  // the usage has changed since it was last reported to admission control
}

// updateTreeUsage records the tree's count of the connection's watches and ephemerals. New ephemerals are charged at
// the size of the recent create requests, and deleted ones are credited at the average size.
func (s *Session) updateTreeUsage(u responder.ResourceUsage) {
	h := &s.usage
	first := !h.hasTreeUsage
	h.hasTreeUsage = true
	if u == h.tree {
		return
	}
	h.tree, h.changed = u, true
	e, count := &h.ephemerals, int64(u.Ephemerals)
	switch {
	case first && !s.createsSession:
		e.Bytes = count * ephemeralOverhead
		h.restoredEphemeralBytes = e.Bytes
	case count >= e.Count:
		e.Bytes += (count - e.Count) * (s.window.ephemeralBytes.Load() + ephemeralOverhead)
	default:
		e.Bytes = e.Bytes / e.Count * count
	}
	e.Count = count
}

// sharedListSize returns the size of a reply's child list, and a key that is the same for all replies that share the list's
// memory, so that it is counted once. The key is nil unless the reply has a long child list.
func sharedListSize(r *wire.Reply) (key any, bytes int) {
	body, ok := r.Body.(wire.ChunkedBody)
	if !ok {
		return nil, 0
	}
	switch b := body.(type) {
	case *wire.ChildrenReply, *responder.PackedList:
		if b.Weight() > minSharedBytes {
			key = b
		}
	case *wire.NamesStatReply:
		if b.Weight() > minSharedBytes {
			key = &b.Names[0]
		}
	case *wire.NamesReply:
		if b.Weight() > minSharedBytes {
			key = &b.Names[0]
		}
	}
	if key == nil {
		return nil, 0
	}
	return key, body.Weight()
}

// replyMemory estimates the memory that a queued reply or watch event keeps in use. Large data and long child lists count
// only up to minSharedBytes bytes, since they are shared with the tree.
func replyMemory(r *wire.Reply) int {
	switch b := r.Body.(type) {
	case *wire.WatchEvent:
		return replyOverhead + len(b.Path)
	case *wire.DataReply, *wire.NamesReply, *wire.NamesStatReply, *wire.ChildrenReply, *responder.PackedList:
		return replyOverhead + min(b.(wire.ChunkedBody).Weight(), minSharedBytes)
	case wire.ChunkedBody:
		return replyOverhead + b.Weight()
	}
	return replyOverhead
}

// reportMemoryUsage tells admission control how much memory the connection holds in watches, ephemerals and unsent replies.
// Replies that the socket accepts immediately are never counted.
func (s *Session) reportMemoryUsage() {
	h := &s.usage
	if !h.changed && !s.out.draining && h.repliesCounted == len(s.queue) {
		return
	}
	s.chargeQueued(s.queue[h.repliesCounted:])
	h.repliesCounted = len(s.queue)
	h.changed = s.out.draining // report again once the pending output is written and its buffers are freed
	watches := admission.ResourceAmount{Count: int64(h.tree.Watches), Bytes: h.tree.WatchBytes}
	replies := h.queued
	sharedBytes := min(s.out.sharedBytes, maxSharedWrite) // many slow readers of one value do not each hold all of it
	replies.Bytes += int64(cap(s.out.ownedBytes) + sharedBytes + cap(s.out.next))
	s.window.ReportUsage(watches, h.ephemerals, replies, admission.Restored{Watches: h.tree.RestoredWatchBytes, Ephemerals: h.restoredEphemeralBytes})
}
