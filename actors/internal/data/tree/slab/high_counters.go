package slab

import "troupe/cluster/sequence"

// highCounters tracks the directories whose sequence counter has reached sequence.High, or has wrapped.
type highCounters struct {
	all     map[uint32]struct{}
	changed map[uint32]struct{} // a subset of all
	lostOne bool                // a directory has left all since the last TakeHighCounters
}

// set records a directory's new counter.
func (h *highCounters) set(dir uint32, counter int32) {
	if uint32(counter) < sequence.High { // a wrapped counter is negative
		h.forget(dir)
		return
	}
	if h.all == nil {
		h.all = make(map[uint32]struct{})
		h.changed = make(map[uint32]struct{})
	}
	h.all[dir] = struct{}{}
	h.changed[dir] = struct{}{}
}

func (h *highCounters) forget(dir uint32) {
	if _, isHigh := h.all[dir]; isHigh {
		delete(h.all, dir)
		delete(h.changed, dir)
		h.lostOne = true
	}
}

// NumHighCounters returns the number of nodes whose sequence counter has reached 80 % of its range, or has wrapped.
func (s *Store) NumHighCounters() int { return len(s.highCounters.all) }

// TakeHighCounters returns those of these nodes whose counter was loaded or changed since its last call. It returns all of
// them if the caller asks for that, or if a node has ceased to be one of them.
func (s *Store) TakeHighCounters(wantsAll bool) (nodes []NodeID, areAll bool) {
	h := &s.highCounters
	dirs := h.changed
	areAll = wantsAll || h.lostOne
	if areAll {
		dirs = h.all
	}
	for dir := range dirs {
		nodes = append(nodes, s.dirs.At(dir).node)
	}
	clear(h.changed)
	h.lostOne = false
	return nodes, areAll
}
