package schema

import (
	"slices"

	"troupe/wire"
)

// Entry is an encoded Record with its zxid. It is the unit of the WAL and of log replication. It is immutable.
type Entry struct {
	Zxid wire.Zxid
	Data []byte
	// SharedBody is the end of the encoding, if Data does not have it: the Body of a large Record, in that Record's
	// memory. Only PackEntry sets it. An entry that was read from a log or from a peer is whole in Data.
	SharedBody []byte
}

// MinSharedBytes is the size from which bytes are passed on by reference. Below it, a copy costs less than another part.
const MinSharedBytes = 64 << 10

// Size returns the length of the encoded record.
func (e Entry) Size() int { return len(e.Data) + len(e.SharedBody) }

// Bytes returns the encoded record in one piece, which takes a copy if it has a SharedBody.
func (e Entry) Bytes() []byte {
	if e.SharedBody == nil {
		return e.Data
	}
	return slices.Concat(e.Data, e.SharedBody)
}

// PackEntry appends r to dst, except for a large Body. It returns the entry, which refers to both, and the extended dst.
func (p *Packer) PackEntry(dst []byte, r *Record) (Entry, []byte) {
	e := Entry{Zxid: r.Zxid}
	from := len(dst)
	if SharedSize(r.Body) > 0 {
		dst = p.PackRecordHeader(dst, r)
		e.SharedBody = r.Body
	} else {
		dst = p.PackRecord(dst, r)
	}
	e.Data = slices.Clip(dst[from:])
	return e, dst
}

// SharedSize returns how many bytes of a record's body or encoding are passed on by reference: all or none.
func SharedSize(b []byte) int {
	if len(b) < MinSharedBytes {
		return 0
	}
	return len(b)
}
