package wal

import (
	"errors"

	"github.com/syndtr/goleveldb/leveldb"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// importState records whether the log continues imported data, and no leader has synchronized the server since. Until
// then, it is unknown how much of those data was committed.
type importState byte

const (
	notImported importState = iota
	ImportVerified
	ImportUnverified // another member may have a different tree at the same zxid
)

// keyImported is the metadata key of the importState. It is deleted when a leader has synchronized the server.
var keyImported = ldb.MetaKey("adopted")

func decodeImportState(v []byte) (importState, error) {
	switch {
	case v == nil:
		return notImported, nil
	case len(v) == 1 && importState(v[0]) <= ImportUnverified:
		return importState(v[0]), nil
	}
	return notImported, diskerr.Corruptf("invalid value %x, expected 01 or 02", v)
}

// ImportStatus reports whether the log continues imported data, and no leader has synchronized the server since. The second
// result reports whether another member may have a different tree at the same zxid.
func (l *Log) ImportStatus() (adopted, unverified bool) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.importState != notImported, l.importState == ImportUnverified
}

// InitialState is the metadata of an empty log that follows a received or imported snapshot at SnapshotZxid.
type InitialState struct {
	SnapshotZxid, Committed     wire.Zxid
	AcceptedEpoch, CurrentEpoch wire.Epoch
	ClusterID                   string
	Integrity                   Integrity
	ImportState                 importState
	History                     peermsg.EpochHistory
	Runs                        peermsg.StandaloneRuns
	Emptied                     bool // see Log.WasEmptied
	// since is the value of keySince in the log that this one replaces, which keeps a standalone server's LineageID.
	since []byte
}

// Create creates an empty log in dir.
func Create(dir string, o ldb.Options, begin InitialState) error {
	l, _, err := Open(dir, o)
	if err != nil {
		return err
	}
	return errors.Join(l.db.Commit(begin.batch()), l.Close())
}

func (s InitialState) batch() *leveldb.Batch {
	b := new(leveldb.Batch)
	b.Put(keyLow, encodePosition(position{zxid: s.SnapshotZxid}))
	b.Put(keyCommitted, encodeZxid(s.Committed))
	b.Put(keyAccepted, encodeEpoch(s.AcceptedEpoch))
	b.Put(keyCurrent, encodeEpoch(s.CurrentEpoch))
	b.Put(keyEnsemble, []byte(s.ClusterID))
	b.Put(keyIntegrity, []byte{byte(s.Integrity)})
	if s.ImportState != notImported {
		b.Put(keyImported, []byte{byte(s.ImportState)})
	}
	if s.History != nil {
		b.Put(keyHistory, encodeHistory(s.History))
	}
	if s.Runs != nil {
		b.Put(keyRuns, encodeRuns(s.Runs))
	}
	if len(s.since) == 8 {
		b.Put(keySince, s.since)
	}
	if s.Emptied {
		b.Put(keyEmptied, []byte{1})
	}
	return b
}
