package watch

import "troupe/actors/internal/data/tree/slab"

// pathIndex holds the watches of one kind, in a doubly linked list for each path. The zero value is empty.
type pathIndex struct {
	paths     slab.StringTable      // interned paths; the value of each is the id of its first watch
	watches   slab.PagedList[watch] // indexed by watch id, starting at 1
	highestID uint32                // the highest watch id allocated so far
	freeHead  uint32                // head of the free list, which is linked through next
	count     int
}

// watch is one connection's watch on one path, and an element of that path's linked list. In a free slot, path is 0.
type watch struct {
	watcher, path uint32
	prev, next    uint32
}

// firstWatch returns the id of the first watch on a path, or 0 if there is none.
func (x *pathIndex) firstWatch(path string) uint32 {
	if p := x.paths.Find(path); p != 0 {
		return *x.paths.UserValue(p)
	}
	return 0
}

// link adds a watch on the path with id p, and returns the id of the watch.
func (x *pathIndex) link(watcher, p uint32) (n uint32) {
	if x.highestID == 0 {
		x.watches.Add(watch{})
	}
	n = x.freeHead
	if n != 0 {
		x.freeHead = x.watches.At(n).next
	} else {
		n = x.watches.Add(watch{})
		x.highestID = n
	}
	first := x.paths.UserValue(p)
	*x.watches.At(n) = watch{watcher: watcher, path: p, next: *first}
	if *first != 0 {
		x.watches.At(*first).prev = n
	}
	*first = n
	x.count++
	return n
}

// unlink removes a watch, and also its path if no other watch is on that path. Removing the last watch frees all memory
// of the index.
func (x *pathIndex) unlink(n uint32) {
	x.count--
	if x.count == 0 {
		*x = pathIndex{}
		return
	}
	at := x.watches.At(n)
	if at.next != 0 {
		x.watches.At(at.next).prev = at.prev
	}
	switch {
	case at.prev != 0:
		x.watches.At(at.prev).next = at.next
	case at.next != 0:
		*x.paths.UserValue(at.path) = at.next
	default:
		x.paths.Remove(at.path)
	}
	*at = watch{next: x.freeHead}
	x.freeHead = n
}
