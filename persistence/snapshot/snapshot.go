package snapshot

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"
	"sync/atomic"
	"time"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// Snapshot is the tree and the session table on disk, as of one zxid. Checkpoints update it incrementally. It is not
// safe for concurrent use, except for Export, DurableZxid and LiveBytes.
//
// Invariant: its zxid is committed, and lies between the log's TrimmedZxid and its last record.
type Snapshot struct {
	// OnCheckpoint, if not nil, is called after each checkpoint. Set it before the first one.
	OnCheckpoint func(at wire.Zxid, took time.Duration)
	// OnExportError, if not nil, is called when an Export cannot read the snapshot. Set it before the first Export.
	OnExportError func(error)

	db      *ldb.DB
	batch   *leveldb.Batch
	garbage *garbageCollector
	parked  parkedIterators
	// maxManifestBytes is the size at which LevelDB's manifest is rewritten.
	maxManifestBytes int64
	tableBytes       int // size of a full table before compression
	zxid             wire.Zxid
	digest           uint64
	clusterVersion   uint8
	durableZxid      atomic.Uint64
}

// Checkpoint is an incremental update of a Snapshot: the changes between its zxid and a later one.
type Checkpoint struct {
	Zxid           wire.Zxid
	Digest         uint64 // digest of the whole tree at Zxid
	ClusterVersion uint8  // the cluster version of the record at Zxid
	LiveBytes      int64  // approximate size of the live keys and values; what the tables hold beyond that is garbage
	// Nodes yields paths with their stored values; a nil value deletes the znode. A value may be reused once the next
	// one is requested. Sorted paths are cheaper to write.
	Nodes    iter.Seq2[string, []byte]
	Sessions []SessionValue
}

// SessionValue is a session's stored value; a nil Value removes it.
type SessionValue struct {
	ID    int64
	Value []byte
}

// Open opens the snapshot in dir, or creates an empty one at zxid 0. If the snapshot is damaged,
// Open returns ErrDamaged and leaves the files as they are.
func Open(dir string, o ldb.Options) (*Snapshot, error) { return open(dir, o, compactAtTables) }

// Create creates an empty snapshot in dir, to be filled by Fill or Receive.
func Create(dir string, o ldb.Options) (*Snapshot, error) { return open(dir, o, moveAtTables) }

func open(dir string, o ldb.Options, level0Trigger int) (*Snapshot, error) {
	lo := o.LevelDBOptions(writeBuffer)
	lo.Compression = opt.SnappyCompression
	// Each checkpoint adds level-0 tables. Allowing many more of them than by default, and a larger level 1, avoids
	// most compaction work. Reads do not suffer, because tables are read only at startup. The snapshot's garbage
	// collector compacts them once they hold too much obsolete data.
	lo.CompactionL0Trigger = level0Trigger
	lo.WriteL0SlowdownTrigger = 256
	lo.WriteL0PauseTrigger = 384
	lo.CompactionTotalSize = 256 << 20
	db, err := ldb.Open(dir, ldb.KindSnapshot, o, lo)
	if err != nil {
		return nil, err
	}
	db.Disk.ThrottleCompactions.Store(true)
	s := &Snapshot{db: db, batch: new(leveldb.Batch), maxManifestBytes: cmp.Or(o.ManifestBytes, maxManifestBytes), tableBytes: lo.WriteBuffer}
	v, err := db.Get(keyApplied)
	if err == nil {
		var zxid uint64
		zxid, s.digest, err = ldb.DecodeUint64Pair(v)
		if err != nil {
			err = diskerr.NewDamageError(dir, err)
		}
		s.zxid = wire.Zxid(zxid)
	}
	if err == nil {
		s.clusterVersion, err = s.readClusterVersion()
	}
	if err != nil {
		db.Close() // ignore the Close error in favor of the earlier one
		return nil, err
	}
	s.durableZxid.Store(uint64(s.zxid))
	s.garbage = newGarbageCollector(db, lo.WriteBuffer, o.FreeBytes)
	return s, nil
}

// ZxidAndDigest returns the snapshot's zxid, and the tree's digest at that zxid.
func (s *Snapshot) ZxidAndDigest() (zxid wire.Zxid, digest uint64) { return s.zxid, s.digest }

// DurableZxid returns the zxid of the last checkpoint on disk, whose Commit may still be waiting for a compaction.
func (s *Snapshot) DurableZxid() wire.Zxid { return wire.Zxid(s.durableZxid.Load()) }

// LiveBytes returns the approximate size of the data before compression, as of the last checkpoint.
func (s *Snapshot) LiveBytes() int64 { return s.garbage.live() }

// ClusterVersion returns the cluster version as of the snapshot's zxid.
func (s *Snapshot) ClusterVersion() uint8 { return s.clusterVersion }

func (s *Snapshot) readClusterVersion() (uint8, error) {
	v, err := s.db.Get(keyClusterVersion)
	if err != nil {
		return 0, err
	}
	clusterVersion, err := decodeClusterVersion(v)
	if err != nil {
		return 0, diskerr.NewDamageError(s.db.Dir, err)
	}
	if clusterVersion > schema.MaxClusterVersion {
		return 0, diskerr.NewerFormat(s.db.Dir, fmt.Sprintf("cluster version %d, this version reads %d", clusterVersion, schema.MaxClusterVersion))
	}
	return clusterVersion, nil
}

// Load passes all znodes to the first callback, in the byte order of their paths, so that parents come before their
// children. It then passes all sessions to the second. The callbacks must not retain the values. If one returns an
// error, Load stops and returns it.
func (s *Snapshot) Load(node func(path string, value []byte) error, session func(id int64, value []byte) error) error {
	return s.LoadZeroCopy(func(path, value []byte) error { return node(string(path), value) }, session)
}

// LoadZeroCopy is like Load, but passes each path as a byte slice, which the callback must not retain.
func (s *Snapshot) LoadZeroCopy(node func(path, value []byte) error, session func(id int64, value []byte) error) error {
	if err := s.db.BeginOp(); err != nil {
		return err
	}
	defer s.db.EndOp()
	live := int64(0)
	err := s.forEach(func(key, value []byte) error {
		if isStateKey(key) {
			live += int64(len(key) + len(value))
		}
		return visitEntry(s.db.Dir, key, value, node, session)
	})
	if err == nil {
		s.garbage.setLiveBytes(live)
	}
	return err
}

// visitEntry passes a znode or a session to its callback, and ignores metadata.
func visitEntry(dir string, key, value []byte, node func(path, value []byte) error, session func(id int64, value []byte) error) error {
	switch key[0] {
	case prefixNode:
		return node(key[1:], value)
	case prefixSession:
		id, err := ldb.DecodeUint(key[1:], 8)
		if err != nil {
			return diskerr.NewDamageError(dir, fmt.Errorf("session key: %w", err))
		}
		return session(int64(id), value)
	}
	return nil
}

// closedEvery is the number of keys between two checks whether the snapshot is being closed.
const closedEvery = 256

// forEach passes all keys and their values to fn, which must not retain them. It reads only the tables, because the
// memtable is always empty: opening flushes it, and checkpoints write directly to tables.
func (s *Snapshot) forEach(fn func(key, value []byte) error) error {
	levels, release, err := s.db.PinTables()
	if err != nil {
		return diskerr.WrapRead(s.db.Dir, err)
	}
	defer release()
	m, err := ldb.NewTableMerge(s.db.Disk, levels)
	defer m.Release()
	if err != nil {
		return diskerr.WrapRead(s.db.Dir, err)
	}
	return forEachLive(s.db.Dir, m, s.db.IsClosed, fn)
}

// forEachLive passes the latest value of each key that is not deleted to fn.
func forEachLive(dir string, m *ldb.TableMerge, isClosed func() bool, fn func(key, value []byte) error) (err error) {
	var key []byte
	for n := 0; err == nil; n++ {
		c := m.First()
		if c == nil {
			return nil
		}
		if n%closedEvery == 0 && isClosed() {
			return diskerr.ErrClosed
		}
		if !bytes.Equal(c.Key, key) { // otherwise this is an older value of the same key
			key = append(key[:0], c.Key...)
			if deleted := c.Seq&0xff == 0; !deleted {
				if err := fn(key, c.It.Value()); err != nil {
					return err
				}
			}
		}
		err = m.Next()
	}
	return diskerr.WrapRead(dir, err)
}

// Commit atomically and durably applies a checkpoint. After an error, the snapshot is at the old or the new zxid, and
// must be reopened.
func (s *Snapshot) Commit(c *Checkpoint) error {
	if c.Zxid < s.zxid {
		return fmt.Errorf("cannot commit a checkpoint at zxid %s: the snapshot is already at the later zxid %s", c.Zxid, s.zxid)
	}
	began := time.Now()
	if err := s.storeInTransaction(s.entries(c)); err != nil {
		return err
	}
	if s.OnCheckpoint != nil {
		s.OnCheckpoint(c.Zxid, time.Since(began))
	}
	s.zxid = c.Zxid
	s.durableZxid.Store(uint64(c.Zxid))
	s.digest = c.Digest
	s.clusterVersion = max(c.ClusterVersion, s.clusterVersion)
	s.garbage.onCheckpoint(c.LiveBytes)
	if s.db.Disk.ManifestSize() > s.maxManifestBytes && s.garbage.idle() {
		return s.db.RewriteManifest()
	}
	return nil
}

// transactionPart is the size of the batches in which a checkpoint is written to its LevelDB transaction.
const transactionPart = 64 << 10

// storeInTransaction writes entries as a LevelDB transaction, which bypasses the journal and is never completely in memory. Even a small
// write to an active snapshot must be a transaction: see the crash rules in doc.go.
func (s *Snapshot) storeInTransaction(entries iter.Seq2[[]byte, []byte]) error {
	defer s.db.Disk.SuspendThrottling()()
	tr, err := s.db.Begin()
	if err != nil {
		return err
	}
	defer tr.Discard() // has no effect after commit
	s.batch.Reset()
	for key, value := range entries {
		if value == nil {
			s.batch.Delete(key)
		} else {
			s.batch.Put(key, value)
			s.garbage.onValueWritten(len(value))
		}
		if len(s.batch.Dump()) < transactionPart {
			continue
		}
		if err := tr.Write(s.batch); err != nil {
			return err
		}
		s.batch.Reset()
	}
	if err := tr.Write(s.batch); err != nil {
		return err
	}
	return tr.Commit()
}

// entries yields the database keys and values of a checkpoint. A key is valid only until the next one is requested.
func (s *Snapshot) entries(c *Checkpoint) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		var key []byte
		if c.Nodes != nil {
			for path, value := range c.Nodes {
				key = append(append(key[:0], prefixNode), path...)
				if !yield(key, value) {
					return
				}
			}
		}
		for _, v := range c.Sessions {
			key = binary.BigEndian.AppendUint64(append(key[:0], prefixSession), uint64(v.ID))
			if !yield(key, v.Value) {
				return
			}
		}
		format := uint32(clusterVersionFormat)
		if c.ClusterVersion > lastUncheckedVersion {
			format = checkedVersionFormat
		}
		if c.ClusterVersion > max(s.clusterVersion, schema.ClusterVersionFirst) &&
			!(yield(keyClusterVersion, []byte{c.ClusterVersion}) && yield(ldb.KeyFormat, ldb.EncodeFormat(ldb.KindSnapshot, format))) {
			return
		}
		yield(keyApplied, ldb.EncodeUint64Pair(uint64(c.Zxid), c.Digest))
	}
}

// ScrubTarget returns a description of the snapshot's current files, whose checksums a scrub can then verify.
func (s *Snapshot) ScrubTarget() ldb.ScrubTarget { return s.db.Disk.ScrubTarget(s.db.Dir) }

// Closed reports whether Close has been called.
func (s *Snapshot) Closed() bool { return s.db.IsClosed() }

// Size returns the number of bytes on disk.
func (s *Snapshot) Size() int64 { return s.db.Disk.Size() }

// Err returns the write error that stopped the snapshot, or nil. Background work can fail too, so Err may report a
// failure before Commit does.
func (s *Snapshot) Err() error { return s.db.WriteFailure() }

// CancelCompactionWaits unblocks a Commit that waits for a compaction, now and later. Call it before Close, which aborts the
// compaction.
func (s *Snapshot) CancelCompactionWaits() { s.garbage.cancel.Do(func() { close(s.garbage.canceled) }) }

// Close closes the snapshot. A Load in progress ends with ErrClosed; Close waits for that.
func (s *Snapshot) Close() error {
	if err := s.db.WaitForPendingOps(); err != nil {
		return err
	}
	s.parked.releaseAll()
	return s.db.CloseAndUnlock()
}
