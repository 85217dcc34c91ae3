package wal

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// These are LevelDB's write buffer sizes, kept small to save memory. A segment's buffer holds everything that LevelDB
// writes to that segment, so that it never flushes a table.
const (
	writeBufferBytes = 1 << 20
	tableBuffer      = tableBytes + 1<<20
)

// Log is the write-ahead log (WAL): records by zxid, the last zxid known to be committed, and the epochs and cluster
// id, which a member must never forget.
//
// Append, TruncateAfter, EnterEpoch and the Set methods must not be called concurrently. All other methods may be.
type Log struct {
	// OnAppend, if not nil, is called after each append with its last zxid. Set it before the first append.
	OnAppend func(last wire.Zxid, records int, took time.Duration)

	db *ldb.DB // the base database, which holds the log's metadata and the records before the first segment
	o  ldb.Options

	next      *nextSegment // the next segment, which is being preallocated in the background; nil if there is none
	write     sync.Mutex   // held while writing records, and by Trim for one step at a time; also guards the next field
	batch     *leveldb.Batch
	records   []record          // scratch space of Append
	watermark *WatermarkTracker // maintains the file that records how far the log is synced; may be nil

	copiedUpTo wire.Zxid // the original log's last zxid, if these files are an incomplete copy of a running server's

	truncateMu sync.RWMutex // held exclusively while records are removed, and shared while a reader starts; acquire it after l.write
	pins       map[*wire.Zxid]bool

	mu sync.RWMutex // guards the fields below; never held during disk I/O
	recordRange
	segments          segments
	idle              idleSegments
	stillOpen         []string // directories of dropped segments that could not be removed yet
	accepted, current wire.Epoch
	ensemble          string
	history           peermsg.EpochHistory
	runs              peermsg.StandaloneRuns
	integrity         Integrity
	importState       importState
	pairID            string
	emptied           bool
	containerAgeBase  int64
}

// recordRange is the range of records in the log.
//
// Invariant: the records in (low, last] are synced, and each names its predecessor's zxid and index, so a gap is
// detectable.
// Invariant: committed never decreases, and no record up to committed is ever truncated.
type recordRange struct {
	lastTrimmed position // the last trimmed record
	last        position // the last record; equal to low when the log is empty
	committed   wire.Zxid
}

// Recovery describes what opening a log found, for the server's startup message.
type Recovery struct {
	Created       bool          // no log existed, so an empty one was created
	Records       uint64        // records in the log
	LastZxid      wire.Zxid     // 0 when empty
	CommittedZxid wire.Zxid     // last zxid known committed
	Bytes         int64         // size on disk
	Tail          ldb.TailState // whether the last write was complete, torn or corrupt
	DroppedBytes  int64         // bytes of a torn or corrupt tail that were dropped
	// OriginalLastZxid is the last zxid of the original log, if the files were copied from a running server and lack some of
	// its records. Otherwise it is 0.
	OriginalLastZxid wire.Zxid
}

// maxBaseTables is how many LevelDB tables the log's base database may have before they are compacted. Each start may add a
// small one.
const maxBaseTables = 16

// neverCompact is a table count that is never reached. As a LevelDB trigger, it disables compactions and write stalls.
const neverCompact = 1 << 20

// Open opens or creates the log in dir. It drops a torn or corrupt tail. For any other damage, it returns ErrDamaged
// and leaves the files unchanged.
func Open(dir string, o ldb.Options) (*Log, Recovery, error) { return OpenWithWatermark(dir, o, nil) }

// OpenWithWatermark is like Open, but also checks the log against its high-watermark file, which records how far the log
// was synced, and keeps that file up to date.
func OpenWithWatermark(dir string, o ldb.Options, mark *WatermarkTracker) (*Log, Recovery, error) {
	o.FirstWriteError = new(ldb.WriteFailure)
	lo := levelDBOptions(o, writeBufferBytes)
	lo.CompactionL0Trigger = maxBaseTables
	base := o
	base.OnLock = func(s storage.Storage) error { return mark.validateStored(dir, s) }
	db, err := ldb.Open(dir, ldb.KindLog, base, lo)
	if err != nil {
		return nil, Recovery{}, errors.Join(err, mark.close())
	}
	l := &Log{db: db, o: o, watermark: mark, batch: new(leveldb.Batch), pins: make(map[*wire.Zxid]bool)}
	l.segments.list = []segment{{segmentStore: l.newStore(dir, db)}}
	if err := l.load(); err != nil {
		l.Close() // ignore the Close error in favor of the earlier one
		return nil, Recovery{}, err
	}
	l.prepareSoon() // preallocate the next segment in the background, while the server starts
	return l, l.recovery(), nil
}

// levelDBOptions returns LevelDB's settings for the log's base database, or for a segment.
func levelDBOptions(o ldb.Options, buffer int) *opt.Options {
	lo := o.LevelDBOptions(buffer)
	lo.Compression = opt.NoCompression
	// Records are written once and in order, so a compaction could only drop trimmed records, and Trim does that
	// itself. Other compactions would copy records again and stall writers.
	lo.CompactionL0Trigger = neverCompact
	lo.WriteL0SlowdownTrigger = neverCompact
	lo.WriteL0PauseTrigger = neverCompact
	return lo
}

func (l *Log) recovery() Recovery {
	tail, dropped := l.tailStates()
	return Recovery{
		Created:          l.db.Created,
		Records:          l.RecordCount(),
		LastZxid:         l.LastZxid(),
		CommittedZxid:    l.CommittedZxid(),
		Bytes:            l.Size(),
		Tail:             tail,
		DroppedBytes:     dropped,
		OriginalLastZxid: l.copiedUpTo,
	}
}

// writableDBs returns the databases that LevelDB writes to: the base database and, unless a journalWriter writes it, the
// newest segment.
func (l *Log) writableDBs() []*ldb.DB {
	if newest := l.segments.newest().openDB(); newest != nil && newest != l.db {
		return []*ldb.DB{l.db, newest}
	}
	return []*ldb.DB{l.db}
}

// tailStates reports whether any of the log's writable databases ended with a torn or corrupt write, and how many bytes
// were dropped.
func (l *Log) tailStates() (tail ldb.TailState, dropped int64) {
	for _, db := range l.writableDBs() {
		tail = max(tail, db.JournalTail.TailState)
		dropped += db.JournalTail.DroppedBytes
	}
	return tail, dropped
}

// load reads the metadata, and the first and the last record. The records between
// are checked when they are read. After a torn tail, load checks all of them.
func (l *Log) load() error {
	if err := l.loadMeta(); err != nil {
		return err
	}
	if err := l.loadSegments(); err != nil {
		return err
	}
	if tail, _ := l.tailStates(); tail != ldb.TailClean {
		if err := l.Scan(0, func(schema.Entry) error { return nil }); err != nil {
			return err
		}
	}
	if err := l.storeDataLoss(); err != nil {
		return err
	}
	return l.startWatermark()
}

func (l *Log) loadMeta() (err error) {
	read := func(key []byte, decode func([]byte) error) {
		if err != nil {
			return
		}
		var v []byte
		v, err = l.db.Get(key)
		if err == nil {
			if err = decode(v); err != nil {
				err = diskerr.NewDamageError(l.db.Dir, fmt.Errorf("%s: %w", key[1:], err))
			}
		}
	}
	read(keyLow, func(v []byte) (err error) { l.lastTrimmed, err = decodePosition(v); return })
	read(keyCommitted, func(v []byte) (err error) { l.committed, err = decodeZxid(v); return })
	read(keyAccepted, func(v []byte) (err error) { l.accepted, err = decodeEpoch(v); return })
	read(keyCurrent, func(v []byte) (err error) { l.current, err = decodeEpoch(v); return })
	read(keyEnsemble, func(v []byte) error { l.ensemble = string(v); return nil })
	read(keyHistory, func(v []byte) (err error) { l.history, err = decodeHistory(v); return })
	read(keyRuns, func(v []byte) (err error) { l.runs, err = decodeRuns(v); return })
	read(keyIntegrity, func(v []byte) (err error) { l.integrity, err = decodeIntegrity(v); return })
	read(keyImported, func(v []byte) (err error) { l.importState, err = decodeImportState(v); return })
	read(keyPairID, func(v []byte) error { l.pairID = string(v); return nil })
	read(keyEmptied, func(v []byte) error { l.emptied = v != nil && l.integrity != LogIntact; return nil })
	read(keySince, func(v []byte) error {
		ms, err := ldb.DecodeUint(v, 8)
		l.containerAgeBase = int64(ms)
		return err
	})
	return err
}

// Append atomically writes and syncs entries, whose zxids must ascend from the last record's, together with the last
// zxid known to be committed. After an error, these entries may or may not be on disk and the log must be reopened;
// earlier records are safe.
func (l *Log) Append(entries []schema.Entry, committed wire.Zxid) error {
	if len(entries) == 0 {
		return nil
	}
	if err := l.db.BeginOp(); err != nil {
		return err
	}
	defer l.db.EndOp()
	l.write.Lock()
	defer l.write.Unlock()
	newest, err := l.storeForAppend()
	if err != nil {
		return err
	}
	e := l.bounds()
	e.committed = max(e.committed, committed)
	records := l.records[:0]
	defer func() { l.keepForReuse(records) }()
	for _, entry := range entries {
		if entry.Zxid <= e.last.zxid {
			return fmt.Errorf("cannot append zxid %s to the log: it is not greater than the last zxid, %s", entry.Zxid, e.last.zxid)
		}
		if e.last.zxid.Epoch() != entry.Zxid.Epoch() {
			newest.endEpoch(e.last.zxid)
		}
		next := position{entry.Zxid, e.last.index + 1}
		records = append(records, record{position: next, prev: e.last.zxid, committed: e.committed, data: entry.Data, tail: entry.SharedBody})
		e.last = next
	}
	began := time.Now()
	if err := newest.commit(records); err != nil {
		return err
	}
	if l.OnAppend != nil {
		l.OnAppend(e.last.zxid, len(entries), time.Since(began))
	}
	l.mu.Lock()
	l.last = e.last
	l.committed = e.committed
	l.mu.Unlock()
	return l.raiseWatermark()
}

// maxReusedRecords is the capacity up to which Append keeps its scratch space.
const maxReusedRecords = 1 << 12

// keepForReuse keeps a slice for the next Append, without the records' data.
func (l *Log) keepForReuse(records []record) {
	if cap(records) <= maxReusedRecords {
		clear(records)
		l.records = records
	}
}

// reset empties the batch, and frees its buffer if a large write has grown that.
func (l *Log) reset() {
	if len(l.batch.Dump()) > ldb.MaxReusedBatchBytes {
		l.batch = new(leveldb.Batch)
	}
	l.batch.Reset()
}

// Close closes the log. Scans in progress end with ErrClosed; Close waits for that.
func (l *Log) Close() error {
	unstored := l.storeNotedCommit()
	if err := l.db.WaitForPendingOps(); err != nil {
		return err
	}
	l.idle.keepOpen(nil)
	l.mu.RLock()
	list := l.segments.list
	l.mu.RUnlock()
	var err error
	if n := l.next; n != nil {
		n.stopPreallocating()
		<-n.done
		err = n.closePermanently()
		if l.db.WriteFailure() == nil { // after a write failure the preallocated segment may already be listed, so leave it to the next start
			err = errors.Join(err, l.removeSegment(n.dir))
		}
	}
	for _, s := range list[1:] {
		err = errors.Join(err, s.closePermanently())
	}
	return errors.Join(err, unstored, l.closeWatermark(), l.db.CloseAndUnlock()) // release the base database last, since its file lock protects all segments
}
