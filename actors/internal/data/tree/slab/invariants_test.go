package slab

import (
	"testing"
)

// check verifies that all redundant indexes and counters agree.
func check(t testing.TB, s *Store) {
	t.Helper()
	if s.index.buckets.length != s.nodes.length-1 {
		t.Fatalf("the index has %d hash chains, want one for each of the %d nodes", s.index.buckets.length, s.Len())
	}
	chained := make(map[NodeID]bool)
	for i := range s.index.buckets.length {
		for n := *s.index.buckets.At(i); n != 0; n = s.entry(n).nextInBucket {
			if e := s.entry(n); chained[n] || bucketOf(e.hash, s.index.buckets.length) != i || e.hash != s.hash(e.parent, s.Name(n)) {
				t.Fatalf("node %d (%q) is in hash chain %d, want it only in the chain of its hash", n, s.Name(n), i)
			}
			chained[n] = true
		}
	}
	if len(chained) != s.Len()-1 {
		t.Fatalf("the index has %d nodes, want %d", len(chained), s.Len()-1)
	}
	checkDirectories(t, s)
	checkPages(t, s)
	checkOwned(t, s)
	checkLargeNodes(t, s)
}

// checkLargeNodes turns the tracking on, so that later checks see whether it has followed the changes.
func checkLargeNodes(t testing.TB, s *Store) {
	t.Helper()
	const threshold = replyOverhead + 30
	if len(s.large.thresholds) == 0 {
		s.TrackLargeNodes(threshold, 2*threshold)
	}
	large := 0
	for n := Root; uint32(n) < s.nodes.length; n++ {
		names, bytes := s.ChildNames(n)
		want := min((replyOverhead+max(len(s.Data(n)), 4*len(names)+bytes))/threshold, 2)
		if got := s.large.thresholdsReached[n]; got != want {
			t.Fatalf("%s has reached %d thresholds, want %d", s.Path(n), got, want)
		}
		large += min(want, 1)
	}
	if len(s.large.thresholdsReached) != large {
		t.Fatalf("%d large nodes are tracked, want %d", len(s.large.thresholdsReached), large)
	}
}

func checkDirectories(t testing.TB, s *Store) {
	t.Helper()
	unused := make(map[uint32]bool)
	for d := s.freeDirHead; d != 0; d = uint32(s.dirs.At(d).firstChild) {
		unused[d] = true
	}
	seen := 0
	for i := uint32(1); i < s.dirs.length; i++ {
		d := s.dirs.At(i)
		if unused[i] != (d.node == 0) || d.node != 0 && s.entry(d.node).dir != i {
			t.Fatalf("directory %d has an inconsistent link to node %d", i, d.node)
		}
		if d.node == 0 {
			continue
		}
		last, count := NodeID(0), uint32(0)
		for n := d.firstChild; n != 0; n = s.entry(n).next {
			if e := s.entry(n); e.parent != i || last != 0 && e.prevSibling != last {
				t.Fatalf("node %d is in directory %d, want %d, or not behind %d", n, e.parent, i, last)
			}
			last = n
			count++
		}
		if count != d.count || last != 0 && s.entry(d.firstChild).prevSibling != last {
			t.Fatalf("directory %d has %d nodes, want %d, and %d is the last", i, count, d.count, last)
		}
		seen += int(count)
	}
	if seen != s.Len()-1 {
		t.Fatalf("the directories have %d nodes, want %d", seen, s.Len()-1)
	}
}

func checkPages(t testing.TB, s *Store) {
	t.Helper()
	lists, live := make([]int, len(s.acls.lists)), make([]uint32, len(s.pages.all))
	for n := Root; uint32(n) < s.nodes.length; n++ {
		r := s.record(s.entry(n))
		if r.node() != n {
			t.Fatalf("the record of node %d has id %d, want the node's own", n, r.node())
		}
		if r.flags()&ownACL == 0 {
			lists[r.acl()]++
		}
		live[s.entry(n).page] += uint32(len(r))
	}
	for i, uses := range lists {
		if l := s.acls.lists[i]; l.refCount != uses || (uses > 0) != (l.list != nil) || uses > 0 && int(s.acls.byKey[l.key]) != i {
			t.Fatalf("the ACL %d is used by %d nodes, want %d", i, uses, l.refCount)
		}
	}
	size, all := int64(0), int64(0)
	for i, p := range s.pages.all {
		if p.liveBytes != live[i] {
			t.Fatalf("page %d has %d live bytes but a counter of %d, want them equal", i, live[i], p.liveBytes)
		}
		size, all = size+int64(cap(p.data)), all+int64(p.liveBytes)
	}
	if size != s.pages.size || all != s.pages.liveBytes {
		t.Fatalf("the pages have %d bytes, %d of them live; want the counters' %d and %d", size, all, s.pages.size, s.pages.liveBytes)
	}
}

func checkOwned(t testing.TB, s *Store) {
	t.Helper()
	count, owners := 0, 0
	for by, list := range s.owners {
		owners++
		before, n := NodeID(0), 0
		for node := range s.OwnedNodes(by) {
			r := s.record(s.entry(node))
			if b, _ := r.ownerLinks(); r.owner() != by || b != before {
				t.Fatalf("node %d of %v is in the list of %v, or does not follow node %d", node, r.owner(), by, before)
			}
			before = node
			n++
		}
		if n == 0 || n != int(list.count) {
			t.Fatalf("%v has %d nodes, want %d", by, n, list.count)
		}
		count += n
	}
	for n := Root; uint32(n) < s.nodes.length; n++ {
		if s.record(s.entry(n)).flags()&kindMask != 0 {
			count--
		}
	}
	if count != 0 {
		t.Fatalf("the owners' lists and the owned nodes differ by %d nodes, want 0", count)
	}
}

func (r record) node() NodeID { return NodeID(byteOrder.Uint32(r[offsetID:])) }
