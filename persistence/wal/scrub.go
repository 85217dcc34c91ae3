package wal

import (
	"errors"
	"fmt"
	"os"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// ScrubTargets describes the current files of the log's base database and of each segment, whose checksums a scrub can
// then verify.
func (l *Log) ScrubTargets() (all []ldb.ScrubTarget) {
	l.mu.RLock()
	list := l.segments.list
	l.mu.RUnlock()
	for _, s := range list {
		s.mu.Lock()
		switch {
		case s.end != nil:
			all = append(all, fullSegment(s.dir, s.end.zxid))
		case s.journal != nil:
			all = append(all, s.journal.disk.ScrubTarget(s.dir))
		case s.db != nil:
			all = append(all, s.db.Disk.ScrubTarget(s.dir))
		}
		s.mu.Unlock()
	}
	return all
}

// fullSegment returns the scrub target of a full log segment, whose records must reach the given zxid.
func fullSegment(dir string, end wire.Zxid) ldb.ScrubTarget {
	var last wire.Zxid
	return ldb.ScrubTarget{
		Dir: dir,
		OnKey: func(key []byte) {
			if len(key) == recordKeyLen+8 && key[0] == prefixRecord {
				last = max(last, zxidOfKey(key))
			}
		},
		VerifyJournals: func(t *ldb.ScrubTarget) error { return verifyEnd(t, last, end) },
	}
}

// verifyEnd reads the journals of a full segment, and checks that its records reach the expected end, given the last
// zxid in its tables.
func verifyEnd(t *ldb.ScrubTarget, last, end wire.Zxid) error {
	entries, err := os.ReadDir(t.Dir)
	for _, e := range entries {
		fd := storage.FileDesc{Type: storage.TypeJournal}
		if _, other := fmt.Sscanf(e.Name(), "%d.log", &fd.Num); other != nil || e.Name() != fd.String() {
			continue
		}
		f, err := t.Open(fd)
		if err != nil {
			return err
		}
		c := &journalCursor{file: f, keyRange: recordsAfter(0)}
		for c.in.R = f; last < end && c.Next(); {
			last = max(last, zxidOfKey(c.Key()))
		}
		c.Release()
		if errors.Is(c.Error(), diskerr.ErrCorrupt) {
			return diskerr.Corruptf("file %s fails its checksum at offset %d", fd, c.in.Offset())
		} else if c.Error() != nil {
			return c.Error()
		}
	}
	if err == nil && last < end {
		return errWrongEnd(position{zxid: last}, position{zxid: end})
	}
	return err
}

// Dir returns the log's directory.
func (l *Log) Dir() string { return l.db.Dir }

// Closed reports whether Close has been called.
func (l *Log) Closed() bool { return l.db.IsClosed() }
