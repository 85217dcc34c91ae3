package wal

import (
	"cmp"
	"encoding/binary"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// segmentFormat is the disk format of a log that has segments.
const segmentFormat = 2

// These are the sizes at which a log segment is full. A segment that LevelDB writes has the smaller limit, because
// LevelDB keeps all of it in memory.
const (
	segmentBytes = 32 << 20
	tableBytes   = 4 << 20
)

// segment is a part of the log in its own LevelDB directory, so that it can be deleted whole. Segment 0 is the base
// database, which is never deleted.
type segment struct {
	number      uint32   // the number in the directory's name; 0 for the log's base database
	predecessor position // the record before the segment's first; the zero position for the log's base database
	*segmentStore
}

// segments lists a log's segments in order. It is copy-on-write.
//
// Invariant: each segment begins right after the last record of the segment before it.
type segments struct {
	next uint32 // number of the next segment; no number is used twice
	list []segment
}

func (s segments) newest() segment { return s.list[len(s.list)-1] }

// end returns the position of the last record of segment i, given the position of the log's last record.
func (s segments) end(i int, last position) position {
	if i+1 < len(s.list) {
		return s.list[i+1].predecessor
	}
	return last
}

// startPosition returns the position just before the segment's first remaining record, given the log's last trimmed position.
func (s segment) startPosition(low position) position {
	if s.predecessor.zxid > low.zxid {
		return s.predecessor
	}
	return low
}

const (
	segmentName  = "segment."
	segmentEntry = 4 + 8 + 8
)

// keySegments holds the segment list: the next segment number (u32), then for each segment its number (u32), and the
// zxid (u64) and index (u64) of the record before it.
var keySegments = ldb.MetaKey("segments")

func encodeSegments(s segments) []byte {
	b := binary.BigEndian.AppendUint32(nil, s.next)
	for _, s := range s.list[1:] {
		b = binary.BigEndian.AppendUint32(b, s.number)
		b = append(b, encodePosition(s.predecessor)...)
	}
	return b
}

// decodeSegments decodes the segment list. The first entry, the base database, gets the given store; the others get
// none yet.
func decodeSegments(v []byte, own *segmentStore) (segments, error) {
	s := segments{next: 1, list: []segment{{segmentStore: own}}}
	if v == nil {
		return s, nil
	}
	if len(v) < 4 || (len(v)-4)%segmentEntry != 0 {
		return s, diskerr.Corruptf("segment list has an invalid length of %d bytes", len(v))
	}
	s.next = binary.BigEndian.Uint32(v)
	for v = v[4:]; len(v) > 0; v = v[segmentEntry:] {
		low, err := decodePosition(v[4:segmentEntry])
		number := binary.BigEndian.Uint32(v)
		if err != nil || number <= s.newest().number || number >= s.next {
			return s, diskerr.Corruptf("segment number %d is not between %d and %d", number, s.newest().number, s.next)
		}
		s.list = append(s.list, segment{number: number, predecessor: low})
	}
	return s, nil
}

func (l *Log) segmentDir(number uint32) string {
	return filepath.Join(l.db.Dir, segmentName+strconv.FormatUint(uint64(number), 10))
}

// loadSegments finds the first and the last record of the log. It opens only the newest segment.
// Whether a full one ends where the next begins is checked when it is read.
func (l *Log) loadSegments() error {
	v, err := l.db.Get(keySegments)
	if err != nil {
		return err
	}
	all, err := decodeSegments(v, l.segments.list[0].segmentStore)
	if err != nil {
		return diskerr.NewDamageError(l.db.Dir, err)
	}
	l.segments.next = all.next
	l.last = l.lastTrimmed
	if err := l.loadLastRecord(l.db); err != nil {
		return err
	}
	for i := range all.list[1:] {
		if err := l.loadSegment(all, i+1); err != nil {
			return err
		}
	}
	if err := l.loadNewest(); err != nil {
		return err
	}
	if err := l.loadEpochs(); err != nil {
		return err
	}
	if err := l.verifyWatermark(); err != nil {
		return err
	}
	return l.clearSegments()
}

// loadSegment adds segment i of the stored segment list to the log, and opens it if it is the newest.
func (l *Log) loadSegment(all segments, i int) error {
	s := all.list[i]
	s.segmentStore = l.newStore(l.segmentDir(s.number), nil)
	if i == 1 && s.predecessor != l.last {
		return diskerr.NewDamageError(s.dir,
			diskerr.Corruptf("the segment begins after zxid %s, but the previous records end at %s", s.predecessor.zxid, l.last.zxid))
	}
	if err := s.checkFiles(); err != nil { // check the files first, because LevelDB would recreate a missing segment as an empty one
		return err
	}
	if i+1 < len(all.list) {
		end := all.list[i+1].predecessor
		s.end = &end
		l.last = end
	} else if err := l.openNewest(s); err != nil {
		return err
	}
	l.segments.list = append(slices.Clip(l.segments.list), s)
	return nil
}

// openNewest opens the newest segment for writing.
func (l *Log) openNewest(s segment) (err error) {
	c := continuityCheck{last: l.last, committed: l.committed}
	s.journal, err = resumeJournal(s.dir, s.o, c.add)
	if err != nil {
		return err
	}
	if s.journal != nil {
		l.last = c.last
		l.committed = c.committed
		s.epochEnds = c.epochEnds
		s.epochEndsComplete = true
		return nil
	}
	s.db, err = s.openWritable()
	return err
}

// loadNewest finds the last record, and the last zxid known committed. If the newest segment has no
// records yet, these are in the one before it.
func (l *Log) loadNewest() error {
	n := len(l.segments.list)
	if n == 1 || l.segments.newest().journal != nil {
		return nil
	}
	low := l.last
	if err := l.loadLastRecord(l.segments.newest().db); err != nil || l.last != low || n == 2 {
		return err
	}
	before := l.segments.list[n-2]
	before.acquire()
	defer before.release()
	it, err := before.read(&util.Range{Start: recordKey(low.zxid), Limit: append(recordKey(low.zxid), 0)})
	if err != nil {
		return err
	}
	defer it.Release()
	if !it.Next() {
		return diskerr.WrapRead(before.dir, cmp.Or(it.Error(), diskerr.Corruptf("record %s is missing", low.zxid)))
	}
	last, err := decodeRecord(it.Key(), it.Value())
	if err != nil {
		return diskerr.NewDamageError(before.dir, err)
	}
	l.committed = max(l.committed, last.committed)
	return nil
}

// loadLastRecord finds the last record of a database, whose first record must follow l.last.
func (l *Log) loadLastRecord(db *ldb.DB) error {
	it := db.Iterate(recordsAfter(l.last.zxid))
	defer it.Release()
	if it.First() {
		first, err := decodeRecord(it.Key(), it.Value())
		if err == nil {
			err = first.follows(l.last)
		}
		if err != nil {
			return diskerr.NewDamageError(db.Dir, err)
		}
	}
	if it.Last() {
		last, err := decodeRecord(it.Key(), it.Value())
		if err != nil {
			return diskerr.NewDamageError(db.Dir, err)
		}
		l.last = last.position
		l.committed = max(l.committed, last.committed)
	}
	if err := it.Error(); err != nil {
		return diskerr.WrapRead(db.Dir, err)
	}
	return nil
}

// recordsAfter returns the range of all records after z.
func recordsAfter(z wire.Zxid) *util.Range {
	return &util.Range{Start: append(recordKey(z), 0), Limit: []byte{prefixRecord + 1}}
}

// clearSegments deletes the segment directories that are not in the segment list: trimmed ones, and preallocated ones.
// A preallocated segment with records is damage, because the list has then lost an entry.
func (l *Log) clearSegments() error {
	files := l.files()
	names, err := files.ReadDir(l.db.Dir)
	if err != nil {
		return diskerr.WrapRead(l.db.Dir, err)
	}
	for _, name := range names {
		used := slices.ContainsFunc(l.segments.list[1:], func(s segment) bool {
			return s.dir == filepath.Join(l.db.Dir, name)
		})
		if used || !strings.HasPrefix(name, segmentName) {
			continue
		}
		dir := filepath.Join(l.db.Dir, name)
		remove := l.removeDropped
		if n, err := strconv.ParseUint(name[len(segmentName):], 10, 32); err == nil && uint32(n) >= l.segments.next {
			if err := l.checkUnused(dir); err != nil {
				return err
			}
			remove = l.removeSegment // its name will be used again
		}
		if err := remove(dir); err != nil {
			return err
		}
	}
	return nil
}

// checkUnused checks that there are no records in a segment that was never used.
func (l *Log) checkUnused(dir string) error {
	t, err := openJournal(dir, l.o, func(record) error { return nil })
	if err != nil || t == nil {
		return err
	}
	return errors.Join(diskerr.NewDamageError(l.db.Dir, diskerr.Corruptf("there are records in %s, which is not in the list of segments", dir)), t.close())
}

func (l *Log) files() durable.FileSystem {
	if l.o.Files == nil {
		return durable.OS{}
	}
	return l.o.Files
}

// nextSegment is the log segment that will follow the newest. It is preallocated in the background, since that takes several
// syncs, and is not in the segment list yet.
type nextSegment struct {
	*segmentStore
	err               error
	stopPreallocating func()        // tells the background goroutine to stop preallocating
	done              chan struct{} // closed when the preallocation has finished or failed
}

// startPreallocation starts creating the next segment in the background, with zeros if they pay (preallocation.go). The
// caller holds l.write.
func (l *Log) startPreallocation() {
	wanted := make(chan struct{})
	n := &nextSegment{segmentStore: l.newStore(l.segmentDir(l.segments.next), nil),
		stopPreallocating: sync.OnceFunc(func() { close(wanted) }), done: make(chan struct{})}
	l.next = n
	if l.segments.newest().mix.mostlyLarge() {
		n.stopPreallocating()
	}
	go func() {
		defer close(n.done)
		n.journal, n.err = newJournalWriter(n.dir, n.o, wanted)
		n.epochEndsComplete = true
	}()
}

// awaitPreallocated waits until the next segment is preallocated, and returns it. The caller holds l.write.
func (l *Log) awaitPreallocated() (*segmentStore, error) {
	n := l.next
	n.stopPreallocating()
	<-n.done
	if n.err != nil {
		l.next = nil // the next Append tries again
	}
	return n.segmentStore, n.err
}

// newestSegmentUsage returns the size of the newest segment and the size at which it is full.
func (l *Log) newestSegmentUsage() (size, limit int64) {
	newest := l.segments.newest()
	if newest.journal != nil {
		return newest.journal.length(), segmentLimit(l.o)
	}
	return newest.bytes(), cmp.Or(l.o.SegmentBytes, tableBytes)
}

// prepareSoon begins to create the next segment once the newest is half full.
func (l *Log) prepareSoon() {
	if size, limit := l.newestSegmentUsage(); size >= limit/2 && l.next == nil {
		l.startPreallocation()
	}
}

// storeForAppend returns the store for the next append: the newest segment, or a new segment if the newest is full. The
// caller holds l.write.
func (l *Log) storeForAppend() (*segmentStore, error) {
	newest := l.segments.newest()
	e := l.bounds()
	l.prepareSoon()
	if size, limit := l.newestSegmentUsage(); size < limit || e.last == newest.startPosition(e.lastTrimmed) {
		return newest.segmentStore, nil
	}
	s, err := l.awaitPreallocated()
	if err != nil {
		return nil, err
	}
	if newest.number != 0 {
		if err := newest.findEpochs(); err != nil {
			return nil, err
		}
	}
	grown := segments{l.segments.next + 1, append(slices.Clip(l.segments.list), segment{l.segments.next, e.last, s})}
	// Invariant: a segment is listed durably before any record is written to it.
	b := new(leveldb.Batch)
	b.Put(ldb.KeyFormat, ldb.EncodeFormat(ldb.KindLog, segmentFormat))
	b.Put(keySegments, encodeSegments(grown))
	b.Put(keyEpochs, encodeEpochs(grown))
	if err := l.db.Commit(b); err != nil {
		return nil, err
	}
	l.mu.Lock()
	l.segments = grown
	l.next = nil
	l.mu.Unlock()
	if newest.number != 0 {
		newest.markFull(e.last)
	}
	return s, nil
}
