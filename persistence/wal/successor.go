package wal

import (
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// A running server replaces a damaged log by a successor: a new log with the same metadata, which begins after a
// snapshot that was written from memory.

// Succeed makes the empty log l the successor of old. l begins after the committed zxid at, and gets the given records,
// which follow that zxid. It reads nothing from old's files. Nothing may write to old meanwhile.
func (l *Log) Succeed(old *Log, at wire.Zxid, records []schema.Entry) error {
	old.mu.RLock()
	begin := InitialState{SnapshotZxid: at, Committed: at, AcceptedEpoch: old.accepted, CurrentEpoch: old.current, ClusterID: old.ensemble,
		Integrity: old.integrity, ImportState: old.importState, History: old.history, Runs: old.runs, Emptied: old.emptied}
	committed := old.committed
	pairID := old.pairID
	since := old.containerAgeBase
	old.mu.RUnlock()
	if begin.ImportState != notImported { // it is unknown how much of the imported data was committed
		begin.Committed = min(at, committed)
	}
	b := begin.batch()
	b.Put(keyPairID, []byte(pairID))
	b.Put(keySince, encodeMillis(since))
	if err := l.db.Commit(b); err != nil {
		return err
	}
	if err := l.loadMeta(); err != nil {
		return err
	}
	l.last = l.lastTrimmed
	if len(records) == 0 {
		return nil
	}
	return l.Append(records, min(committed, records[len(records)-1].Zxid))
}

// AttachWatermark starts the high watermark of a log that was opened without one.
func (l *Log) AttachWatermark(mark *WatermarkTracker) error {
	l.write.Lock()
	defer l.write.Unlock()
	l.watermark = mark
	return l.startWatermark()
}

// DetachWatermark closes the watermark file of a log that has been replaced, and keeps the log from writing it again.
func (l *Log) DetachWatermark() {
	l.write.Lock()
	defer l.write.Unlock()
	_ = l.watermark.close() // the file may be lost or damaged, and its content is obsolete
	l.watermark = nil
}

// JournalFile returns the file that receives the next record, or the zero value if that is not known.
func (l *Log) JournalFile() ldb.JournalFile {
	l.mu.RLock()
	s := l.segments.newest()
	l.mu.RUnlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.journal != nil:
		return s.journal.disk.JournalFile(s.dir)
	case s.db != nil:
		return s.db.Disk.JournalFile(s.dir)
	}
	return ldb.JournalFile{}
}

// PairID returns the random id that the log shares with its snapshot, or "" if it has none yet.
func (l *Log) PairID() string {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.pairID
}

// SetPairID durably stores the id that the log shares with its snapshot.
func (l *Log) SetPairID(id string) error {
	l.write.Lock()
	defer l.write.Unlock()
	return l.set(keyPairID, []byte(id), func() { l.pairID = id })
}

// WasEmptied reports whether a repair has discarded this server's data, and no leader has synchronized it since.
func (l *Log) WasEmptied() bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.emptied
}
