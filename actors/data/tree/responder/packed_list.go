package responder

import (
	"encoding/binary"
	"math"

	"troupe/wire"
)

// PackedList is the reply to a long list with Stats or data. It encodes like wire.ChildrenReply, but holds less while
// the client reads it. The reply must show one state of the tree although writes go on, so it keeps for each child:
//
//   - the name, in the list that the tree shares among all replies unless the children are filtered;
//   - a valueRef of 8 bytes into the tree's append-only pages, whatever the size of the data;
//   - the Stat, which the tree changes in place, as varint differences from the previous child's: 11 to 85 bytes.
//
// Old data that a pending reply retains counts toward the server's memory, and is charged to no client.
type PackedList struct {
	wire.NamesStatReply
	stats           [][]byte // blocks of up to statsPerBlock packed Stats
	count           int      // number of Stats
	values          []valueRef
	pages           [][]byte
	valueBytes      int // total length of the values
	packedStatBytes int // total length of the blocks
}

// statsPerBlock makes a block of Stats encode to about one chunk.
const statsPerBlock = wire.ChunkSize / wire.StatSize

// valueRef locates a child's data. A length of 0 stands for the whole page, which may be large, empty or nil.
type valueRef struct {
	page           uint32
	offset, length uint16
}

func (l *PackedList) value(i int) []byte {
	v := l.values[i]
	if v.length == 0 {
		return l.pages[v.page]
	}
	return l.pages[v.page][v.offset:][:v.length]
}

// Size implements wire.ChunkedBody.
func (l *PackedList) Size() int {
	return l.NamesStatReply.Size() + 4 + wire.StatSize*l.count + 4 + 4*len(l.values) + l.valueBytes
}

// Weight implements wire.ChunkedBody.
func (l *PackedList) Weight() int {
	const sliceHeader, ref = 24, 8
	return l.NamesStatReply.Weight() + l.packedStatBytes + ref*cap(l.values) + sliceHeader*(cap(l.stats)+cap(l.pages))
}

// Encode implements wire.Body.
func (l *PackedList) Encode(e *wire.Encoder) {
	for at := l.EncodeChunk(e, 0); at > 0; {
		at = l.EncodeChunk(e, at)
	}
}

// EncodeChunk implements wire.ChunkedBody. The cursor counts the names, one step for the number of Stats, the blocks of
// Stats, and the values.
func (l *PackedList) EncodeChunk(e *wire.Encoder, at int) int {
	firstBlock := len(l.Names) + 1
	firstValue := firstBlock + len(l.stats)
	switch {
	case at < firstBlock:
		if next := l.NamesStatReply.EncodeChunk(e, at); next > 0 {
			return next
		}
		e.Int32(int32(l.count))
		return firstBlock
	case at < firstValue:
		encodeStats(e, l.stats[at-firstBlock])
		return at + 1
	case at == firstValue:
		e.Int32(int32(len(l.values)))
	}
	for i, end := at-firstValue, e.Len()+wire.ChunkSize; i < len(l.values); i++ {
		if e.Len() >= end {
			return firstValue + i
		}
		e.Buffer(l.value(i))
	}
	return -1
}

// statFields are the fields of a Stat in the order of the protocol.
type statFields [11]int64

func fieldsOf(s *wire.Stat) statFields {
	return statFields{int64(s.Czxid), int64(s.Mzxid), s.Ctime, s.Mtime, int64(s.Version), int64(s.Cversion), int64(s.Aversion),
		int64(s.EphemeralOwner), int64(s.DataLength), int64(s.NumChildren), int64(s.Pzxid)}
}

// encodeStats appends the Stats of one block.
func encodeStats(e *wire.Encoder, block []byte) {
	var f statFields
	for len(block) > 0 {
		for i := range f {
			delta, n := binary.Varint(block)
			f[i], block = f[i]+delta, block[n:]
		}
		e.Stat(&wire.Stat{Czxid: wire.Zxid(f[0]), Mzxid: wire.Zxid(f[1]), Ctime: f[2], Mtime: f[3], Version: int32(f[4]), Cversion: int32(f[5]),
			Aversion: int32(f[6]), EphemeralOwner: wire.SessionID(f[7]), DataLength: int32(f[8]), NumChildren: int32(f[9]), Pzxid: wire.Zxid(f[10])})
	}
}

// listPacker builds a PackedList.
type listPacker struct {
	list     *PackedList
	block    []byte // the Stats that are not in list.stats yet
	previous statFields
	pageIDs  map[*byte]uint32 // indexes into list.pages, by the page's first byte
}

// Indexes of the pages that stand for null and empty data.
const (
	nullPage = iota
	emptyPage
)

// newListPacker returns a packer with room for that many values.
func newListPacker(values int) *listPacker {
	list := &PackedList{values: make([]valueRef, 0, values), pages: [][]byte{nullPage: nil, emptyPage: {}}}
	return &listPacker{list: list, pageIDs: make(map[*byte]uint32)}
}

func (p *listPacker) addStat(s wire.Stat) {
	f := fieldsOf(&s)
	for i := range f {
		p.block = binary.AppendVarint(p.block, f[i]-p.previous[i])
	}
	p.previous = f
	p.list.count++
	if p.list.count%statsPerBlock == 0 {
		p.closeBlock()
	}
}

func (p *listPacker) closeBlock() {
	if len(p.block) == 0 {
		return
	}
	block := append([]byte(nil), p.block...)
	p.list.stats, p.list.packedStatBytes = append(p.list.stats, block), p.list.packedStatBytes+cap(block)
	p.block, p.previous = p.block[:0], statFields{}
}

// addValue adds data, which is at an offset in a page.
func (p *listPacker) addValue(data, page []byte, offset int) {
	l, ref := p.list, valueRef{page: emptyPage}
	switch {
	case data == nil:
		ref.page = nullPage
	case len(data) == 0:
	case len(data) > math.MaxUint16 || offset > math.MaxUint16:
		ref.page, l.pages = uint32(len(l.pages)), append(l.pages, data)
	default:
		id, known := p.pageIDs[&page[0]]
		if !known {
			id, l.pages = uint32(len(l.pages)), append(l.pages, page)
			p.pageIDs[&page[0]] = id
		}
		ref = valueRef{id, uint16(offset), uint16(len(data))}
	}
	l.values, l.valueBytes = append(l.values, ref), l.valueBytes+len(data)
}

// finish returns the list of the children with these names.
func (p *listPacker) finish(names wire.NamesStatReply) *PackedList {
	p.closeBlock()
	p.list.NamesStatReply = names
	return p.list
}
