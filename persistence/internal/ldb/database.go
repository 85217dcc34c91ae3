package ldb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"sync"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/iterator"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/held"
)

// Options configure how a database is opened. The zero value uses the operating system's files.
type Options struct {
	// Open opens the storage of a directory; nil is OpenFiles.
	Open func(dir string) (storage.Storage, error)
	// Files lists and removes the directories that Open creates; nil means the operating system's file system.
	Files durable.FileSystem
	// FreeBytes returns the free space in the file system of a directory; nil means that the space is unlimited.
	FreeBytes func(dir string) (int64, error)
	// NoSync disables fsync.
	NoSync bool
	// FirstWriteError is the first write failure, shared by all databases of a log. It may be nil.
	FirstWriteError *WriteFailure
	// Deleted receives the deleted files that a reader still holds. It may be nil.
	Deleted *held.Deleted
	// OnLock is called once the directory is locked, and before LevelDB changes its files. It may be nil.
	OnLock func(storage.Storage) error

	// The following sizes are overridden only by tests; 0 means the default.
	WriteBuffer   int   // size at which LevelDB starts a new journal
	SegmentBytes  int64 // size at which a log starts a new segment
	ManifestBytes int64 // size at which a snapshot database rewrites its LevelDB manifest
}

// LatestFormat is the latest disk format that this package reads. A database is written in the oldest format that can express
// it, so that a rollback stays possible.
const LatestFormat = 4

// FirstFormat is the format of a new database.
const FirstFormat = 1

const (
	blockCache   = 1 << 20
	maxOpenFiles = 64
	// A batch's buffer is reused only up to this size.
	MaxReusedBatchBytes = 1 << 20
)

// LevelDBOptions returns the LevelDB settings that the log and the snapshot share. Large batches go through the
// journal, too, instead of becoming implicit transactions.
func (o Options) LevelDBOptions(buffer int) *opt.Options {
	if o.WriteBuffer > 0 {
		buffer = o.WriteBuffer
	}
	return &opt.Options{
		WriteBuffer:                  buffer,
		CompactionTableSize:          buffer,
		BlockCacheCapacity:           blockCache,
		OpenFilesCacheCapacity:       maxOpenFiles,
		DisableLargeBatchTransaction: true,
		DisableSeeksCompaction:       true,
		NoWriteMerge:                 true,
		// Disable LevelDB's own manifest rotation, which loses the change that it was about to write.
		// DB.RewriteManifest rotates it instead.
		MaxManifestFileSize: math.MaxInt64,
	}
}

// These constants mark a database as a log or a snapshot. They are stored as the first byte of its format key's value.
const (
	KindLog      = 'l'
	KindSnapshot = 's'
)

// KeyFormat holds a database's kind and format version.
var KeyFormat = MetaKey("format")

// DB wraps an open LevelDB with what the log and the snapshot share: verification when opening, fail-stop after
// the first write error, and a close that waits for operations in progress.
type DB struct {
	Dir                string
	LevelDB            *leveldb.DB
	options            *opt.Options
	Disk               *Disk
	WriteOptions       *opt.WriteOptions
	JournalTail        JournalTail // whether the last journal ended cleanly, or with a torn or corrupt write
	Created            bool        // the database did not exist, and was created by this Open
	MayHaveLostRecords bool        // acknowledged records may be missing: see DataLossMarker

	mu        sync.Mutex
	idle      sync.Cond // signaled when the last operation in progress ends
	activeOps int       // operations in progress, which may hold iterators
	snapshots int       // open LevelDB snapshots
	closed    bool
	stuck     bool // a failed transaction holds LevelDB's locks, so its Close would block
}

// Open opens or creates the database of the given kind in dir.
func Open(dir string, kind byte, o Options, lo *opt.Options) (*DB, error) {
	s, err := OpenStorage(dir, o)
	if err != nil {
		return nil, diskerr.WrapOpen(dir, err)
	}
	d := &DB{Dir: dir, WriteOptions: &opt.WriteOptions{Sync: !o.NoSync}}
	d.idle.L = &d.mu
	readOnly := lo.ReadOnly
	if o.OnLock != nil {
		err = o.OnLock(s)
	}
	if err == nil {
		err = d.start(s, kind, o.FirstWriteError, lo)
	}
	if err != nil {
		return nil, errors.Join(diskerr.WrapOpen(dir, err), s.Close())
	}
	if err := d.checkFormat(kind, !readOnly); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// OpenStorage opens and locks the storage of dir, without starting LevelDB.
func OpenStorage(dir string, o Options) (storage.Storage, error) {
	if o.Open != nil {
		return o.Open(dir)
	}
	return openFiles(dir, o.Deleted)
}

func (d *DB) start(s storage.Storage, kind byte, failed *WriteFailure, lo *opt.Options) (err error) {
	d.Disk, err = NewDisk(s, failed, lo.WriteBuffer)
	if err != nil {
		return err
	}
	d.Disk.NoSync = !d.WriteOptions.Sync
	if lo.ReadOnly {
		if err := d.Disk.CheckNoFileMissing(); err != nil {
			return err
		}
	}
	d.JournalTail, err = InspectJournals(d.Disk)
	if err != nil {
		return err
	}
	if lo.ReadOnly && d.JournalTail.TailState != TailClean {
		return diskerr.Corruptf("the database's journal is truncated or corrupt at the end")
	}
	if kind == KindLog && !lo.ReadOnly {
		if err := d.markDataLoss(); err != nil {
			return err
		}
	}
	lo.Strict = opt.DefaultStrict
	if d.JournalTail.TailState == TailClean {
		lo.Strict |= opt.StrictJournal
	}
	if len(d.Disk.journalSizes) > 1 {
		lo.ReadOnly = false // LevelDB replays several journals only in writable mode
	}
	d.options = lo
	d.LevelDB, err = leveldb.Open(d.Disk, lo)
	if err != nil && d.Disk.WriteFailure() != nil {
		return d.WriteFailure() // LevelDB's own error may no longer wrap the cause
	}
	return err
}

// RewriteManifest reopens the database, which replaces its manifest by a compact one: the manifest grows by a record
// with each table. It does nothing while LevelDB snapshots are open, because they would become invalid. Only the writer
// may call it, and not during a compaction.
func (d *DB) RewriteManifest() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for d.activeOps > 0 {
		d.idle.Wait()
	}
	if d.closed {
		return diskerr.ErrClosed
	}
	if d.snapshots > 0 {
		return nil
	}
	if err := d.LevelDB.Close(); err != nil {
		d.Disk.StopWrites(err)
		return d.WriteFailure()
	}
	ldb, err := leveldb.Open(d.Disk, d.options)
	if err != nil {
		d.Disk.StopWrites(err)
		return d.WriteFailure()
	}
	d.LevelDB = ldb
	return nil
}

// checkFormat verifies that the database is of the expected kind (log or snapshot) and has a supported format version.
// In an empty database it stores both.
func (d *DB) checkFormat(kind byte, writable bool) error {
	v, err := d.Get(KeyFormat)
	if err != nil {
		return err
	}
	if v == nil && writable {
		return d.stampFormat(kind)
	}
	if len(v) != 5 || v[0] != kind {
		return diskerr.NewDamageError(d.Dir, diskerr.Corruptf("format marker %x is not that of a database of kind %q", v, kind))
	}
	if version := binary.BigEndian.Uint32(v[1:]); version > LatestFormat {
		return diskerr.NewerFormat(d.Dir, fmt.Sprintf("format %d, this version reads %d", version, LatestFormat))
	}
	return nil
}

func (d *DB) stampFormat(kind byte) error {
	it := d.Iterate(nil)
	full := it.First()
	it.Release()
	if err := it.Error(); err != nil {
		return diskerr.WrapRead(d.Dir, err)
	}
	if full {
		return diskerr.NewDamageError(d.Dir, diskerr.Corruptf("the format version is missing"))
	}
	d.Created = true
	b := new(leveldb.Batch)
	b.Put(KeyFormat, EncodeFormat(kind, FirstFormat))
	return d.Commit(b)
}

// EncodeFormat returns the value of KeyFormat.
func EncodeFormat(kind byte, version uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{kind}, version)
}

// Commit writes a batch atomically. After the first write error, it refuses all batches, and Disk also refuses
// LevelDB's background writes.
func (d *DB) Commit(b *leveldb.Batch) error {
	if err := d.BeginOp(); err != nil {
		return err
	}
	defer d.EndOp()
	if err := d.WriteFailure(); err != nil {
		return err
	}
	if err := d.LevelDB.Write(b, d.WriteOptions); err != nil {
		d.Disk.StopWrites(err)
		return d.WriteFailure()
	}
	return nil
}

// WriteFailure returns the write error that stopped the database, worded for operators, or nil.
func (d *DB) WriteFailure() error {
	if err := d.Disk.WriteFailure(); err != nil {
		return diskerr.WriteFailed(d.Dir, err)
	}
	return nil
}

// Get returns the value of key, nil if there is none.
func (d *DB) Get(key []byte) ([]byte, error) {
	v, err := d.LevelDB.Get(key, nil)
	if errors.Is(err, leveldb.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, diskerr.WrapRead(d.Dir, err)
	}
	return v, nil
}

// Iterate returns an iterator over the current content of a key range; nil means all keys.
func (d *DB) Iterate(r *util.Range) iterator.Iterator {
	return d.LevelDB.NewIterator(r, &opt.ReadOptions{DontFillCache: true})
}

// Snapshot returns a LevelDB snapshot. Call it between BeginOp and EndOp. release may be called more than once.
func (d *DB) Snapshot() (snap *leveldb.Snapshot, release func(), err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	snap, err = d.LevelDB.GetSnapshot()
	if err != nil {
		return nil, nil, err
	}
	d.snapshots++
	return snap, sync.OnceFunc(func() {
		snap.Release()
		d.mu.Lock()
		defer d.mu.Unlock()
		d.snapshots--
	}), nil
}

// AllKeys is the range of all keys, with explicit bounds. When LevelDB compacts an unbounded range with an empty
// memtable, it removes the memtable's journal although the manifest still names it.
var AllKeys = util.Range{Start: []byte{0}, Limit: []byte{0xff}}

// CompactRange compacts a key range to free the space of deleted and overwritten values. A failure stops all writes, like
// any write error.
func (d *DB) CompactRange(r util.Range) error {
	err := d.LevelDB.CompactRange(r)
	if err == nil {
		return nil
	}
	if errors.Is(err, leveldb.ErrClosed) && d.IsClosed() {
		return nil // Close interrupted the compaction; a later one frees the remaining space
	}
	d.Disk.StopWrites(err)
	return d.WriteFailure()
}

// TableBytes returns the size of the live tables, excluding journals and obsolete tables. It returns 0 once the
// database is closed.
func (d *DB) TableBytes() int64 {
	sizes, err := d.LevelDB.SizeOf([]util.Range{AllKeys})
	if err != nil {
		return 0 // the only error is that the database is closed
	}
	return sizes.Sum()
}

// BeginOp registers an operation that Close must wait for; EndOp unregisters it.
func (d *DB) BeginOp() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return diskerr.ErrClosed
	}
	d.activeOps++
	return nil
}

// EndOp ends an operation that BeginOp has registered.
func (d *DB) EndOp() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.activeOps--
	if d.activeOps == 0 {
		d.idle.Broadcast()
	}
}

// IsClosed reports whether Close or WaitForPendingOps has been called.
func (d *DB) IsClosed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.closed
}

// Close closes the database. Long reads poll IsClosed, and stop.
func (d *DB) Close() error {
	if err := d.WaitForPendingOps(); err != nil {
		return err
	}
	return d.CloseAndUnlock()
}

// WaitForPendingOps refuses new operations and waits for those in progress.
func (d *DB) WaitForPendingOps() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return diskerr.ErrClosed
	}
	d.closed = true
	for d.activeOps > 0 {
		d.idle.Wait()
	}
	return nil
}

// CloseAndUnlock closes LevelDB and unlocks the directory, after WaitForPendingOps.
func (d *DB) CloseAndUnlock() error {
	var err error
	d.mu.Lock()
	stuck := d.stuck
	d.mu.Unlock()
	if !stuck {
		defer d.Disk.SuspendThrottling()() // stop throttling, because LevelDB's Close waits for the running compaction
		err = d.LevelDB.Close()
	}
	if d.Disk.WriteFailure() != nil {
		err = nil // the write that failed has already returned this error
	}
	return errors.Join(err, d.Disk.Close())
}
