package slab

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

var seeds = flag.Int("seeds", 3, "seeds of the random test")

// model holds a Store under test, a map-based reference model of the same tree, and copies of the data and child lists
// that the Store has returned.
type model struct {
	*Store
	rnd   *rand.Rand
	nodes map[string]*schema.Znode // the expected znodes, by path
	marks map[string]uint8
	kids  map[string]int
	held  [][2][]byte   // data slices that Value has returned, each with a copy to detect changes
	lists [][2][]string // lists that ChildNames has returned, each with a copy to detect changes
}

func newModel(rnd *rand.Rand) *model {
	root := schema.Znode{ACL: &wire.OpenACL}
	m := &model{Store: New(&root, 7), rnd: rnd, nodes: map[string]*schema.Znode{"/": &root}, marks: map[string]uint8{}, kids: map[string]int{}}
	m.acls.maxACLs, m.pages.toleratedGarbage, m.childLists.minLength = 3, 10<<10, 5
	return m
}

func (m *model) data() []byte {
	switch m.rnd.IntN(12) {
	case 0:
		return nil
	case 1:
		return []byte{}
	case 2:
		if m.rnd.IntN(10) == 0 {
			return bytes.Repeat([]byte{byte(m.rnd.Uint32())}, pageSize-1+m.rnd.IntN(3))
		}
		return bytes.Repeat([]byte{byte(m.rnd.Uint32())}, m.rnd.IntN(3*dedicatedPageBytes))
	}
	return bytes.Repeat([]byte{byte(m.rnd.Uint32())}, m.rnd.IntN(300))
}

func (m *model) acl() *[]wire.ACL {
	list := []wire.ACL{{Perms: wire.Perm(m.rnd.IntN(32)), ID: wire.ID{Scheme: "digest", ID: fmt.Sprint("u", m.rnd.IntN(2))}}}
	if m.rnd.IntN(2) == 0 {
		list = wire.OpenACL
	}
	return &list
}

// randomizeStat randomizes the zxids, times and versions of z. It often leaves them as in a newly created znode, which is
// stored in a shorter layout, so that both layouts are tested.
func (m *model) randomizeStat(z *schema.Znode) {
	zxid := wire.Zxid(m.rnd.Uint64())
	if z.Czxid == 0 {
		z.Czxid, z.Mzxid, z.Pzxid, z.Ctime, z.Mtime = zxid, zxid, zxid, int64(zxid)-5, int64(zxid)-5
	}
	if m.rnd.IntN(3) > 0 {
		return
	}
	for _, change := range []func(){func() { z.Mzxid++ }, func() { z.Mtime-- }, func() { z.Version-- }, func() { z.Aversion++ },
		func() { z.Pzxid += 3 }, func() { z.ChildrenCreated++ }} {
		if m.rnd.IntN(2) == 0 {
			change()
		}
	}
}

// randomPath returns the path of a random node.
func (m *model) randomPath() string { return m.Path(NodeID(1 + m.rnd.IntN(m.Len()))) }

func join(parent, name string) string { return strings.TrimSuffix(parent, "/") + "/" + name }

func (m *model) create() {
	parent, name := m.randomPath(), fmt.Sprint(m.rnd.IntN(60))
	if m.rnd.IntN(20) == 0 {
		name = strings.Repeat("long", 40) + name
	}
	path := join(parent, name)
	if m.nodes[path] != nil {
		return
	}
	z := &schema.Znode{Data: m.data(), ACL: m.acl(), Kind: wire.NodeKind(max(0, m.rnd.IntN(9)-5))}
	if z.Kind != wire.Persistent {
		z.OwnerOrTTL = int64(m.rnd.IntN(3))
	}
	m.randomizeStat(z)
	n := m.Insert(m.find(parent), name, z, uint64(z.Czxid))
	m.SetDirtyMark(n, uint8(z.Ctime))
	m.nodes[path], m.marks[path] = z, uint8(z.Ctime)
	m.kids[parent]++
}

func (m *model) find(path string) NodeID {
	n := Root
	for name := range strings.SplitSeq(path[1:], "/") {
		if name != "" {
			n = m.Child(n, name)
		}
	}
	return n
}

func (m *model) replace() {
	path := m.randomPath()
	n := m.find(path)
	next := m.Value(n)
	m.held = append(m.held, [2][]byte{next.Data, bytes.Clone(next.Data)})
	if m.rnd.IntN(3) > 0 {
		next.Data = m.data()
	}
	if m.rnd.IntN(5) == 0 {
		next.ACL = m.acl()
	}
	m.randomizeStat(&next)
	m.Replace(n, &next, uint64(next.Czxid))
	own := next
	own.Data = bytes.Clone(next.Data)
	m.nodes[path] = &own
}

func (m *model) remove() {
	path := m.randomPath()
	if path == "/" || m.kids[path] > 0 {
		return
	}
	m.Remove(m.find(path))
	parent := path[:strings.LastIndexByte(path, '/')]
	m.kids[join(parent, "")[:max(1, len(parent))]]--
	delete(m.nodes, path)
	delete(m.marks, path)
	delete(m.kids, path)
}

func (m *model) step() {
	switch m.rnd.IntN(8) {
	case 0, 1, 2:
		m.create()
	case 3, 4, 5:
		m.replace()
	case 6:
		m.remove()
	case 7:
		names, _ := m.ChildNames(m.find(m.randomPath()))
		m.lists = append(m.lists, [2][]string{names, slices.Clone(names)})
	}
}

// compare compares the Store with the model, and all returned data and lists with their copies.
func (m *model) compare(t testing.TB) {
	t.Helper()
	check(t, m.Store)
	if m.Len() != len(m.nodes) {
		t.Fatalf("%d nodes, want %d", m.Len(), len(m.nodes))
	}
	below := make(map[string][]string)
	for path, want := range m.nodes {
		n := m.find(path)
		if got := m.Value(n); !reflect.DeepEqual(&got, want) || m.Digest(n) != uint64(want.Czxid) && path != "/" {
			t.Fatalf("%s is %+v, not %+v", path, got, want)
		}
		if !m.HasPath(n, path) || m.HasPath(n+1, path) || m.HasPath(n, path+"/x") || m.HasPath(n, "x"+path) {
			t.Fatalf("HasPath confuses %s with another path or node", path)
		}
		if m.Path(n) != path || m.DirtyMark(n) != m.marks[path] || m.NumChildren(n) != m.kids[path] {
			t.Fatalf("%s: got path %s, mark %d and %d children, want mark %d and %d children",
				path, m.Path(n), m.DirtyMark(n), m.NumChildren(n), m.marks[path], m.kids[path])
		}
		if slash := strings.LastIndexByte(path, '/'); path != "/" {
			parent := path[:max(1, slash)]
			below[parent] = append(below[parent], path[slash+1:])
		}
	}
	for path := range m.nodes {
		names, size := m.ChildNames(m.find(path))
		got, want := slices.Sorted(slices.Values(names)), slices.Sorted(slices.Values(below[path]))
		if !slices.Equal(got, want) || size != len(strings.Join(want, "")) {
			t.Fatalf("the children of %s are %q with %d bytes, not %q", path, got, size, want)
		}
	}
	for _, h := range m.held {
		if !bytes.Equal(h[0], h[1]) || (h[0] == nil) != (h[1] == nil) {
			t.Fatal("returned data has changed")
		}
	}
	for _, l := range m.lists {
		if !slices.Equal(l[0], l[1]) {
			t.Fatal("a returned list has changed")
		}
	}
}

// TestStore_MatchesAMapModel: after any changes, the tree contains the same as a model in maps, and data and lists
// that it has returned stay the same.
func TestStore_MatchesAMapModel(t *testing.T) {
	for seed := range uint64(*seeds) {
		m := newModel(rand.New(rand.NewPCG(1, seed)))
		for step := range 3000 {
			m.step()
			if step%(300+int(seed%7)*50) == 0 {
				m.compare(t)
			}
		}
		for m.Len() > 1 {
			m.remove()
			if m.Len()%300 == 0 {
				m.compare(t)
			}
		}
		m.compare(t)
		if m.pages.size > pageSize+dedicatedPageBytes+2*m.pages.toleratedGarbage || len(m.nodes) != 1 {
			t.Errorf("seed %d: the pages have %d bytes after deleting all nodes, want about one page for the root", seed, m.pages.size)
		}
	}
}

// byteSource is a random source that returns the fuzzer's input bytes until they run out.
type byteSource struct {
	bytes []byte
	n     uint64
}

func (t *byteSource) Uint64() uint64 {
	t.n++
	x := t.n
	if len(t.bytes) > 0 {
		x, t.bytes = uint64(t.bytes[0])+1, t.bytes[1:]
	}
	x *= 0x9e3779b97f4a7c15
	return x ^ x>>29
}

// FuzzStore is like TestStore_MatchesAMapModel, with changes that the fuzzer chooses.
func FuzzStore(f *testing.F) {
	f.Add([]byte("create, replace, remove"))
	f.Add(bytes.Repeat([]byte{1, 200, 30, 4}, 100))
	f.Fuzz(func(t *testing.T, b []byte) {
		source := &byteSource{bytes: b}
		m := newModel(rand.New(source))
		for len(source.bytes) > 0 {
			m.step()
		}
		m.compare(t)
	})
}
