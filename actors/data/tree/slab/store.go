package slab

import (
	"cmp"
	"hash/maphash"
	"iter"

	"troupe/wire"
	"troupe/wire/schema"
)

// NodeID identifies a znode in a Store. It is valid only until the next Remove, which may renumber nodes.
type NodeID uint32

// Root is the NodeID of the root znode, which every Store contains.
const Root NodeID = 1

// entry is a znode's slot in the node table. It links the znode into the tree and the hash index, and locates its
// encoded value.
type entry struct {
	parent       uint32 // id of the directory that contains this node
	hash         uint32 // hash of the parent directory's id and the node's name
	chain        NodeID // the next node in the same hash bucket
	before, next NodeID // siblings; the first child points back to the last, whose next is 0
	dir          uint32 // id of the directory of this node's children; 0 if it never had a child
	place
}

// directory holds a node's child list and child-related Stat fields. Its id is stable as long as the node exists.
type directory struct {
	node      NodeID // the parent of these children; 0 if unused, and then first links the free list
	first     NodeID
	count     uint32
	creates   int32
	pzxid     wire.Zxid
	nameBytes int64 // total length of the children's names
}

// Store is a tree of znodes. Only one goroutine may use it, but others may read the data that it
// returns.
type Store struct {
	nodes  PagedList[entry] // by NodeID
	dirs   PagedList[directory]
	unused uint32 // head of the free list of directory ids
	index  index
	pages  pages
	acls   acls
	owners map[Owner]owned
	names  listings
	large  largeNodes
	seed   maphash.Seed
}

// New returns a tree that contains only a root.
func New(root *schema.Znode, digest uint64) *Store {
	s := &Store{owners: make(map[Owner]owned), seed: maphash.MakeSeed()}
	s.acls.byKey, s.acls.maxACLs, s.pages.idle, s.names.long = make(map[string]uint16), maxLists, minGarbage, longList
	s.nodes.Add(entry{})
	s.dirs.Add(directory{})
	s.index.heads.Add(0)
	s.pages.all = append(s.pages.all, page{})
	s.nodes.Add(entry{})
	s.write(Root, nil, root, digest)
	return s
}

func (s *Store) entry(n NodeID) *entry { return s.nodes.At(uint32(n)) }

func (s *Store) record(e *entry) record {
	r := record(s.pages.all[e.page].b[e.offset:])
	return r[:r.size()]
}

// Len returns the number of nodes.
func (s *Store) Len() int { return int(s.nodes.n) - 1 }

// Child returns the child with the given name, or 0 if there is none.
func (s *Store) Child(parent NodeID, name string) NodeID {
	dir := s.entry(parent).dir
	if dir == 0 {
		return 0
	}
	hash := s.hash(dir, name)
	for n := *s.head(hash); n != 0; {
		e := s.entry(n)
		if e.hash == hash && e.parent == dir {
			if string(s.nameOf(n)) == name {
				return n
			}
		}
		n = e.chain
	}
	return 0
}

func (s *Store) hash(dir uint32, name string) uint32 {
	h := (maphash.String(s.seed, name) + uint64(dir)) * 0x9e3779b97f4a7c15
	return uint32(h >> 32)
}

// Value returns the value of a node. The caller must not modify its data or ACL. Both remain valid and unchanged after
// later changes to the node.
func (s *Store) Value(n NodeID) (z schema.Znode) {
	e := s.entry(n)
	r := s.record(e)
	r.value(&z)
	z.ACL = s.acls.of(r)
	if z.Pzxid = z.Czxid; e.dir != 0 {
		d := s.dirs.At(e.dir)
		z.Pzxid, z.ChildrenCreated = d.pzxid, d.creates
	}
	return z
}

// Data returns a znode's data without copying it. The caller must not modify it.
func (s *Store) Data(n NodeID) []byte { return s.record(s.entry(n)).data() }

// ACL returns a znode's ACL without copying it. The caller must not modify it.
func (s *Store) ACL(n NodeID) *[]wire.ACL { return s.acls.of(s.record(s.entry(n))) }

// Digest returns the hash of a znode that was passed to Insert or Replace.
func (s *Store) Digest(n NodeID) uint64 { return s.record(s.entry(n)).digest() }

// DirtyMark returns the tag that SetDirtyMark has stored for the node, or 0 for a new node. Package znode uses it as a dirty flag
// for checkpoints.
func (s *Store) DirtyMark(n NodeID) uint8       { return s.entry(n).mark }
func (s *Store) SetDirtyMark(n NodeID, m uint8) { s.entry(n).mark = m }

// NumChildren returns the number of a node's children.
func (s *Store) NumChildren(n NodeID) int {
	if dir := s.entry(n).dir; dir != 0 {
		return int(s.dirs.At(dir).count)
	}
	return 0
}

// ChildNodes iterates over a node's children, in no order. The store must not change meanwhile.
func (s *Store) ChildNodes(n NodeID) iter.Seq[NodeID] {
	return func(yield func(NodeID) bool) {
		if dir := s.entry(n).dir; dir != 0 {
			for c := s.dirs.At(dir).first; c != 0 && yield(c); {
				c = s.entry(c).next
			}
		}
	}
}

// Name returns the name of a node. The root's is empty.
func (s *Store) Name(n NodeID) string {
	return string(s.nameOf(n))
}

func (s *Store) nameOf(n NodeID) []byte {
	e := s.entry(n)
	name, _ := record(s.pages.all[e.page].b[e.offset:]).name()
	return name
}

// Path returns the path of a node.
func (s *Store) Path(n NodeID) string {
	if n == Root {
		return "/"
	}
	size := 0
	for at := n; at != Root; at = s.parent(at) {
		size += 1 + len(s.nameOf(at))
	}
	path := make([]byte, size)
	for ; n != Root; n = s.parent(n) {
		size -= copy(path[size-len(s.nameOf(n)):], s.nameOf(n)) + 1
		path[size] = '/'
	}
	return string(path)
}

// HasPath reports whether node n exists and has the given path.
func (s *Store) HasPath(n NodeID, path string) bool {
	if n == 0 || uint32(n) >= s.nodes.n {
		return false
	}
	for ; n != Root; n = s.parent(n) {
		name := s.nameOf(n)
		slash := len(path) - len(name) - 1
		if slash < 0 || path[slash] != '/' || path[slash+1:] != string(name) {
			return false
		}
		path = path[:slash]
	}
	return path == "" || path == "/"
}

func (s *Store) parent(n NodeID) NodeID { return s.dirs.At(s.entry(n).parent).node }

// Insert adds a child to a parent node, which must not have a child of that name yet.
func (s *Store) Insert(parent NodeID, name string, z *schema.Znode, digest uint64) NodeID {
	n := s.InsertUnindexed(parent, name, z, digest)
	s.indexAdd(n)
	return n
}

// InsertUnindexed is like Insert, but skips the hash index, which is much faster for bulk loading. Call RebuildIndex
// afterwards; until then Child does not find the nodes, and none may be removed.
func (s *Store) InsertUnindexed(parent NodeID, name string, z *schema.Znode, digest uint64) NodeID {
	dir := s.directoryOf(parent)
	n := NodeID(s.nodes.Add(entry{parent: dir, hash: s.hash(dir, name)}))
	s.write(n, []byte(name), z, digest)
	s.attach(n, s.dirs.At(dir))
	s.dirs.At(dir).nameBytes += int64(len(name))
	s.names.added(dir, s.entry(n).hash, name)
	s.classify(n)
	s.classify(parent)
	if z.Kind != wire.Persistent {
		s.own(n, z)
	}
	return n
}

// attach appends a node to a directory's child list.
func (s *Store) attach(n NodeID, d *directory) {
	e := s.entry(n)
	if d.count++; d.first == 0 {
		d.first, e.before = n, n
		return
	}
	first := s.entry(d.first)
	e.before, first.before = first.before, n
	s.entry(e.before).next = n
}

// detach removes a node from its directory.
func (s *Store) detach(n NodeID, d *directory) {
	e := s.entry(n)
	if d.count--; d.first == n {
		d.first = e.next
	} else {
		s.entry(e.before).next = e.next
	}
	if behind := cmp.Or(e.next, d.first); behind != 0 {
		s.entry(behind).before = e.before
	}
}

// directoryOf returns the directory of a node's children, and creates it if there is none.
func (s *Store) directoryOf(n NodeID) (dir uint32) {
	e := s.entry(n)
	if e.dir != 0 {
		return e.dir
	}
	d := directory{node: n, pzxid: wire.Zxid(order.Uint64(s.record(e)[atCzxid:]))}
	if dir = s.unused; dir != 0 {
		s.unused = uint32(s.dirs.At(dir).first)
		*s.dirs.At(dir) = d
	} else {
		dir = s.dirs.Add(d)
	}
	e.dir = dir
	return dir
}

// Replace changes a node's value, except for its kind and owner. Unchanged data that came from Value is not copied.
func (s *Store) Replace(n NodeID, z *schema.Znode, digest uint64) {
	e := s.entry(n)
	r := s.record(e)
	place, packed := s.acls.intern(z.ACL, r.acl())
	layout := shapeOf(z, packed)
	if r.flags()&ownACL == 0 {
		s.acls.drop(r.acl())
	}
	if packed == nil && layout.flags == r.flags() && same(z.Data, r.data()) {
		order.PutUint16(r[atACL:], place)
		r.setValue(z)
		r.setDigest(digest)
		s.storeChildStat(n, z)
		return
	}
	name, _ := r.name()
	page, links := e.page, [2]NodeID{}
	if r.flags()&hasRareFields != 0 {
		links[0], links[1] = r.links()
	}
	s.store(n, name, z, digest, place, layout)
	if layout.flags&hasRareFields != 0 {
		r := s.record(e)
		r.setBefore(links[0])
		r.setBehind(links[1])
	}
	s.classify(n)
	s.pages.release(page, len(r))
	s.pages.compact(s.placeOf)
}

// same reports whether two slices refer to the same memory.
func same(a, b []byte) bool {
	return len(a) == len(b) && (a == nil) == (b == nil) && (len(a) == 0 || &a[0] == &b[0])
}

// write stores the value of a new node.
func (s *Store) write(n NodeID, name []byte, z *schema.Znode, digest uint64) {
	place, packed := s.acls.intern(z.ACL, 0)
	s.store(n, name, z, digest, place, shapeOf(z, packed))
}

func (s *Store) store(n NodeID, name []byte, z *schema.Znode, digest uint64, acl uint16, of layout) {
	page, offset, b := s.pages.reserve(of.size(len(name), len(z.Data)))
	r := record(b)
	r.fill(of, acl, name, z)
	r.setNode(n)
	r.setDigest(digest)
	e := s.entry(n)
	e.page, e.offset = page, offset
	s.storeChildStat(n, z)
}

// storeChildStat stores z.ChildrenCreated and z.Pzxid, which are kept in the node's directory rather than in its record.
func (s *Store) storeChildStat(n NodeID, z *schema.Znode) {
	if dir := s.entry(n).dir; dir != 0 || z.ChildrenCreated != 0 || z.Pzxid != z.Czxid {
		d := s.dirs.At(s.directoryOf(n))
		d.creates, d.pzxid = z.ChildrenCreated, z.Pzxid
	}
}

// Remove deletes a node, which must not have children.
func (s *Store) Remove(n NodeID) {
	e := s.entry(n)
	s.detach(n, s.dirs.At(e.parent))
	s.dirs.At(e.parent).nameBytes -= int64(len(s.nameOf(n)))
	s.names.removed(e.parent, e.hash, s.nameOf(n))
	s.classify(s.parent(n))
	delete(s.large.classes, n)
	r := s.record(e)
	if r.flags()&kindMask != 0 {
		s.unlinkOwner(r)
	}
	if r.flags()&ownACL == 0 {
		s.acls.drop(r.acl())
	}
	if e.dir != 0 {
		*s.dirs.At(e.dir) = directory{first: NodeID(s.unused)}
		s.unused = e.dir
	}
	s.indexRemove(n)
	s.pages.release(e.page, len(r))
	if last := NodeID(s.nodes.n - 1); last != n {
		s.move(last, n)
	}
	s.nodes.Pop()
	s.pages.compact(s.placeOf)
}

// move changes a node's NodeID, and updates all references to the node.
func (s *Store) move(from, to NodeID) {
	e := s.entry(to)
	*e = *s.entry(from)
	*s.linkTo(from, e.hash) = to
	s.large.renumber(from, to)
	d := s.dirs.At(e.parent)
	if d.first == from {
		d.first = to
	} else {
		s.entry(e.before).next = to
	}
	s.entry(cmp.Or(e.next, d.first)).before = to
	if e.dir != 0 {
		s.dirs.At(e.dir).node = to
	}
	r := s.record(e)
	r.setNode(to)
	if r.flags()&kindMask != 0 {
		s.renumber(r, to)
	}
}

// placeOf returns the location of node n's record, or nil if there is no such node.
func (s *Store) placeOf(n uint32) *place {
	if n >= s.nodes.n {
		return nil
	}
	return &s.nodes.At(n).place
}
