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

// nodeSlot is a znode's slot in the node table. It links the znode into the tree and the hash index, and locates its
// encoded value.
type nodeSlot struct {
	parent            uint32 // id of the directory that contains this node
	hash              uint32 // hash of the parent directory's id and the node's name
	nextInBucket      NodeID // the next node in the same hash bucket
	prevSibling, next NodeID // siblings; the first child points back to the last, whose next is 0
	dir               uint32 // id of the directory of this node's children; 0 if it never had a child
	recordLocation
}

// directory holds a node's child list and child-related Stat fields. Its id is stable as long as the node exists.
type directory struct {
	node            NodeID // the parent of these children; 0 if unused, and then first links the free list
	firstChild      NodeID
	count           uint32
	childrenCreated int32
	pzxid           wire.Zxid
	nameBytes       int64 // total length of the children's names
}

// Store is a tree of znodes. Only one goroutine may use it, but others may read the data that it
// returns.
type Store struct {
	nodes        PagedList[nodeSlot] // by NodeID
	dirs         PagedList[directory]
	freeDirHead  uint32 // head of the free list of directory ids
	index        hashIndex
	pages        pageAllocator
	acls         aclTable
	owners       map[Owner]ownerList
	childLists   childListCache
	large        largeNodes
	highCounters highCounters
	seed         maphash.Seed
}

// New returns a tree that contains only a root.
func New(root *schema.Znode, digest uint64) *Store {
	s := &Store{owners: make(map[Owner]ownerList), seed: maphash.MakeSeed()}
	s.acls.byKey, s.acls.maxACLs, s.pages.toleratedGarbage, s.childLists.minLength = make(map[string]uint16), maxInternedACLs, minGarbage, minCachedListLength
	s.nodes.Add(nodeSlot{})
	s.dirs.Add(directory{})
	s.index.buckets.Add(0)
	s.pages.all = append(s.pages.all, page{})
	s.nodes.Add(nodeSlot{})
	s.write(Root, nil, root, digest)
	return s
}

func (s *Store) entry(n NodeID) *nodeSlot { return s.nodes.At(uint32(n)) }

func (s *Store) record(e *nodeSlot) record {
	r := record(s.pages.all[e.page].data[e.offset:])
	return r[:r.size()]
}

// Len returns the number of nodes.
func (s *Store) Len() int { return int(s.nodes.length) - 1 }

// Child returns the child with the given name, or 0 if there is none.
func (s *Store) Child(parent NodeID, name string) NodeID {
	dir := s.entry(parent).dir
	if dir == 0 {
		return 0
	}
	hash := s.hash(dir, name)
	for n := *s.bucketHead(hash); n != 0; {
		e := s.entry(n)
		if e.hash == hash && e.parent == dir {
			if string(s.nameOf(n)) == name {
				return n
			}
		}
		n = e.nextInBucket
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
	z.ACL = s.acls.aclOf(r)
	z.Pzxid = z.Czxid
	if e.dir != 0 {
		d := s.dirs.At(e.dir)
		z.Pzxid, z.ChildrenCreated = d.pzxid, d.childrenCreated
	}
	return z
}

// Data returns a znode's data without copying it. The caller must not modify it.
func (s *Store) Data(n NodeID) []byte { return s.record(s.entry(n)).data() }

// ACL returns a znode's ACL without copying it. The caller must not modify it.
func (s *Store) ACL(n NodeID) *[]wire.ACL { return s.acls.aclOf(s.record(s.entry(n))) }

// Digest returns the hash of a znode that was passed to Insert or Replace.
func (s *Store) Digest(n NodeID) uint64 { return s.record(s.entry(n)).digest() }

// DirtyMark returns the tag that SetDirtyMark has stored for the node, or 0 for a new node. Package znode uses it as a dirty flag
// for checkpoints.
func (s *Store) DirtyMark(n NodeID) uint8       { return s.entry(n).dirtyMark }
func (s *Store) SetDirtyMark(n NodeID, m uint8) { s.entry(n).dirtyMark = m }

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
			for c := s.dirs.At(dir).firstChild; c != 0 && yield(c); {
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
	name, _ := record(s.pages.all[e.page].data[e.offset:]).name()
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
	if n == 0 || uint32(n) >= s.nodes.length {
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
	n := NodeID(s.nodes.Add(nodeSlot{parent: dir, hash: s.hash(dir, name)}))
	s.write(n, []byte(name), z, digest)
	s.attachToDirectory(n, s.dirs.At(dir))
	s.dirs.At(dir).nameBytes += int64(len(name))
	s.childLists.onChildAdded(dir, s.entry(n).hash, name)
	s.classify(n)
	s.classify(parent)
	if z.Kind != wire.Persistent {
		s.linkToOwner(n, z)
	}
	return n
}

// attachToDirectory appends a node to a directory's child list.
func (s *Store) attachToDirectory(n NodeID, d *directory) {
	e := s.entry(n)
	d.count++
	if d.firstChild == 0 {
		d.firstChild, e.prevSibling = n, n
		return
	}
	first := s.entry(d.firstChild)
	e.prevSibling, first.prevSibling = first.prevSibling, n
	s.entry(e.prevSibling).next = n
}

// detachFromDirectory removes a node from its directory.
func (s *Store) detachFromDirectory(n NodeID, d *directory) {
	e := s.entry(n)
	d.count--
	if d.firstChild == n {
		d.firstChild = e.next
	} else {
		s.entry(e.prevSibling).next = e.next
	}
	if behind := cmp.Or(e.next, d.firstChild); behind != 0 {
		s.entry(behind).prevSibling = e.prevSibling
	}
}

// directoryOf returns the directory of a node's children, and creates it if there is none.
func (s *Store) directoryOf(n NodeID) (dir uint32) {
	e := s.entry(n)
	if e.dir != 0 {
		return e.dir
	}
	d := directory{node: n, pzxid: wire.Zxid(byteOrder.Uint64(s.record(e)[offsetCzxid:]))}
	dir = s.freeDirHead
	if dir != 0 {
		s.freeDirHead = uint32(s.dirs.At(dir).firstChild)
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
	layout := layoutOf(z, packed)
	if r.flags()&ownACL == 0 {
		s.acls.release(r.acl())
	}
	if packed == nil && layout.flags == r.flags() && sameMemory(z.Data, r.data()) {
		byteOrder.PutUint16(r[atACL:], place)
		r.setValue(z)
		r.setDigest(digest)
		s.storeChildStat(n, z)
		return
	}
	name, _ := r.name()
	page, links := e.page, [2]NodeID{}
	if r.flags()&hasRareFields != 0 {
		links[0], links[1] = r.ownerLinks()
	}
	s.store(n, name, z, digest, place, layout)
	if layout.flags&hasRareFields != 0 {
		r := s.record(e)
		r.setPrevOfOwner(links[0])
		r.setNextOfOwner(links[1])
	}
	s.classify(n)
	s.pages.release(page, len(r))
	s.pages.compact(s.locationOf)
}

// sameMemory reports whether two slices refer to the same memory.
func sameMemory(a, b []byte) bool {
	return len(a) == len(b) && (a == nil) == (b == nil) && (len(a) == 0 || &a[0] == &b[0])
}

// write stores the value of a new node.
func (s *Store) write(n NodeID, name []byte, z *schema.Znode, digest uint64) {
	place, packed := s.acls.intern(z.ACL, 0)
	s.store(n, name, z, digest, place, layoutOf(z, packed))
}

func (s *Store) store(n NodeID, name []byte, z *schema.Znode, digest uint64, acl uint16, of layout) {
	page, offset, b := s.pages.reserveWithData(of.size(len(name), len(z.Data)), z.Data)
	r := record(b)
	r.initialize(of, acl, name, z)
	r.setNode(n)
	r.setDigest(digest)
	e := s.entry(n)
	e.page, e.offset = page, offset
	s.storeChildStat(n, z)
}

// storeChildStat stores z.ChildrenCreated and z.Pzxid, which are kept in the node's directory rather than in its record.
func (s *Store) storeChildStat(n NodeID, z *schema.Znode) {
	if dir := s.entry(n).dir; dir != 0 || z.ChildrenCreated != 0 || z.Pzxid != z.Czxid {
		dir = s.directoryOf(n)
		d := s.dirs.At(dir)
		if d.childrenCreated != z.ChildrenCreated {
			s.highCounters.set(dir, z.ChildrenCreated)
		}
		d.childrenCreated, d.pzxid = z.ChildrenCreated, z.Pzxid
	}
}

// Remove deletes a node, which must not have children.
func (s *Store) Remove(n NodeID) {
	e := s.entry(n)
	s.detachFromDirectory(n, s.dirs.At(e.parent))
	s.dirs.At(e.parent).nameBytes -= int64(len(s.nameOf(n)))
	s.childLists.onChildRemoved(e.parent, e.hash, s.nameOf(n))
	s.classify(s.parent(n))
	delete(s.large.thresholdsReached, n)
	r := s.record(e)
	if r.flags()&kindMask != 0 {
		s.unlinkOwner(r)
	}
	if r.flags()&ownACL == 0 {
		s.acls.release(r.acl())
	}
	if e.dir != 0 {
		*s.dirs.At(e.dir) = directory{firstChild: NodeID(s.freeDirHead)}
		s.freeDirHead = e.dir
		s.highCounters.forget(e.dir)
	}
	s.indexRemove(n)
	s.pages.release(e.page, len(r))
	if last := NodeID(s.nodes.length - 1); last != n {
		s.changeNodeID(last, n)
	}
	s.nodes.Pop()
	s.pages.compact(s.locationOf)
}

// changeNodeID changes a node's NodeID, and updates all references to the node.
func (s *Store) changeNodeID(from, to NodeID) {
	e := s.entry(to)
	*e = *s.entry(from)
	*s.linkTo(from, e.hash) = to
	s.large.renumber(from, to)
	d := s.dirs.At(e.parent)
	if d.firstChild == from {
		d.firstChild = to
	} else {
		s.entry(e.prevSibling).next = to
	}
	s.entry(cmp.Or(e.next, d.firstChild)).prevSibling = to
	if e.dir != 0 {
		s.dirs.At(e.dir).node = to
	}
	r := s.record(e)
	r.setNode(to)
	if r.flags()&kindMask != 0 {
		s.relinkOwnerList(r, to)
	}
}

// locationOf returns the location of node n's record, or nil if there is no such node.
func (s *Store) locationOf(n uint32) *recordLocation {
	if n >= s.nodes.length {
		return nil
	}
	return &s.nodes.At(n).recordLocation
}
