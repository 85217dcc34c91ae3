package slab

import (
	"encoding/binary"

	"troupe/wire"
	"troupe/wire/schema"
)

// record is the encoded form of a znode's name and value in a slab page. All fields except the name and the data may be
// changed in place.
type record []byte

// Offsets of a record's fields; doc.go shows the layout.
const (
	offsetID     = 0 // the NodeID; StringTable records have their id at the same offset
	offsetSize   = 4
	offsetDigest = 8
	atACL        = 16
	offsetFlags  = 18
	offsetCzxid  = 19
	offsetCtime  = 27
	offsetName   = 35

	writtenSize    = 20
	rareFieldsSize = 20
)

// Flags of a record. The lowest bits are the kind of the znode.
const (
	kindMask      = 3
	flagNullData  = 1 << (iota + 1) // the data is null, which clients can distinguish from empty
	wasModified                     // the znode was modified after creation, so mzxid, mtime and version are stored
	hasRareFields                   // the rarely used fields are stored: aversion, ephemeral owner and its list links
	ownACL                          // the ACL is stored in the record itself instead of being interned
)

var byteOrder = binary.LittleEndian

// layout describes which optional fields a record has. With the lengths of name and data, it determines the record's
// size.
type layout struct {
	flags byte
	acl   []byte // the packed ACL, if the record contains it
}

func layoutOf(z *schema.Znode, acl []byte) layout {
	flags := byte(z.Kind)
	if z.Data == nil {
		flags |= flagNullData
	}
	if z.Mzxid != z.Czxid || z.Mtime != z.Ctime || z.Version != 0 {
		flags |= wasModified
	}
	if z.Kind != wire.Persistent || z.Aversion != 0 || z.OwnerOrTTL != 0 {
		flags |= hasRareFields
	}
	if acl != nil {
		flags |= ownACL
	}
	return layout{flags, acl}
}

// size returns the length of a record.
func (s layout) size(name, data int) int {
	n := offsetName + uvarintSize(name) + name + data
	if s.flags&wasModified != 0 {
		n += writtenSize
	}
	if s.flags&hasRareFields != 0 {
		n += rareFieldsSize
	}
	if s.flags&ownACL != 0 {
		n += 4 + len(s.acl)
	}
	return n
}

func uvarintSize(v int) (n int) {
	for n = 1; v >= 0x80; v >>= 7 {
		n++
	}
	return n
}

func (r record) setNode(n NodeID)   { byteOrder.PutUint32(r[offsetID:], uint32(n)) }
func (r record) digest() uint64     { return byteOrder.Uint64(r[offsetDigest:]) }
func (r record) setDigest(d uint64) { byteOrder.PutUint64(r[offsetDigest:], d) }
func (r record) size() int          { return int(byteOrder.Uint32(r[offsetSize:])) }
func (r record) acl() uint16        { return byteOrder.Uint16(r[atACL:]) }
func (r record) flags() byte        { return r[offsetFlags] }

// name returns the node's name and the offset of its end.
func (r record) name() (name []byte, end int) {
	if n := int(r[offsetName]); n < 0x80 {
		end = offsetName + 1 + n
		return r[offsetName+1 : end], end
	}
	n, size := binary.Uvarint(r[offsetName:])
	end = offsetName + size + int(n)
	return r[offsetName+size : end], end
}

// rareFieldsOffset returns the offset of the rarely used fields: aversion, the ephemeral owner, and the links of the owner's
// list. They exist only if the record's flags say so.
func (r record) rareFieldsOffset() int {
	_, at := r.name()
	if r.flags()&wasModified != 0 {
		at += writtenSize
	}
	return at
}

func (r record) packedACL() (acl []byte, end int) {
	at := r.rareFieldsOffset()
	if r.flags()&hasRareFields != 0 {
		at += rareFieldsSize
	}
	if r.flags()&ownACL == 0 {
		return nil, at
	}
	end = at + 4 + int(byteOrder.Uint32(r[at:]))
	return r[at+4 : end], end
}

// emptyData is zero-length znode data, which clients can distinguish from null data.
var emptyData = []byte{}

// data returns the node's data without copying it. The returned bytes are immutable.
func (r record) data() []byte {
	if r.flags()&flagNullData != 0 {
		return nil
	}
	_, at := r.packedACL()
	if at == len(r) {
		return emptyData
	}
	return r[at:len(r):len(r)]
}

// value decodes the record into z. It sets all fields except ACL, Pzxid and ChildrenCreated, which are stored
// elsewhere.
func (r record) value(z *schema.Znode) {
	z.Kind = wire.NodeKind(r.flags() & kindMask)
	z.Czxid, z.Ctime = wire.Zxid(byteOrder.Uint64(r[offsetCzxid:])), int64(byteOrder.Uint64(r[offsetCtime:]))
	z.Mzxid, z.Mtime, z.Version = z.Czxid, z.Ctime, 0
	_, at := r.name()
	if r.flags()&wasModified != 0 {
		z.Mzxid, z.Mtime = wire.Zxid(byteOrder.Uint64(r[at:])), int64(byteOrder.Uint64(r[at+8:]))
		z.Version = int32(byteOrder.Uint32(r[at+16:]))
		at += writtenSize
	}
	z.Aversion, z.OwnerOrTTL = 0, 0
	if r.flags()&hasRareFields != 0 {
		z.Aversion, z.OwnerOrTTL = int32(byteOrder.Uint32(r[at:])), int64(byteOrder.Uint64(r[at+4:]))
	}
	z.Data = r.data()
}

// setValue overwrites the record's mutable fields with those of z. The record must already have all optional fields
// that z needs.
func (r record) setValue(z *schema.Znode) {
	byteOrder.PutUint64(r[offsetCzxid:], uint64(z.Czxid))
	byteOrder.PutUint64(r[offsetCtime:], uint64(z.Ctime))
	_, at := r.name()
	if r.flags()&wasModified != 0 {
		byteOrder.PutUint64(r[at:], uint64(z.Mzxid))
		byteOrder.PutUint64(r[at+8:], uint64(z.Mtime))
		byteOrder.PutUint32(r[at+16:], uint32(z.Version))
		at += writtenSize
	}
	if r.flags()&hasRareFields != 0 {
		byteOrder.PutUint32(r[at:], uint32(z.Aversion))
		byteOrder.PutUint64(r[at+4:], uint64(z.OwnerOrTTL))
	}
}

// initialize initializes a new record, except for its NodeID, digest, owner links and data.
func (r record) initialize(s layout, acl uint16, name []byte, z *schema.Znode) {
	byteOrder.PutUint32(r[offsetSize:], uint32(len(r)))
	byteOrder.PutUint16(r[atACL:], acl)
	r[offsetFlags] = s.flags
	at := offsetName + binary.PutUvarint(r[offsetName:], uint64(len(name)))
	copy(r[at:], name)
	r.setValue(z)
	if s.flags&ownACL != 0 {
		at := r.rareFieldsOffset()
		if s.flags&hasRareFields != 0 {
			at += rareFieldsSize
		}
		byteOrder.PutUint32(r[at:], uint32(len(s.acl)))
		copy(r[at+4:], s.acl)
	}
}

// ownerLinks returns the previous and the next node in the linked list of nodes with the same owner.
func (r record) ownerLinks() (before, behind NodeID) {
	at := r.rareFieldsOffset() + 12
	return NodeID(byteOrder.Uint32(r[at:])), NodeID(byteOrder.Uint32(r[at+4:]))
}

func (r record) setPrevOfOwner(n NodeID) { byteOrder.PutUint32(r[r.rareFieldsOffset()+12:], uint32(n)) }
func (r record) setNextOfOwner(n NodeID) { byteOrder.PutUint32(r[r.rareFieldsOffset()+16:], uint32(n)) }
