package watch

import "maps"

// watcher holds the watches of one connection.
type watcher struct {
	conn   ConnID
	index  uint32
	closed bool // the connection has ended; its watches no longer fire or count, and wait for Reclaim
	byKind [numKinds]watchSet
	// nodeWatches and children count the paths on which the connection watches the znode itself, and its children. A
	// persistent watch counts in both.
	nodeWatches, children int
	bytes                 int64
}

// watchSet is a connection's watches of one kind.
type watchSet struct {
	paths map[uint32]uint32 // maps a path id to a watch id
	peak  int               // the largest size that the map has had
}

// minShrink is the minimum peak size at which a watchSet is worth shrinking.
const minShrink = 32

func (s *watchSet) put(path, watch uint32) {
	if s.paths == nil {
		s.paths = make(map[uint32]uint32)
	}
	s.paths[path] = watch
	s.peak = max(s.peak, len(s.paths))
}

// shrink reallocates the map if it is mostly empty, because Go maps do not release memory when entries are deleted.
func (s *watchSet) shrink() {
	if s.peak >= minShrink && len(s.paths) <= s.peak/8 {
		smaller := make(map[uint32]uint32, len(s.paths))
		maps.Copy(smaller, s.paths)
		*s = watchSet{smaller, len(smaller)}
	}
}

// len returns the number of the connection's watches of all kinds.
func (w *watcher) len() (n int) {
	for k := range w.byKind {
		n += len(w.byKind[k].paths)
	}
	return n
}
