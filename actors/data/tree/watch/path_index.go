package watch

import "troupe/actors/data/tree/slab"

// index holds the watches of one kind, in a doubly linked list for each path. The zero value is empty.
type index struct {
	paths   slab.StringTable      // interned paths; the value of each is the id of its first watch
	watches slab.PagedList[watch] // indexed by watch id, starting at 1
	slots   uint32                // the highest watch id allocated so far
	free    uint32                // head of the free list, which is linked through next
	count   int
}

// watch is one connection's watch on one path, and an element of that path's linked list. In a free slot, path is 0.
type watch struct {
	watcher, path uint32
	prev, next    uint32
}

// first returns the id of the first watch on a path, or 0 if there is none.
func (x *index) first(path string) uint32 {
	if p := x.paths.Find(path); p != 0 {
		return *x.paths.UserValue(p)
	}
	return 0
}

// link adds a watch on the path with id p, and returns the id of the watch.
func (x *index) link(watcher, p uint32) (n uint32) {
	if x.slots == 0 {
		x.watches.Add(watch{})
	}
	if n = x.free; n != 0 {
		x.free = x.watches.At(n).next
	} else {
		n = x.watches.Add(watch{})
		x.slots = n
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
func (x *index) unlink(n uint32) {
	if x.count--; x.count == 0 {
		*x = index{}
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
	*at = watch{next: x.free}
	x.free = n
}
