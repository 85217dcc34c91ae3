package slab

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

// place is the location of a record: its page, and its offset in that page.
type place struct {
	page   uint32
	offset uint16
	mark   uint8 // the znode's dirty mark for checkpoints
}

// page is append-only memory for records. Freed space is never reused, so replies may refer to names and data in a page
// while it fills, and after the store has dropped it.
type page struct {
	b    []byte
	live uint32 // bytes of records in use
}

// pages is the memory in which records are stored.
type pages struct {
	all   []page
	spare []uint32 // free list: indexes of unused page slots
	open  uint32   // the page that is being filled
	next  uint32   // index at which the last search for a page to compact ended
	size  int64    // bytes of all pages
	live  int64    // bytes of all records in use
	idle  int64    // bytes of garbage that never trigger compaction: minGarbage, or less in tests
}

// reserve allocates zeroed memory for a record.
func (p *pages) reserve(size int) (at uint32, offset uint16, b []byte) {
	if size >= dedicatedPageBytes {
		at = p.place(make([]byte, size))
	} else {
		at = p.open
		if open := p.all[at].b; len(open)+size > cap(open) {
			at = p.place(make([]byte, 0, min(pageSize, max(dedicatedPageBytes, p.size))))
			was := p.open
			p.open = at
			p.dropEmpty(was)
		}
		to := &p.all[at]
		offset = uint16(len(to.b))
		to.b = to.b[:len(to.b)+size]
	}
	p.all[at].live += uint32(size)
	p.live += int64(size)
	return at, offset, p.all[at].b[offset:]
}

func (p *pages) place(b []byte) (at uint32) {
	p.size += int64(cap(b))
	if last := len(p.spare) - 1; last >= 0 {
		at = p.spare[last]
		p.spare = p.spare[:last]
		p.all[at] = page{b: b}
		return at
	}
	p.all = append(p.all, page{b: b})
	return uint32(len(p.all) - 1)
}

// release marks a record as garbage, and frees its page if no live record is left in it.
func (p *pages) release(at uint32, size int) {
	p.all[at].live -= uint32(size)
	p.live -= int64(size)
	p.dropEmpty(at)
}

func (p *pages) dropEmpty(at uint32) {
	if from := &p.all[at]; from.live == 0 && at != p.open {
		p.size -= int64(cap(from.b))
		*from = page{}
		p.spare = append(p.spare, at)
	}
}

// needsCompaction reports whether there is enough garbage to compact a page.
func (p *pages) needsCompaction() bool {
	return p.size-p.live > p.idle+p.size/garbageFraction
}

// emptiest picks the page to compact: the one with the most garbage among the next candidates, which it visits
// round-robin. If none has garbage, it returns the page that is being filled.
func (p *pages) emptiest() (at uint32) {
	most := uint32(0)
	for range min(compactCandidates, len(p.all)) {
		if p.next++; p.next >= uint32(len(p.all)) {
			p.next = 0
		}
		if c := &p.all[p.next]; p.next != p.open && uint32(cap(c.b))-c.live > most {
			at, most = p.next, uint32(cap(c.b))-c.live
		}
	}
	if most == 0 {
		return p.open
	}
	return at
}

// compact moves the live records out of one page if there is too much garbage, so that the page can be freed. placeOf
// returns the current location of the record with a given id, or nil.
func (p *pages) compact(placeOf func(n uint32) *place) {
	if !p.needsCompaction() {
		return
	}
	from := p.emptiest()
	if from == p.open {
		return
	}
	b := p.all[from].b
	for at := 0; at < len(b); {
		r := b[at:]
		r = r[:order.Uint32(r[atSize:])]
		if e := placeOf(order.Uint32(r[atNumber:])); e != nil && e.page == from && int(e.offset) == at {
			to, offset, room := p.reserve(len(r))
			copy(room, r)
			e.page, e.offset = to, offset
			p.release(from, len(r))
		}
		at += len(r)
	}
}
