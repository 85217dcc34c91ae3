package slab

import "hash/maphash"

// StringTable interns strings and gives each a numeric id, starting at 1. It stores them in memory that the garbage
// collector does not scan. The zero value is an empty table.
type StringTable struct {
	byID     PagedList[internedString] // indexed by id
	freeHead uint32                    // head of the free list of ids
	// buckets holds the id of the first string in each hash bucket. The table uses linear hashing, so it grows one bucket
	// at a time (four bytes per string), without a rehashing pause.
	buckets         PagedList[uint32]
	pages           pageAllocator
	seed            maphash.Seed
	count           int
	ignoredHashBits uint32 // mask of hash bits to ignore, with which tests force collisions
}

type internedString struct {
	recordLocation
	hash  uint32
	next  uint32 // the next string in the same hash chain, or the next free id
	value uint32
}

const (
	textHeader = 8         // length of a record's header
	freePage   = 1<<32 - 1 // the page index that marks a free id
)

// Len returns the number of strings.
func (t *StringTable) Len() int { return t.count }

// Find returns the id of a string, or 0 if the string is not in the table.
func (t *StringTable) Find(s string) uint32 {
	if t.count == 0 {
		return 0
	}
	hash := t.hash(s)
	n := *t.bucketHead(hash)
	for n != 0 && (t.byID.At(n).hash != hash || string(t.bytes(n)) != s) {
		n = t.byID.At(n).next
	}
	return n
}

func (t *StringTable) hash(s string) uint32 {
	return uint32(maphash.String(t.seed, s)) &^ t.ignoredHashBits
}

func (t *StringTable) bucketHead(hash uint32) *uint32 {
	return t.buckets.At(bucketOf(hash, t.buckets.length))
}

// rehashChain reinserts string n and the rest of its hash chain, each into the bucket of its hash.
func (t *StringTable) rehashChain(n uint32) {
	for n != 0 {
		e := t.byID.At(n)
		next, head := e.next, t.bucketHead(e.hash)
		e.next, *head = *head, n
		n = next
	}
}

// splitBucket grows the hash table by one bucket, and redistributes the strings of one existing bucket (linear hashing).
func (t *StringTable) splitBucket() {
	chains := t.buckets.length
	from := t.buckets.At(bucketOf(chains, chains))
	moved := *from
	*from = 0
	t.buckets.Add(0)
	t.rehashChain(moved)
}

func (t *StringTable) bytes(n uint32) []byte {
	e := t.byID.At(n)
	r := t.pages.all[e.page].data[e.offset:]
	return r[textHeader:byteOrder.Uint32(r[offsetSize:])]
}

// Text returns the string with id n.
func (t *StringTable) Text(n uint32) string { return string(t.bytes(n)) }

// UserValue returns a pointer to a caller-defined value that is stored with string n, and is initially 0. The pointer is
// valid until the next Add.
func (t *StringTable) UserValue(n uint32) *uint32 { return &t.byID.At(n).value }

// Add inserts a string, which must not be in the table yet, and returns its id.
func (t *StringTable) Add(s string) (n uint32) {
	if t.count == 0 {
		t.seed = maphash.MakeSeed()
		t.buckets.Add(0)
		t.byID.Add(internedString{})
		t.pages.all, t.pages.toleratedGarbage = append(t.pages.all, page{}), minGarbage
	}
	n = t.freeHead
	if n != 0 {
		t.freeHead = t.byID.At(n).next
	} else {
		n = t.byID.Add(internedString{})
		t.splitBucket()
	}
	page, offset, r := t.pages.reserve(textHeader + len(s))
	byteOrder.PutUint32(r[offsetID:], n)
	byteOrder.PutUint32(r[offsetSize:], uint32(textHeader+len(s)))
	copy(r[textHeader:], s)
	*t.byID.At(n) = internedString{page: page, offset: offset, hash: t.hash(s)}
	t.rehashChain(n)
	t.count++
	return n
}

// Remove deletes the string with id n. The id may be reused.
func (t *StringTable) Remove(n uint32) {
	if t.count == 1 { // removing the last string frees all of the table's memory
		*t = StringTable{ignoredHashBits: t.ignoredHashBits}
		return
	}
	e := t.byID.At(n)
	link := t.bucketHead(e.hash)
	for *link != n {
		link = &t.byID.At(*link).next
	}
	*link = e.next
	size := textHeader + len(t.bytes(n))
	page := e.page
	*e = internedString{page: freePage, next: t.freeHead}
	t.freeHead = n
	t.count--
	t.pages.release(page, size)
	t.pages.compact(t.locationOf)
}

func (t *StringTable) locationOf(n uint32) *recordLocation { return &t.byID.At(n).recordLocation }
