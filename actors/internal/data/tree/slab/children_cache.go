package slab

import "strings"

const (
	minCachedListLength = 1000 // directories with at least this many children have their list cached
	maxCachedLists      = 16   // maximum number of cached lists
	// A cached list is dropped once more than 1/maxRemovedFraction of its names have been removed.
	maxRemovedFraction = 4
)

// childListCache caches the child lists of large directories. All replies share a cached list, so repeatedly listing a
// million names does not rebuild it. Invariant: a list that has been returned never changes; new names are appended
// beyond its end, and removals make a copy.
type childListCache struct {
	cached    map[uint32]*cachedChildList // cached lists, by directory id
	minLength int                         // minimum length of a cached list: minCachedListLength, or less in tests
}

type cachedChildList struct {
	names   []string
	hashes  []uint32       // hashes of the names, to find removed ones quickly
	bytes   int            // length of all names that still exist
	removed []removedChild // names removed since the list was last returned to a caller
}

type removedChild struct {
	hash uint32
	name string
}

// ChildNames returns the names of a node's children, in no order, and their total length. Callers must not
// change the list.
func (s *Store) ChildNames(n NodeID) (names []string, bytes int) {
	dir := s.entry(n).dir
	if dir == 0 {
		return []string{}, 0
	}
	made := s.childLists.cached[dir]
	if made == nil {
		made = s.buildChildList(n)
		if len(made.names) >= s.childLists.minLength {
			s.childLists.cache(dir, made)
		}
	}
	if len(made.removed) > 0 {
		made.dropRemoved()
	}
	return made.names[:len(made.names):len(made.names)], made.bytes
}

// buildChildList builds the list of a node's child names, all backed by one exactly sized string. This minimizes memory use,
// because an operator has to list znodes in order to delete them even when the server's memory is full.
func (s *Store) buildChildList(n NodeID) *cachedChildList {
	count := s.NumChildren(n)
	made := &cachedChildList{names: make([]string, 0, count), hashes: make([]uint32, 0, count)}
	for c := range s.ChildNodes(n) {
		made.bytes += len(s.nameOf(c))
	}
	var all strings.Builder
	all.Grow(made.bytes)
	for c := range s.ChildNodes(n) {
		begin := all.Len()
		all.Write(s.nameOf(c))
		made.names, made.hashes = append(made.names, all.String()[begin:]), append(made.hashes, s.entry(c).hash)
	}
	return made
}

// dropRemoved replaces the list by a copy without the removed names. A name that was removed and added again occurs
// twice; the copy keeps the later one.
func (l *cachedChildList) dropRemoved() {
	var some [1 << 10]bool // a cheap filter, indexed by the low bits of the removed names' hashes
	left := make(map[removedChild]int, len(l.removed))
	for _, g := range l.removed {
		some[g.hash%uint32(len(some))] = true
		left[g]++
	}
	names, hashes, from := make([]string, 0, len(l.names)), make([]uint32, 0, len(l.names)), 0
	for i, hash := range l.hashes {
		if !some[hash%uint32(len(some))] {
			continue
		}
		if g := (removedChild{hash, l.names[i]}); left[g] > 0 {
			left[g]--
			names, hashes = append(names, l.names[from:i]...), append(hashes, l.hashes[from:i]...)
			from = i + 1
		}
	}
	l.names, l.hashes, l.removed = append(names, l.names[from:]...), append(hashes, l.hashes[from:]...), nil
}

// cache caches a directory's child list. If the cache is full, it evicts an arbitrary other list.
func (l *childListCache) cache(dir uint32, made *cachedChildList) {
	if l.cached == nil {
		l.cached = make(map[uint32]*cachedChildList, maxCachedLists)
	}
	for other := range l.cached {
		if len(l.cached) < maxCachedLists {
			break
		}
		delete(l.cached, other)
	}
	l.cached[dir] = made
}

// onChildAdded appends the name of a new child to the directory's cached list, if there is one.
func (l *childListCache) onChildAdded(dir, hash uint32, name string) {
	if kept := l.cached[dir]; kept != nil {
		kept.names, kept.hashes, kept.bytes = append(kept.names, name), append(kept.hashes, hash), kept.bytes+len(name)
	}
}

// onChildRemoved records the removal of a child in the directory's cached list. After too many removals it evicts the list.
func (l *childListCache) onChildRemoved(dir, hash uint32, name []byte) {
	kept := l.cached[dir]
	if kept == nil {
		return
	}
	kept.removed, kept.bytes = append(kept.removed, removedChild{hash, string(name)}), kept.bytes-len(name)
	if len(kept.removed) > len(kept.names)/maxRemovedFraction {
		delete(l.cached, dir)
	}
}
