package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// A log that has lost its last synced writes looks like one that a crash has torn. The high watermark tells the two
// apart: a small file beside the log that says how far the log has been synced.
//
// Invariant: the watermark is never ahead of the durable log, whenever the kernel writes it back. It is raised after
// the log's sync and before the acknowledgement, so it needs no sync of its own. It is lowered, with a sync, before the
// log is truncated. A log that ends below its watermark has therefore lost synced writes.
//
// After a clean stop or kill -9 the watermark is exact. After a power loss it lags by the kernel's writeback delay.

// Watermark is the content of the high-watermark file, which records how far the log has been synced.
type Watermark struct {
	Magic      [4]byte
	Generation uint32 // number of the snapshot and log directories to which the watermark applies
	// ObsoleteFromManifest detects that an older release, which does not maintain the watermark, has opened and perhaps
	// truncated the log. It is 1 + the number of the log's LevelDB manifest, which increases at every opening; the
	// watermark is obsolete once the manifest on disk has reached it. 0 makes the watermark apply to any manifest. 0 is
	// stored until the log has been verified, so that a refused start is refused again.
	ObsoleteFromManifest        int64
	File                        fileID // identity of the watermark file itself; a copy of the file has a different one
	CleanShutdown               bool   // the log was closed cleanly, so a copy of its files cannot be inconsistent
	HadMembershipFile           bool   // these data once had a membership file, so a missing one is damage
	LastZxid, Committed         wire.Zxid
	AcceptedEpoch, CurrentEpoch wire.Epoch
	ClusterID                   [128]byte // padded with zeros
}

// fileID identifies a file by its inode and creation time, since inode numbers alone are reused.
type fileID struct {
	Inode uint64
	Birth int64 // creation time in ns since 1970; 0 if the file system does not report it
}

var watermarkMagic = [4]byte{'H', 'W', 'M', 1}

// encode serializes the watermark's fields, followed by a CRC-32C. The result fits in one sector, which a disk writes
// atomically.
func (w *Watermark) encode(b []byte) []byte {
	be := binary.BigEndian
	b = be.AppendUint64(be.AppendUint32(append(b[:0], watermarkMagic[:]...), w.Generation), uint64(w.ObsoleteFromManifest))
	b = be.AppendUint64(be.AppendUint64(b, w.File.Inode), uint64(w.File.Birth))
	for _, flag := range [...]bool{w.CleanShutdown, w.HadMembershipFile} {
		b = append(b, 0)
		if flag {
			b[len(b)-1] = 1
		}
	}
	b = be.AppendUint64(be.AppendUint64(b, uint64(w.LastZxid)), uint64(w.Committed))
	b = append(be.AppendUint32(be.AppendUint32(b, uint32(w.AcceptedEpoch)), uint32(w.CurrentEpoch)), w.ClusterID[:]...)
	return be.AppendUint32(b, crc32.Checksum(b, ldb.Castagnoli))
}

// DecodeWatermark decodes the high-watermark file. It returns nil if the file is damaged, or of a later version.
func DecodeWatermark(b []byte) *Watermark {
	w := new(Watermark)
	if _, err := binary.Decode(b, binary.BigEndian, w); err != nil || !bytes.Equal(b, w.encode(nil)) {
		return nil
	}
	return w
}

// Cluster returns the log's cluster id.
func (w *Watermark) Cluster() string { return string(bytes.TrimRight(w.ClusterID[:], "\x00")) }

// SupersededBy reports whether the watermark is obsolete, because the log's current manifest shows that a release
// without watermarks has opened the log since.
func (w *Watermark) SupersededBy(manifest storage.FileDesc) bool {
	return w.ObsoleteFromManifest != 0 && manifest.Num >= w.ObsoleteFromManifest
}

// WatermarkTracker checks a log against its high-watermark file, which records how far the log was synced, and keeps that
// file up to date. A nil WatermarkTracker does neither. The log's write mutex guards it.
type WatermarkTracker struct {
	path       string
	writable   bool       // false in a read-only view, and with NoSync, where a power loss may leave the log behind the watermark
	remove     bool       // delete the watermark file; set with NoSync
	stored     *Watermark // the stored watermark, which the log must reach; nil if there is none
	isLiveCopy bool       // the files are an unmodified copy of a running server's
	current    Watermark
	noted      wire.Zxid // see Log.NoteCommitted
	file       *os.File
	buf        []byte
}

// NewWatermarkTracker returns a WatermarkTracker for the file at path. found is the stored watermark or nil, and next is a
// template with the Generation and HadMembershipFile to store.
func NewWatermarkTracker(path string, o ldb.Options, found *Watermark, next Watermark) *WatermarkTracker {
	own := o.Files == nil
	return &WatermarkTracker{path: path, writable: own && !o.NoSync, remove: own && o.NoSync, stored: found, current: next}
}

// validateStored decides whether the stored watermark still applies to the log. If so, it marks the watermark as valid for any
// LevelDB manifest until the log is verified. It runs once the log is locked, before LevelDB changes its files.
func (t *WatermarkTracker) validateStored(dir string, s storage.Storage) error {
	if t == nil || t.stored == nil {
		return nil
	}
	if manifest, err := s.GetMeta(); err == nil && t.stored.SupersededBy(manifest) {
		t.stored = nil
		return nil
	}
	t.isLiveCopy = t.isUnmodifiedCopy(dir)
	if !t.writable && !t.remove {
		return nil
	}
	t.stored.ObsoleteFromManifest = 0
	return t.write(t.stored, true)
}

func (t *WatermarkTracker) write(w *Watermark, sync bool) (err error) {
	t.buf = w.encode(t.buf)
	if err := t.open(); err != nil {
		return err
	}
	if _, err = t.file.WriteAt(t.buf, 0); err == nil && sync {
		err = t.file.Sync()
	}
	return err
}

func (t *WatermarkTracker) open() (err error) {
	if t.file != nil {
		return nil
	}
	t.file, err = os.OpenFile(t.path, os.O_WRONLY|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	t.current.File, err = fileIdentity(t.path)
	if err != nil {
		return err
	}
	return t.file.Truncate(int64(len(t.current.encode(nil))))
}

// verifyWatermark returns an ErrDamaged if the log has lost synced writes. Otherwise the log takes the
// watermark's commit point.
func (l *Log) verifyWatermark() error {
	if l.watermark == nil || l.watermark.stored == nil {
		return nil
	}
	var lost error
	switch w := l.watermark.stored; {
	case l.last.zxid < w.LastZxid:
		lost = diskerr.Corruptf("the log is truncated: it ends at zxid %v, but was synced up to %v, so acknowledged writes are missing",
			l.last.zxid, w.LastZxid)
	case l.accepted < w.AcceptedEpoch || l.current < w.CurrentEpoch:
		lost = diskerr.Corruptf("the log is truncated: it has the accepted epoch %d and the current epoch %d, but %d and %d were synced",
			l.accepted, l.current, w.AcceptedEpoch, w.CurrentEpoch)
	default:
		l.committed = max(l.committed, w.Committed)
		return nil
	}
	if !l.isLiveCopy() {
		return diskerr.NewDamageError(l.db.Dir, lost)
	}
	l.copiedUpTo = l.watermark.stored.LastZxid
	if l.ensemble == "" {
		return nil
	}
	b := new(leveldb.Batch) // the original server has acknowledged more than this copy has, so the copy must not vote
	b.Put(keyIntegrity, []byte{byte(LogIncomplete)})
	l.integrity = LogIncomplete
	return l.db.Commit(b)
}

// isLiveCopy reports whether the files were copied from a running server, with the log copied earlier than the
// watermark file. Such a log is an older version of the original, and ends with a complete write.
func (l *Log) isLiveCopy() bool {
	newest := l.segments.newest()
	switch {
	case !l.watermark.isLiveCopy:
		return false
	case newest.journal != nil:
		return true
	}
	return newest.db.JournalTail.TailState == ldb.TailClean && newest.db.JournalTail.Size > 0
}

// isUnmodifiedCopy reports whether the watermark file was copied from a running server, and no journal in dir was
// modified afterwards. Only then can the order of copying explain a log that ends below its watermark.
func (t *WatermarkTracker) isUnmodifiedCopy(dir string) bool {
	id, err := fileIdentity(t.path)
	if err != nil || t.stored.CleanShutdown || id == t.stored.File {
		return false
	}
	modified := false
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".log" {
			return err
		}
		info, err := e.Info()
		if err == nil && id.Birth != 0 && info.ModTime().UnixNano() > id.Birth {
			modified = true
		}
		return err
	})
	return err == nil && !modified
}

// startWatermark writes a new watermark for the log, once the log has been verified against the old one.
func (l *Log) startWatermark() error {
	m := l.watermark
	if m != nil && m.remove {
		if err := os.Remove(m.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if m == nil || !m.writable {
		return nil
	}
	manifest, err := l.db.Disk.GetMeta()
	if err == nil {
		err = m.open()
		m.current.ObsoleteFromManifest = manifest.Num + 1
	}
	if err != nil {
		return diskerr.WrapOpen(l.db.Dir, err)
	}
	return l.raiseWatermark()
}

// raiseWatermark sets the watermark to the log's position, which must be synced already. The caller holds l.write.
func (l *Log) raiseWatermark() error {
	m := l.watermark
	if m == nil || !m.writable {
		return nil
	}
	l.mu.RLock()
	m.current.LastZxid = l.last.zxid
	m.current.Committed = min(max(l.committed, m.noted), l.last.zxid)
	m.current.AcceptedEpoch = l.accepted
	m.current.CurrentEpoch = l.current
	clear(m.current.ClusterID[copy(m.current.ClusterID[:], l.ensemble):])
	l.mu.RUnlock()
	return l.storeWatermark(false)
}

// lowerWatermark durably resets the watermark. It must precede a write that truncates records or lowers the current
// epoch. The caller holds l.write.
func (l *Log) lowerWatermark() error {
	if l.watermark == nil || !l.watermark.writable {
		return nil
	}
	l.watermark.current.LastZxid = 0
	l.watermark.current.CurrentEpoch = 0
	return l.storeWatermark(true)
}

func (l *Log) storeWatermark(sync bool) error {
	if err := l.watermark.write(&l.watermark.current, sync); err != nil {
		l.o.FirstWriteError.Record(fmt.Errorf("high watermark: %w", err))
		return l.db.WriteFailure()
	}
	return nil
}

// closeWatermark records a clean shutdown in the watermark, if the log was verified and no write has failed.
func (l *Log) closeWatermark() (err error) {
	l.write.Lock()
	defer l.write.Unlock()
	if m := l.watermark; m != nil && m.current.ObsoleteFromManifest != 0 && l.db.WriteFailure() == nil {
		m.current.CleanShutdown = true
		err = l.storeWatermark(true)
	}
	return errors.Join(err, l.watermark.close())
}

func (t *WatermarkTracker) close() error {
	if t == nil || t.file == nil {
		return nil
	}
	f := t.file
	t.file = nil
	t.writable = false
	return f.Close()
}
