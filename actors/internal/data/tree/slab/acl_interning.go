package slab

import (
	"encoding/binary"

	"troupe/wire"
)

// aclTable interns the ACLs that many nodes share. The table is bounded, so that a tree with a distinct ACL per node does
// not hold a pointer per node. An ACL that does not fit is packed into its node's record.
type aclTable struct {
	lists     []internedACL
	freeSlots []uint16
	byKey     map[string]uint16
	bytes     int // total size of all keys
	key       []byte
	maxACLs   int // maximum number of interned ACLs: maxInternedACLs, or fewer in tests
	// lastSlot and lastList cache the most recently interned ACL and its slot, because consecutive znodes often have the
	// same ACL.
	lastSlot   uint16
	lastList   *[]wire.ACL
	overflowed bool // the table has overflowed at least once
}

type internedACL struct {
	list     *[]wire.ACL
	key      string
	refCount int
}

const (
	maxInternedACLs = 4096
	maxListBytes    = 4 << 20
)

// intern interns an ACL, increments its reference count, and returns its slot; drop undoes that. If the table is full, it
// returns the encoded ACL instead, which is valid until the next call. It tries likelySlot first.
func (a *aclTable) intern(list *[]wire.ACL, likelySlot uint16) (place uint16, packed []byte) {
	if int(likelySlot) < len(a.lists) && a.lists[likelySlot].list == list {
		a.lists[likelySlot].refCount++
		return likelySlot, nil
	}
	if list == a.lastList {
		a.lists[a.lastSlot].refCount++
		return a.lastSlot, nil
	}
	a.key = packACL(a.key[:0], *list)
	if place, ok := a.byKey[string(a.key)]; ok {
		a.lastSlot, a.lastList = place, list
		a.lists[place].refCount++
		return place, nil
	}
	if len(a.byKey) >= a.maxACLs || a.bytes+len(a.key) > maxListBytes {
		a.overflowed = true
		return 0, a.key
	}
	entry := internedACL{list, string(a.key), 1}
	a.bytes += len(a.key)
	if last := len(a.freeSlots) - 1; last >= 0 {
		place = a.freeSlots[last]
		a.freeSlots, a.lists[place] = a.freeSlots[:last], entry
	} else {
		place = uint16(len(a.lists))
		a.lists = append(a.lists, entry)
	}
	a.byKey[entry.key] = place
	return place, nil
}

// aclOf returns the ACL of the znode that is stored in r.
func (a *aclTable) aclOf(r record) *[]wire.ACL {
	if r.flags()&ownACL == 0 {
		return a.lists[r.acl()].list
	}
	packed, _ := r.packedACL()
	return unpackACL(packed)
}

func (a *aclTable) release(place uint16) {
	l := &a.lists[place]
	l.refCount--
	if l.refCount > 0 {
		return
	}
	if place == a.lastSlot {
		a.lastList = nil
	}
	delete(a.byKey, l.key)
	a.bytes -= len(l.key)
	*l = internedACL{}
	a.freeSlots = append(a.freeSlots, place)
}

func packACL(b []byte, list []wire.ACL) []byte {
	for _, a := range list {
		b = binary.AppendVarint(b, int64(a.Perms))
		for _, s := range [...]string{a.ID.Scheme, a.ID.ID} {
			b = append(binary.AppendUvarint(b, uint64(len(s))), s...)
		}
	}
	return b
}

func unpackACL(b []byte) *[]wire.ACL {
	var list []wire.ACL
	text := func() string {
		n, size := binary.Uvarint(b)
		s := string(b[size : size+int(n)])
		b = b[size+int(n):]
		return s
	}
	for len(b) > 0 {
		perms, size := binary.Varint(b)
		b = b[size:]
		scheme := text()
		list = append(list, wire.ACL{Perms: wire.Perm(perms), ID: wire.ID{Scheme: scheme, ID: text()}})
	}
	return &list
}
