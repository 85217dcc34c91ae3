package slab

import "bytes"

const (
	// pageSize is the size of a page that several records share. Smaller pages would mean more work for the garbage
	// collector. Larger pages would cost more memory when a slow client's unread reply pins a whole page.
	pageSize = 32 << 10
	// dedicatedPageBytes is the record size at or above which a record gets a dedicated page.
	dedicatedPageBytes = pageSize / 16
	// Pages may hold minGarbage bytes plus 1/garbageFraction of their size in garbage. Above that, the pages with the most
	// garbage are compacted.
	minGarbage, garbageFraction = 4 << 20, 8
	// compactCandidates is the number of candidate pages that one compaction examines to find the one with the most garbage.
	compactCandidates = 64
)

// recordLocation is the location of a record: its page, and its offset in that page.
type recordLocation struct {
	page      uint32
	offset    uint16
	dirtyMark uint8 // the znode's dirty mark for checkpoints
}

// page is append-only memory for records. Freed space is never reused, so replies may refer to names and data in a page
// while it fills, and after the store has dropped it.
type page struct {
	data      []byte
	liveBytes uint32 // bytes of records in use
}

// pageAllocator is the memory in which records are stored.
type pageAllocator struct {
	all              []page
	freeSlots        []uint32 // free list: indexes of unused page slots
	open             uint32   // the page that is being filled
	next             uint32   // index at which the last search for a page to compact ended
	size             int64    // bytes of all pages
	liveBytes        int64    // bytes of all records in use
	toleratedGarbage int64    // bytes of garbage that never trigger compaction: minGarbage, or less in tests
}

// reserve allocates zeroed memory for a record.
func (p *pageAllocator) reserve(size int) (at uint32, offset uint16, b []byte) {
	if size >= dedicatedPageBytes {
		at = p.addPage(make([]byte, size))
	} else {
		at = p.open
		if open := p.all[at].data; len(open)+size > cap(open) {
			at = p.addPage(make([]byte, 0, min(pageSize, max(dedicatedPageBytes, p.size))))
			was := p.open
			p.open = at
			p.freeIfEmpty(was)
		}
		to := &p.all[at]
		offset = uint16(len(to.data))
		to.data = to.data[:len(to.data)+size]
	}
	p.all[at].liveBytes += uint32(size)
	p.liveBytes += int64(size)
	return at, offset, p.all[at].data[offset:]
}

// reserveWithData is like reserve, for a record that ends with a copy of data.
func (p *pageAllocator) reserveWithData(size int, data []byte) (at uint32, offset uint16, b []byte) {
	if len(data) < pageSize {
		at, offset, b = p.reserve(size)
		copy(b[size-len(data):], data)
		return at, offset, b
	}
	b = bytes.Join([][]byte{make([]byte, size-len(data)), data}, nil) // unlike make, this does not zero the data's memory first
	at = p.addPage(b[:size:size])
	p.all[at].liveBytes = uint32(size)
	p.liveBytes += int64(size)
	return at, 0, b
}

func (p *pageAllocator) addPage(b []byte) (at uint32) {
	p.size += int64(cap(b))
	if last := len(p.freeSlots) - 1; last >= 0 {
		at = p.freeSlots[last]
		p.freeSlots = p.freeSlots[:last]
		p.all[at] = page{data: b}
		return at
	}
	p.all = append(p.all, page{data: b})
	return uint32(len(p.all) - 1)
}

// release marks a record as garbage, and frees its page if no live record is left in it.
func (p *pageAllocator) release(at uint32, size int) {
	p.all[at].liveBytes -= uint32(size)
	p.liveBytes -= int64(size)
	p.freeIfEmpty(at)
}

func (p *pageAllocator) freeIfEmpty(at uint32) {
	if from := &p.all[at]; from.liveBytes == 0 && at != p.open {
		p.size -= int64(cap(from.data))
		*from = page{}
		p.freeSlots = append(p.freeSlots, at)
	}
}

// needsCompaction reports whether there is enough garbage to compact a page.
func (p *pageAllocator) needsCompaction() bool {
	return p.size-p.liveBytes > p.toleratedGarbage+p.size/garbageFraction
}

// compactionCandidate picks the page to compact: the one with the most garbage among the next candidates, which it visits
// round-robin. If none has garbage, it returns the page that is being filled.
func (p *pageAllocator) compactionCandidate() (at uint32) {
	most := uint32(0)
	for range min(compactCandidates, len(p.all)) {
		p.next++
		if p.next >= uint32(len(p.all)) {
			p.next = 0
		}
		if c := &p.all[p.next]; p.next != p.open && uint32(cap(c.data))-c.liveBytes > most {
			at, most = p.next, uint32(cap(c.data))-c.liveBytes
		}
	}
	if most == 0 {
		return p.open
	}
	return at
}

// compact moves the live records out of one page if there is too much garbage, so that the page can be freed. placeOf
// returns the current location of the record with a given id, or nil.
func (p *pageAllocator) compact(placeOf func(n uint32) *recordLocation) {
	if !p.needsCompaction() {
		return
	}
	from := p.compactionCandidate()
	if from == p.open {
		return
	}
	b := p.all[from].data
	for at := 0; at < len(b); {
		r := b[at:]
		r = r[:byteOrder.Uint32(r[offsetSize:])]
		if e := placeOf(byteOrder.Uint32(r[offsetID:])); e != nil && e.page == from && int(e.offset) == at {
			to, offset, room := p.reserve(len(r))
			copy(room, r)
			e.page, e.offset = to, offset
			p.release(from, len(r))
		}
		at += len(r)
	}
}
