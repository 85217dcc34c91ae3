package wal

import (
	"errors"
	"fmt"

	"github.com/syndtr/goleveldb/leveldb"

	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// TruncateAfter removes the records after z. It refuses to remove a record that is known to be committed. It removes
// the newest records first, so a crash in between leaves no gap.
func (l *Log) TruncateAfter(z wire.Zxid) error {
	if err := l.db.BeginOp(); err != nil {
		return err
	}
	defer l.db.EndOp()
	dropped, err := l.truncateAfter(z)
	return errors.Join(err, l.removeSegments(dropped)) // delete the dropped segments without holding a lock, since that may wait for readers
}

func (l *Log) truncateAfter(z wire.Zxid) (dropped []segment, err error) {
	l.write.Lock()
	defer l.write.Unlock()
	e := l.bounds()
	switch {
	case z >= e.last.zxid:
		return nil, nil
	case z < e.committed:
		return nil, fmt.Errorf("cannot truncate the log after zxid %s: records up to %s are committed", z, e.committed)
	}
	if err := l.lowerWatermark(); err != nil {
		return nil, err
	}
	l.truncateMu.Lock()
	defer l.truncateMu.Unlock()
	dropped, err = l.dropSegmentsAfter(z, e.committed)
	if err != nil {
		return nil, err
	}
	l.reset()
	newest := l.segments.newest()
	last, err := l.deleteAfter(newest, z)
	if err != nil {
		return dropped, err
	}
	if newest.db == l.db {
		l.batch.Put(keyCommitted, encodeZxid(e.committed))
	}
	if err := newest.remove(l.batch, last.zxid); err != nil {
		return dropped, err
	}
	l.mu.Lock()
	l.last = last
	l.mu.Unlock()
	return dropped, l.raiseWatermark()
}

// dropSegmentsAfter removes from the segment list the segments that have only records after z. It also stores the committed
// zxid in the metadata, because the records that carry it may be among those removed.
func (l *Log) dropSegmentsAfter(z, committed wire.Zxid) (dropped []segment, err error) {
	if len(l.segments.list) == 1 {
		return nil, nil
	}
	kept := l.segments
	for len(kept.list) > 1 && kept.newest().predecessor.zxid >= z {
		kept.list = kept.list[:len(kept.list)-1]
	}
	dropped = l.segments.list[len(kept.list):]
	// Verify the segment that becomes the newest before removing its successor, because only the successor records
	// where that segment must end.
	if err := kept.newest().reopen(); err != nil {
		return nil, err
	}
	b := new(leveldb.Batch)
	b.Put(keyCommitted, encodeZxid(committed))
	b.Put(keySegments, encodeSegments(kept))
	if err := l.db.Commit(b); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.segments = kept
	if len(dropped) > 0 {
		l.last = dropped[0].predecessor
	}
	return dropped, nil
}

// deleteAfter adds to l.batch the deletion of all records of s after z, and returns the position of the last remaining
// record.
func (l *Log) deleteAfter(s segment, z wire.Zxid) (position, error) {
	last := l.bounds().last
	it, err := s.read(recordsAfter(z))
	if err != nil {
		return position{}, err
	}
	defer it.Release()
	for it.Next() {
		r, err := decodeRecord(it.Key(), it.Value())
		if err != nil {
			return position{}, diskerr.NewDamageError(s.dir, err)
		}
		if l.batch.Len() == 0 {
			last = position{r.prev, r.index - 1}
		}
		l.batch.Delete(it.Key())
	}
	if err := it.Error(); err != nil {
		return position{}, diskerr.WrapRead(s.dir, err)
	}
	return last, nil
}
