package backup

import (
	"bufio"
	"errors"
	"io"

	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/logreplay"
	"troupe/persistence"
	"troupe/persistence/wal"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/schema"
)

// load reads a snapshot of the backup in dir.
func (s *SnapshotFile) load(dir storage) (*znode.Restorer, error) {
	r := znode.NewRestorer(zookeeper.SessionPassword)
	return r, s.loadInto(dir, r)
}

// scan calls do for each znode of a snapshot, in the order of the file.
func (s *SnapshotFile) scan(dir storage, do func(path string, z *schema.Znode)) error {
	return s.loadInto(dir, &snapshotScanner{do: do})
}

func (s *SnapshotFile) loadInto(dir storage, t zookeeper.Tree) error {
	return s.read(dir, func(in io.Reader) error {
		found, err := zookeeper.ReadSnapshot(in, t)
		if err == nil && !found.ConsistentAtZxid {
			err = errors.New("the znodes in the snapshot do not match the snapshot's checksum")
		}
		if err != nil {
			return damagedError(dir, "%s: %v", s.File, err)
		}
		return nil
	})
}

// snapshotScanner is a zookeeper.Tree that passes each znode of a snapshot to a callback instead of storing it. It implements only
// the methods that zookeeper.ReadSnapshot calls.
type snapshotScanner struct {
	zookeeper.Tree
	do      func(path string, z *schema.Znode)
	session func(wire.SessionID) // may be nil
}

// Insert implements zookeeper.Tree.
func (s *snapshotScanner) Insert(path string, z *schema.Znode) bool {
	s.do(path, z)
	return true
}

// OpenSession implements zookeeper.Tree.
func (s *snapshotScanner) OpenSession(id wire.SessionID, _ int32) {
	if s.session != nil {
		s.session(id)
	}
}

// forEachRecord calls the callback for every record of the log file after the given zxid. To stop early, the callback returns
// errStopReading.
func (l *LogFile) forEachRecord(dir storage, after wire.Zxid, do func(*schema.Record) error) error {
	err := l.read(dir, func(in io.Reader) error { return l.parse(dir, in, after, do) })
	if _, gone := errors.AsType[*missingFileError](err); !gone {
		return err
	}
	now, unread := read(dir) // a running backup may have merged the file since the manifest was read
	if unread != nil {
		return err
	}
	for _, merged := range now.Logs {
		if merged.MergeLevel > l.MergeLevel && merged.AfterZxid <= l.AfterZxid && merged.LastZxid >= l.LastZxid {
			return merged.forEachRecord(dir, max(after, wire.Zxid(l.AfterZxid)), func(r *schema.Record) error {
				if Zxid(r.Zxid) > l.LastZxid {
					return errStopReading
				}
				return do(r)
			})
		}
	}
	return err
}

func (l *LogFile) parse(dir storage, from io.Reader, after wire.Zxid, do func(*schema.Record) error) error {
	in, last := bufio.NewReaderSize(from, 64<<10), wire.Zxid(l.AfterZxid)
	for {
		r, _, err := readRecord(in, last)
		switch {
		case errors.Is(err, io.EOF) && last == wire.Zxid(l.LastZxid):
			return nil
		case errors.Is(err, io.EOF):
			return damagedError(dir, "%s ends at %v", l.File, last)
		case errors.Is(err, persistence.ErrDamaged):
			return damagedError(dir, "%s: %v", l.File, err)
		case err != nil:
			return err
		}
		last = r.Zxid
		if last > after {
			if err := do(r); errors.Is(err, errStopReading) {
				return nil
			} else if err != nil {
				return err
			}
		}
	}
}

// errStopReading is returned by callbacks that want no more records.
var errStopReading = errors.New("stopped reading the log at the recovery target")

// readRecord reads the next record of a backup log. last is the zxid of the record before it.
func readRecord(in io.Reader, last wire.Zxid) (r *schema.Record, raw []byte, err error) {
	e, err := wal.ReadBackupRecord(in, last)
	if err != nil {
		return nil, nil, err
	}
	r, err = logreplay.DecodeRecord(e)
	return r, e.Data, err
}
