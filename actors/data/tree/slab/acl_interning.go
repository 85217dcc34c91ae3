package slab

import (
	"encoding/binary"

	"troupe/wire"
)

// acls interns the ACLs that many nodes share. The table is bounded, so that a tree with a distinct ACL per node does
// not hold a pointer per node. An ACL that does not fit is packed into its node's record.
type acls struct {
	lists   []shared
	spare   []uint16
	byKey   map[string]uint16
	bytes   int // total size of all keys
	key     []byte
	maxACLs int // maximum number of interned ACLs: maxLists, or fewer in tests
	// last and lastList cache the most recently interned ACL and its slot, because consecutive znodes often have the
	// same ACL.
	last     uint16
	lastList *[]wire.ACL
	full     bool // the table has overflowed at least once
}

type shared struct {
	list *[]wire.ACL
	key  string
	uses int
}

const (
	maxLists     = 4096
	maxListBytes = 4 << 20
)

// intern interns an ACL, increments its reference count, and returns its slot; drop undoes that. If the table is full,
// it returns the encoded ACL instead, which is valid until the next call. The second argument is a hint: the slot to
// try first.
func (a *acls) intern(list *[]wire.ACL, of uint16) (place uint16, packed []byte) {
	if int(of) < len(a.lists) && a.lists[of].list == list {
		a.lists[of].uses++
		return of, nil
	}
	if list == a.lastList {
		a.lists[a.last].uses++
		return a.last, nil
	}
	a.key = packACL(a.key[:0], *list)
	if place, ok := a.byKey[string(a.key)]; ok {
		a.last, a.lastList = place, list
		a.lists[place].uses++
		return place, nil
	}
	if len(a.byKey) >= a.maxACLs || a.bytes+len(a.key) > maxListBytes {
		a.full = true
		return 0, a.key
	}
	entry := shared{list, string(a.key), 1}
	a.bytes += len(a.key)
	if last := len(a.spare) - 1; last >= 0 {
		place = a.spare[last]
		a.spare, a.lists[place] = a.spare[:last], entry
	} else {
		place = uint16(len(a.lists))
		a.lists = append(a.lists, entry)
	}
	a.byKey[entry.key] = place
	return place, nil
}

// of returns the ACL of the znode that is stored in r.
func (a *acls) of(r record) *[]wire.ACL {
	if r.flags()&ownACL == 0 {
		return a.lists[r.acl()].list
	}
	packed, _ := r.packedACL()
	return unpackACL(packed)
}

func (a *acls) drop(place uint16) {
	l := &a.lists[place]
	if l.uses--; l.uses > 0 {
		return
	}
	if place == a.last {
		a.lastList = nil
	}
	delete(a.byKey, l.key)
	a.bytes -= len(l.key)
	*l = shared{}
	a.spare = append(a.spare, place)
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
