package wal

import (
	"errors"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// trimBatchRecords is the maximum number of records that one step of Trim removes. It bounds how long an Append may have to
// wait.
const trimBatchRecords = 2048

// PinAgainstTrim keeps Trim from removing records after z until release is called, for example during the transfer of a snapshot
// at z. Records may have been trimmed already, so the caller must check TrimmedZxid.
func (l *Log) PinAgainstTrim(z wire.Zxid) (release func()) {
	l.truncateMu.Lock()
	defer l.truncateMu.Unlock()
	pin := &z
	l.pins[pin] = true
	return func() {
		l.truncateMu.Lock()
		defer l.truncateMu.Unlock()
		delete(l.pins, pin)
	}
}

// AdvancePins lets Trim remove the records before the given zxid, even if they are pinned.
func (l *Log) AdvancePins(below wire.Zxid) {
	l.truncateMu.Lock()
	defer l.truncateMu.Unlock()
	for z := range l.pins {
		if *z < below {
			*z = below - 1
		}
	}
}

// limitToPins lowers the zxid up to which Trim removes records, so that no pinned record is removed. The caller holds
// l.truncateMu.
func (l *Log) limitToPins(below wire.Zxid) wire.Zxid {
	for z := range l.pins {
		if *z < below {
			below = *z + 1
		}
	}
	return below
}

// TrimLimit returns the highest argument of Trim that leaves at least the given number of bytes in full segments, or 0 if
// the log is smaller than that. The newest segment does not count, because most of its file may be preallocated.
func (l *Log) TrimLimit(keepBytes int64) wire.Zxid {
	l.mu.RLock()
	list := l.segments.list
	l.mu.RUnlock()
	for i := len(list) - 2; i > 0; i-- {
		keepBytes -= list[i].bytes()
		if keepBytes <= 0 {
			return list[i].predecessor.zxid + 1
		}
	}
	return 0
}

// SegmentsBetween returns by how many segments the record at to follows the record at from.
func (l *Log) SegmentsBetween(from, to wire.Zxid) (n int) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range l.segments.list[1:] {
		if from <= s.predecessor.zxid && s.predecessor.zxid < to {
			n++
		}
	}
	return n
}

// IsInOldestSegmentAfterTrim reports whether Trim has removed all segments before that of the record at z, and that
// segment is full.
func (l *Log) IsInOldestSegmentAfterTrim(z wire.Zxid) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	list := l.segments.list
	return l.lastTrimmed.index > 0 && len(list) > 2 && list[1].predecessor == l.lastTrimmed && z <= list[2].predecessor.zxid
}

// Trim removes the records before the given zxid, which must be committed, and frees their space. It may run
// concurrently with Append. A segment is removed whole once none of its records is needed, which never blocks Append.
// Records in the base database are deleted in steps, and Append waits for one step at most.
func (l *Log) Trim(below wire.Zxid) error {
	if err := l.db.BeginOp(); err != nil {
		return err
	}
	trimmed, err := l.removeBelow(below)
	var dropped []segment
	if err == nil {
		dropped, err = l.dropSegmentsBefore(below)
	}
	err = errors.Join(err, l.retryRemovals(), l.removeSegments(dropped))
	l.db.EndOp()
	if err != nil || !trimmed {
		return err
	}
	// Compact after EndOp, so that Close interrupts the compaction instead of waiting for it.
	return l.db.CompactRange(util.Range{Start: recordKey(0), Limit: recordKey(below)})
}

// dropSegmentsBefore removes from the segment list the oldest segments whose records all precede the given zxid. It keeps the
// newest segment, and does nothing while the base database still has records.
func (l *Log) dropSegmentsBefore(below wire.Zxid) (dropped []segment, err error) {
	l.write.Lock()
	defer l.write.Unlock()
	l.truncateMu.Lock()
	defer l.truncateMu.Unlock()
	below = l.limitToPins(below)
	e := l.bounds()
	kept := l.segments
	n := 0
	for n+2 < len(kept.list) && kept.list[1].startPosition(e.lastTrimmed) == e.lastTrimmed && kept.end(n+1, e.last).zxid < below {
		n++
	}
	if n == 0 {
		return nil, nil
	}
	dropped = kept.list[1 : n+1]
	kept.list = append(kept.list[:1:1], kept.list[n+1:]...)
	low := kept.list[1].predecessor
	committed := max(e.committed, low.zxid)
	b := new(leveldb.Batch)
	b.Put(keyLow, encodePosition(low))
	b.Put(keyCommitted, encodeZxid(committed))
	b.Put(keySegments, encodeSegments(kept))
	if err := l.db.Commit(b); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastTrimmed = low
	l.committed = committed
	l.segments = kept
	return dropped, nil
}

// removeBelow removes the records before the given zxid from the log's base database, step by step, and reports whether
// there were any.
func (l *Log) removeBelow(below wire.Zxid) (trimmed bool, err error) {
	for {
		if l.db.IsClosed() {
			return false, diskerr.ErrClosed
		}
		n, err := l.trimStep(below)
		if err != nil {
			return false, err
		}
		trimmed = trimmed || n > 0
		if n < trimBatchRecords {
			return trimmed, nil
		}
	}
}

// trimStep removes a bounded number of the oldest records from the base database, and stores the new start of the log
// in the same batch.
func (l *Log) trimStep(below wire.Zxid) (n int, err error) {
	l.write.Lock()
	defer l.write.Unlock()
	l.truncateMu.Lock()
	defer l.truncateMu.Unlock()
	below = l.limitToPins(below)
	e := l.bounds()
	own := l.segments.end(0, e.last)
	if e.lastTrimmed.zxid+1 >= below || own.zxid <= e.lastTrimmed.zxid {
		return 0, nil
	}
	batch := new(leveldb.Batch)
	low, n, err := l.deleteBelow(batch, e.lastTrimmed, below)
	if err != nil {
		return 0, err
	}
	committed := max(e.committed, low.zxid)
	batch.Put(keyLow, encodePosition(low))
	batch.Put(keyCommitted, encodeZxid(committed))
	if err := l.db.Commit(batch); err != nil {
		return 0, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastTrimmed = low
	l.committed = committed
	return n, nil
}

// deleteBelow adds to the batch the deletion of up to trimStep records, from the start of the log up to the given zxid.
// It returns the position of the last deleted record, and their number.
func (l *Log) deleteBelow(batch *leveldb.Batch, low position, below wire.Zxid) (position, int, error) {
	it := l.db.Iterate(recordsAfter(low.zxid))
	defer it.Release()
	n := 0
	for n < trimBatchRecords && it.Next() {
		r, err := decodeRecord(it.Key(), it.Value())
		if err == nil {
			err = r.follows(low)
		}
		if err != nil {
			return position{}, 0, diskerr.NewDamageError(l.db.Dir, err)
		}
		if r.zxid >= below {
			break
		}
		batch.Delete(it.Key())
		low = r.position
		n++
	}
	if err := it.Error(); err != nil {
		return position{}, 0, diskerr.WrapRead(l.db.Dir, err)
	}
	return low, n, nil
}
