package slab

import (
	"iter"

	"troupe/wire"
)

// largeNodes tracks the nodes whose value or child list makes a large reply.
//
// Invariant: classes has exactly the nodes whose larger reply reaches thresholds[0].
type largeNodes struct {
	thresholds        []int          // ascending reply sizes, in bytes; empty while nothing is tracked
	thresholdsReached map[NodeID]int // the number of thresholds that each node has reached
	newlyLarge        []string       // the paths of the nodes that have reached a further threshold since TakeRisen
}

// maxRisen bounds largeNodes.risen.
const maxRisen = 100

// replyOverhead is the size of a getData or getChildren2 reply without the value or the names.
const replyOverhead = wire.ReplyHeaderSize + 4 + wire.StatSize

// ReplyBytes returns the sizes of the replies to reading a node's value and its child list.
func (s *Store) ReplyBytes(n NodeID) (value, children int) {
	children = replyOverhead
	if dir := s.entry(n).dir; dir != 0 {
		d := s.dirs.At(dir)
		children += 4*int(d.count) + int(d.nameBytes)
	}
	return replyOverhead + len(s.Data(n)), children
}

// TrackLargeNodes begins to track the nodes whose replies reach one of the ascending thresholds.
func (s *Store) TrackLargeNodes(thresholds ...int) {
	s.large = largeNodes{thresholds: thresholds, thresholdsReached: make(map[NodeID]int)}
	for n := Root; uint32(n) < s.nodes.length; n++ {
		s.classify(n)
	}
}

// LargeNodes iterates over the nodes that have reached the first threshold, in no order.
func (s *Store) LargeNodes() iter.Seq[NodeID] {
	return func(yield func(NodeID) bool) {
		for n := range s.large.thresholdsReached {
			if !yield(n) {
				return
			}
		}
	}
}

// TakeRisen returns the paths of the nodes that have reached a threshold other than the first since its last call.
func (s *Store) TakeRisen() []string {
	risen := s.large.newlyLarge
	s.large.newlyLarge = nil
	return risen
}

// classify updates the tracking after a node's value or children have changed.
func (s *Store) classify(n NodeID) {
	l := &s.large
	if len(l.thresholds) == 0 {
		return
	}
	// The length of the page bounds that of the value, and saves reading the record of an ordinary node.
	e := s.entry(n)
	size := replyOverhead + len(s.pages.all[e.page].data)
	if e.dir != 0 {
		d := s.dirs.At(e.dir)
		size += 4*int(d.count) + int(d.nameBytes)
	}
	if size >= l.thresholds[0] {
		value, children := s.ReplyBytes(n)
		size = max(value, children)
	}
	class := 0
	for class < len(l.thresholds) && size >= l.thresholds[class] {
		class++
	}
	if class == 0 {
		delete(l.thresholdsReached, n)
		return
	}
	if class > max(l.thresholdsReached[n], 1) && len(l.newlyLarge) < maxRisen {
		l.newlyLarge = append(l.newlyLarge, s.Path(n))
	}
	l.thresholdsReached[n] = class
}

// renumber follows a change of a node's NodeID.
func (l *largeNodes) renumber(from, to NodeID) {
	if class, ok := l.thresholdsReached[from]; ok {
		delete(l.thresholdsReached, from)
		l.thresholdsReached[to] = class
	}
}
