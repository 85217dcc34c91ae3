package wal

import (
	"bytes"
	"fmt"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
	"troupe/wire/schema"
)

// Scan passes the records from the given zxid on (0 means all) to fn, in order, as of the start of the scan. fn may
// retain them; if it returns an error, Scan stops and returns it. Scan returns ErrDamaged if a record is corrupt or
// missing, and ErrLogTrimmed if Trim has removed some of the requested records.
func (l *Log) Scan(from wire.Zxid, fn func(schema.Entry) error) error {
	if err := l.db.BeginOp(); err != nil {
		return err
	}
	defer l.db.EndOp()
	v, err := l.newView(from)
	if err != nil {
		return err
	}
	defer v.release()
	if 0 < from && from <= v.lastTrimmed.zxid {
		return fmt.Errorf("cannot read the log from zxid %s: it has been %w up to zxid %s", from, diskerr.ErrLogTrimmed, v.lastTrimmed.zxid)
	}
	for {
		if l.db.IsClosed() {
			return diskerr.ErrClosed
		}
		r, ok, err := v.next()
		if err != nil || !ok {
			return err
		}
		if err := fn(schema.Entry{Zxid: r.zxid, Data: bytes.Clone(r.data)}); err != nil {
			return err
		}
	}
}

// continues checks that no record is missing between the position that a scan has reached and r.
func (r record) continues(at position) error {
	if at.index > 0 {
		return r.follows(at)
	}
	if r.prev > at.zxid {
		return diskerr.Corruptf("records from %s to %s are missing", at.zxid+1, r.prev)
	}
	return nil
}

// CheckSnapshotZxid checks that the log covers the given zxid of the snapshot: the log must neither begin after it nor
// end before it. Otherwise the log or the snapshot was rolled back, which is an ErrDamaged.
func (l *Log) CheckSnapshotZxid(applied wire.Zxid) error {
	e := l.bounds()
	switch {
	case applied < e.lastTrimmed.zxid:
		return diskerr.NewDamageError(l.db.Dir, diskerr.Corruptf("the checkpoint is at zxid %s, but the log begins after %s", applied, e.lastTrimmed.zxid))
	case applied > e.last.zxid:
		return diskerr.NewDamageError(l.db.Dir, diskerr.Corruptf("the checkpoint is at zxid %s, but the log ends at %s", applied, e.last.zxid))
	}
	return nil
}

func (l *Log) bounds() recordRange {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.recordRange
}

// LastZxid returns the zxid of the last record, 0 when the log is empty.
func (l *Log) LastZxid() wire.Zxid {
	if e := l.bounds(); e.last != e.lastTrimmed {
		return e.last.zxid
	}
	return 0
}

// TrimmedZxid returns the zxid after which the log begins: that of the last trimmed record or of the received snapshot,
// or 0.
func (l *Log) TrimmedZxid() wire.Zxid { return l.bounds().lastTrimmed.zxid }

// CommittedZxid returns the last zxid that the log has stored as committed. The leader may have committed a later one
// since, and the newest records are usually not committed yet.
func (l *Log) CommittedZxid() wire.Zxid { return l.bounds().committed }

// RecordCount returns the number of records in the log.
func (l *Log) RecordCount() uint64 {
	e := l.bounds()
	return e.last.index - e.lastTrimmed.index
}

// Size returns the number of bytes on disk.
func (l *Log) Size() (bytes int64) {
	l.mu.RLock()
	list := l.segments.list
	l.mu.RUnlock()
	for _, s := range list {
		bytes += s.bytes() // this may wait for a segment that is being opened
	}
	return bytes
}

// Err returns the write error that stopped the log, or nil. Background work can fail too, so Err may report a failure
// before Append does.
func (l *Log) Err() error { return l.db.WriteFailure() }
