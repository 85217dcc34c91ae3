package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// journalWriter writes the log's newest segment without running LevelDB. It appends batches to the only journal of an
// empty database, in LevelDB's own format, so a closed segment is an ordinary LevelDB database. That avoids LevelDB's
// memtable, which accounts for a sixth of the cost of a write and only helps readers. The newest segment's few readers
// scan the journal instead.
type journalWriter struct {
	dir   string
	disk  *ldb.Disk
	fd    storage.FileDesc
	file  *ldb.DiskWriter // nil if the journal is open only for reading
	seq   uint64          // LevelDB's sequence number of the next operation
	size  int64           // bytes in the journal, without the zeros after the last batch
	limit int64           // size at which the segment is full

	// scratch space for encoding a record
	key  [recordKeyLen]byte
	head [maxRecordOverhead]byte

	lastBatchOffset int64 // offset of the last batch that was written before the journal was reopened

	mu          sync.Mutex
	syncedBytes int64        // bytes of the journal that are synced
	sparseIndex []indexEntry // sparse index from zxids to journal blocks, in ascending order
	truncations []truncation // the log truncations recorded in this journal, in order
}

// indexEntry is an entry of the journal's sparse index. It maps a block to the first zxid of the first batch that begins in
// that block.
type indexEntry struct {
	firstZxid wire.Zxid
	block     int64
}

// truncation records a log truncation, which deleted all records written before it whose keys are at or above a limit.
type truncation struct {
	seq   uint64 // LevelDB sequence number of the deletion
	limit []byte
}

// blocksPerMark is the spacing of the journal's sparse index in blocks. It bounds how many blocks a reader scans to
// find its first record.
const blocksPerMark = 4

// newJournalWriter creates a log segment in a new directory, and preallocates its journal. Preallocation stops early
// when the channel is closed, because an append is waiting or zeros would not pay.
func newJournalWriter(dir string, o ldb.Options, wanted <-chan struct{}) (*journalWriter, error) {
	s, err := ldb.OpenStorage(dir, o)
	if err != nil {
		return nil, diskerr.WrapOpen(dir, err)
	}
	j := &journalWriter{dir: dir, seq: 1, limit: segmentLimit(o)}
	if err := j.begin(s, o, wanted); err != nil {
		return nil, errors.Join(diskerr.WrapOpen(dir, err), s.Close())
	}
	return j, nil
}

func (j *journalWriter) begin(s storage.Storage, o ldb.Options, wanted <-chan struct{}) error {
	b, err := ldb.EmptyDatabase()
	if err != nil {
		return err
	}
	j.disk, err = ldb.NewDisk(s, o.FirstWriteError, int(j.limit))
	if err != nil {
		return err
	}
	j.disk.NoSync = o.NoSync
	j.fd = b.Journal
	manifest, err := j.disk.Create(b.Manifest)
	if err != nil {
		return err
	}
	if _, err = manifest.Write(b.Content); err == nil {
		err = manifest.Sync()
	}
	if err = errors.Join(err, manifest.Close()); err != nil {
		return err
	}
	if err := j.disk.SetMeta(b.Manifest); err != nil {
		return err
	}
	j.file, err = j.disk.CreateFile(b.Journal)
	if err != nil {
		return err
	}
	format := new(leveldb.Batch)
	format.Put(ldb.KeyFormat, ldb.EncodeFormat(ldb.KindLog, ldb.FirstFormat))
	if err = j.file.Preallocate(j.limit, wanted); err == nil {
		err = j.writeBatch(format)
	}
	if err != nil {
		err = errors.Join(err, j.file.Close())
	}
	return err
}

// length is the size of the journal in bytes, without the zeros after the last batch.
func (j *journalWriter) length() int64 { return j.size }

// commit atomically appends and syncs records. If they extend the file, it adds up to the given number of zeros.
func (j *journalWriter) commit(records []record, extension int64) error {
	at := j.length() / ldb.BlockSize
	if err := j.writeRecords(records, extension); err != nil {
		return diskerr.WriteFailed(j.dir, err)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.addIndexEntry(records[0].zxid, at)
	j.syncedBytes = j.length()
	return nil
}

// addIndexEntry adds a batch's first zxid and its block to the sparse index, unless the previous entry is fewer than
// blocksPerMark blocks away.
func (j *journalWriter) addIndexEntry(first wire.Zxid, block int64) {
	if n := len(j.sparseIndex); n == 0 || block >= j.sparseIndex[n-1].block+blocksPerMark {
		j.sparseIndex = append(j.sparseIndex, indexEntry{first, block})
	}
}

// remove appends b, a batch that deletes all records after z.
func (j *journalWriter) remove(b *leveldb.Batch, z wire.Zxid) error {
	if b.Len() == 0 {
		return nil
	}
	c := truncation{j.seq, recordsAfter(z).Start}
	if err := j.writeBatch(b); err != nil {
		return diskerr.WriteFailed(j.dir, err)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.truncations = append(j.truncations, c)
	j.sparseIndex = slices.DeleteFunc(j.sparseIndex, func(m indexEntry) bool { return m.firstZxid > z })
	j.syncedBytes = j.length()
	return nil
}

// writeBuffers holds the buffers in which batches are encoded. An idle server gives them back.
var writeBuffers = sync.Pool{New: func() any { return new([]byte) }}

// beginBatch begins a batch as LevelDB does: with the sequence number of its first operation, and the number of
// operations. These follow, and have about size bytes.
func (j *journalWriter) beginBatch(buffer []byte, operations, size int) ldb.JournalEncoder {
	var header [ldb.BatchHeaderSize]byte
	binary.LittleEndian.PutUint64(header[:], j.seq)
	binary.LittleEndian.PutUint32(header[8:], uint32(operations))
	j.seq += uint64(operations)
	e := ldb.BeginJournalRecord(buffer, j.size, len(header)+size)
	e.Append(header[:])
	return e
}

// writeBatch appends and syncs a batch.
func (j *journalWriter) writeBatch(b *leveldb.Batch) error {
	e := j.beginBatch(nil, b.Len(), len(b.Dump()))
	e.Append(b.Dump())
	return j.write(e.End(), 0)
}

// maxRecordOverhead is how many bytes a record takes in a batch besides its data, at most.
const maxRecordOverhead = 2 + recordKeyLen + binary.MaxVarintLen32 + recordHeader

// writeRecords appends and syncs a batch that stores the records. It copies their data only once.
func (j *journalWriter) writeRecords(records []record, extension int64) error {
	size := 0
	for i := range records {
		size += maxRecordOverhead + records[i].size()
	}
	buffer := writeBuffers.Get().(*[]byte)
	defer writeBuffers.Put(buffer)
	e := j.beginBatch(*buffer, len(records), min(size, writePartBytes+2*ldb.BlockSize))
	for _, r := range records {
		key := appendRecordKey(j.key[:0], r.zxid)
		e.Append(appendRecordHeader(ldb.AppendPutHeader(j.head[:0], key, r.size()), key, r))
		for _, data := range [...][]byte{r.data, r.tail} {
			if err := j.appendInParts(&e, data); err != nil {
				return err
			}
		}
	}
	*buffer = e.End()
	return j.write(*buffer, extension)
}

// appendInParts appends data to a batch, and writes the batch's buffer whenever it is full.
func (j *journalWriter) appendInParts(e *ldb.JournalEncoder, data []byte) error {
	for part := range slices.Chunk(data, ldb.BlockSize) {
		e.Append(part)
		if e.Buffered() < writePartBytes {
			continue
		}
		if err := e.Flush(j.writePart); err != nil {
			return err
		}
	}
	return nil
}

// writePartBytes is the size of the parts in which a large batch is written, so that its buffer stays in the CPU's cache.
const writePartBytes = 256 << 10

func (j *journalWriter) writePart(part []byte) error {
	j.size += int64(len(part))
	return j.file.WritePart(part)
}

// write appends and syncs an encoded batch. If that extends the file, it adds up to the given number of zeros.
func (j *journalWriter) write(batch []byte, extension int64) error {
	j.size += int64(len(batch))
	if j.disk.NoSync {
		extension = 0
	}
	_, err := j.file.WriteAndExtend(batch, min(extension, j.limit-j.size))
	if err == nil && !j.disk.NoSync {
		err = j.file.Sync()
	}
	return j.disk.StopWrites(err)
}

// close closes the file. Cursors that were opened before stay usable.
func (j *journalWriter) close() (err error) {
	if j.file != nil {
		err = j.file.Close()
	}
	if j.disk.WriteFailure() != nil {
		err = nil // the write that failed has already returned this error
	}
	return errors.Join(err, j.disk.Close())
}

// read returns a cursor over the records in a key range, limited to those that are already synced.
func (j *journalWriter) read(r *util.Range) (*journalCursor, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	from := int64(0)
	for _, m := range j.sparseIndex {
		if bytes.Compare(recordKey(m.firstZxid), r.Start) <= 0 {
			from = m.block * ldb.BlockSize
		}
	}
	file, err := j.disk.Open(j.fd)
	if err != nil {
		return nil, diskerr.WrapRead(j.dir, err)
	}
	p := &journalCursor{file: file, keyRange: r, truncations: j.truncations}
	p.in.R = io.NewSectionReader(file, from, j.syncedBytes-from)
	p.in.BlockOffset = from
	return p, nil
}

// journalCursor reads the records of a journal in order. It implements cursor.
type journalCursor struct {
	file        storage.Reader
	in          ldb.JournalReader
	keyRange    *util.Range
	truncations []truncation
	limit       []byte // exclusive upper bound for the current batch's keys; higher ones were truncated or are out of range
	batch       leveldb.Batch
	bytes       []byte      // the current batch, encoded
	batchOffset int64       // offset in the file where the batch begins
	next        uint64      // sequence number of the operation after the batch
	hasDeletes  bool        // the journal has operations that delete records
	unread      [][2][]byte // key-value pairs of the current batch that Next has not returned yet
	current     [2][]byte
	err         error
}

func (j *journalCursor) Next() bool {
	for len(j.unread) == 0 {
		if j.err != nil || !j.read() {
			return false
		}
	}
	j.current = j.unread[0]
	j.unread = j.unread[1:]
	return true
}

// read decodes the next batch, and reports whether there was one.
func (j *journalCursor) read() bool {
	j.bytes = j.bytes[:0]
	for begun := false; ; {
		c, err := j.in.Next()
		if err != nil {
			if !errors.Is(err, io.EOF) {
				j.err = err
			}
			return false
		}
		if !begun && !c.IsFirst() {
			continue // skip a continuation fragment of a batch that began in the previous block
		}
		if !begun {
			begun = true
			j.batchOffset = j.in.Offset() - int64(ldb.FragmentHeaderSize+len(c.Payload))
		}
		j.bytes = append(j.bytes, c.Payload...)
		if c.IsLast() {
			break
		}
	}
	if len(j.bytes) < ldb.BatchHeaderSize {
		j.err = diskerr.ErrCorrupt
		return false
	}
	j.limit = j.keyRange.Limit
	seq := binary.LittleEndian.Uint64(j.bytes)
	for _, c := range j.truncations {
		if seq < c.seq && bytes.Compare(c.limit, j.limit) < 0 {
			j.limit = c.limit
		}
	}
	j.err = j.batch.Load(j.bytes[ldb.BatchHeaderSize:])
	if j.err == nil {
		j.err = j.batch.Replay(j)
	}
	j.next = seq + uint64(j.batch.Len())
	return j.err == nil
}

// Put implements leveldb.BatchReplay.
func (j *journalCursor) Put(key, value []byte) {
	if bytes.Compare(key, j.keyRange.Start) >= 0 && bytes.Compare(key, j.limit) < 0 {
		j.unread = append(j.unread, [2][]byte{key, value})
	}
}

// Delete implements leveldb.BatchReplay. It only notes that the journal has deletions: the cursor already skips the
// deleted records, using j.hasDeletes.
func (j *journalCursor) Delete([]byte) { j.hasDeletes = true }

func (j *journalCursor) Key() []byte   { return j.current[0] }
func (j *journalCursor) Value() []byte { return j.current[1] }
func (j *journalCursor) Error() error  { return j.err }
func (j *journalCursor) Release()      { _ = j.file.Close() } // the file was only read, so a Close error does not matter
