package slab

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func plain() *schema.Znode { return &schema.Znode{ACL: &wire.OpenACL} }

// TestChildNames_LongListsAreCachedAndImmutable: a long list of children is made only once. A list that was returned
// never changes, and the next one contains all changes.
func TestChildNames_LongListsAreCachedAndImmutable(t *testing.T) {
	s := New(plain(), 0)
	many := s.Insert(Root, "many", plain(), 0)
	var names []string
	add := func(n int) {
		for range n {
			name := fmt.Sprint("n", len(names))
			names = append(names, name)
			s.Insert(many, name, plain(), 0)
		}
	}
	list := func() []string {
		got, bytes := s.ChildNames(many)
		if !slices.Equal(got, names) || bytes != len(strings.Join(names, "")) {
			t.Fatalf("got %d names, want %d in order of creation (reported size: %d bytes)", len(got), len(names), bytes)
		}
		return got
	}
	for _, n := range []int{0, 1, minCachedListLength, 1, 500} {
		add(n)
		first := list()
		was := slices.Clone(first)
		if second := list(); len(names) >= minCachedListLength && &first[0] != &second[0] {
			t.Error("the same list was built twice instead of being cached")
		}
		add(3)
		list()
		if !slices.Equal(first, was) {
			t.Error("a returned list has changed")
		}
	}
	for range 3 {
		s.Remove(s.Child(many, names[0]))
		names = names[1:]
		list()
	}
	for i := range 2 * maxCachedLists {
		parent := s.Insert(Root, fmt.Sprint("p", i), plain(), 0)
		for k := range minCachedListLength {
			s.Insert(parent, fmt.Sprint(k), plain(), 0)
		}
		if got, _ := s.ChildNames(parent); len(got) != minCachedListLength || len(s.childLists.cached) > maxCachedLists {
			t.Fatalf("got %d names and %d cached lists, want %d names and at most %d lists",
				len(got), len(s.childLists.cached), minCachedListLength, maxCachedLists)
		}
	}
}

// TestInternedACLs_AreBounded: the number and size of shared ACLs is limited, however many different ones the nodes
// have.
func TestInternedACLs_AreBounded(t *testing.T) {
	for _, id := range []string{"%d", strings.Repeat("b", 900<<10) + "%d"} {
		s, last := New(plain(), 0), 0
		if len(id) == 2 {
			last = maxInternedACLs + 100
		} else {
			last = 20
		}
		acl := func(i int) *[]wire.ACL {
			return &[]wire.ACL{{Perms: wire.PermRead, ID: wire.ID{Scheme: "digest", ID: fmt.Sprintf(id, i)}}}
		}
		for i := range last {
			s.Insert(Root, fmt.Sprint(i), &schema.Znode{ACL: acl(i)}, 0)
		}
		for i := range last {
			if got := s.ACL(s.Child(Root, fmt.Sprint(i))); !slices.Equal(*got, *acl(i)) {
				t.Fatalf("got %d has %.99v; want the ACL that was stored", i, *got)
			}
		}
		if len(s.acls.lists) > maxInternedACLs || s.acls.bytes > maxListBytes {
			t.Errorf("%d ACLs with %d bytes are interned, want at most %d with %d bytes", len(s.acls.lists), s.acls.bytes, maxInternedACLs, maxListBytes)
		}
		check(t, s)
	}
}

// TestStore_FreesMemory: pages are freed when most nodes are deleted, and large nodes leave no gaps.
func TestStore_FreesMemory(t *testing.T) {
	const nodes = 50_000
	s := New(plain(), 0)
	for i := range nodes {
		z := plain()
		z.Data = make([]byte, 100)
		if i%10_000 == 0 {
			z.Data = make([]byte, 1<<20)
		}
		s.Insert(Root, fmt.Sprint(i), z, 0)
	}
	if waste := s.pages.size - s.pages.liveBytes; waste > 2*pageSize {
		t.Errorf("%d bytes are wasted, although no node was deleted", waste)
	}
	for i := range nodes {
		if i%10 > 0 || i%10_000 == 0 {
			s.Remove(s.Child(Root, fmt.Sprint(i)))
		}
	}
	if most := s.pages.liveBytes*2 + minGarbage; s.pages.size > most {
		t.Errorf("the pages have %d bytes for %d bytes of live records, want at most %d", s.pages.size, s.pages.liveBytes, most)
	}
	for _, pages := range []int{len(s.nodes.pages), len(s.index.buckets.pages)} {
		if pages > s.Len()/listPageLength+3 {
			t.Errorf("%d pages remain for %d nodes, want at most %d", pages, s.Len(), s.Len()/listPageLength+3)
		}
	}
}

// TestStore_FindsBulkLoadedNodesAfterRebuildIndex: after RebuildIndex, loaded nodes are found, and may be changed and
// deleted.
func TestStore_FindsBulkLoadedNodesAfterRebuildIndex(t *testing.T) {
	s := New(plain(), 0)
	first := s.Insert(Root, "first", plain(), 0)
	for i := range 3000 {
		s.InsertUnindexed(first, fmt.Sprint(i), plain(), uint64(i))
	}
	s.RebuildIndex()
	check(t, s)
	for i := range 3000 {
		n := s.Child(first, fmt.Sprint(i))
		if n == 0 || s.Digest(n) != uint64(i) {
			t.Fatalf("node %d is missing or has the wrong digest after RebuildIndex", i)
		}
		if i%3 > 0 {
			s.Remove(n)
		} else {
			s.Insert(Root, fmt.Sprint(i), plain(), 0)
		}
	}
	check(t, s)
}
