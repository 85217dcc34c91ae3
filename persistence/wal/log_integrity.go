package wal

import (
	"errors"

	"github.com/syndtr/goleveldb/leveldb"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// Integrity records whether a log has every record that its server ever acknowledged.
type Integrity byte

const (
	IntegrityUnset Integrity = iota // no value is stored; a log with records is then a standalone server's, and counts as intact
	LogIncomplete
	LogIntact
)

func decodeIntegrity(v []byte) (Integrity, error) {
	switch {
	case v == nil:
		return IntegrityUnset, nil
	case len(v) == 1 && Integrity(v[0]) <= LogIntact:
		return Integrity(v[0]), nil
	}
	return IntegrityUnset, diskerr.Corruptf("invalid value %x, expected 01 or 02", v)
}

// IsIntact reports whether the log has every record that its server ever acknowledged, as far as that can be known. A
// log that was created empty, or has had a corrupt tail, is not intact until a leader has synchronized the server
// (EnterEpoch). A standalone server's log counts as intact once it has records.
func (l *Log) IsIntact() bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.integrity == IntegrityUnset {
		return l.last.zxid > 0
	}
	return l.integrity == LogIntact
}

// StoredIntegrityFlag returns the stored value from which IsIntact is derived.
func (l *Log) StoredIntegrityFlag() Integrity {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.integrity
}

// EnterEpoch atomically and durably stores the current epoch and the cluster id, and marks the log as intact.
func (l *Log) EnterEpoch(e wire.Epoch, ensemble string) error {
	l.write.Lock()
	defer l.write.Unlock()
	l.reset()
	l.batch.Put(keyCurrent, encodeEpoch(e))
	l.batch.Put(keyEnsemble, []byte(ensemble))
	l.batch.Put(keyIntegrity, []byte{byte(LogIntact)})
	if l.importState != notImported { // the leader has synchronized this server, so the imported data need no special treatment any more
		l.batch.Delete(keyImported)
	}
	if l.emptied {
		l.batch.Delete(keyEmptied)
	}
	return l.commitMeta(func() {
		l.current = e
		l.ensemble = ensemble
		l.integrity = LogIntact
		l.importState = notImported
		l.emptied = false
	})
}

// ResetEpochs makes an empty log forget its current epoch, history and cluster id, and marks it as not intact. The
// accepted epoch stays. A server calls it if, after bootstrapping an empty ensemble, it finds a peer with data from
// before that bootstrap.
func (l *Log) ResetEpochs() error {
	l.write.Lock()
	defer l.write.Unlock()
	if b := l.bounds(); b.last.zxid != 0 || b.lastTrimmed.zxid != 0 {
		return errors.New("bug: cannot reset the epochs of a log that has records")
	}
	if err := l.lowerWatermark(); err != nil {
		return err
	}
	l.reset()
	l.batch.Put(keyCurrent, encodeEpoch(0))
	l.batch.Delete(keyEnsemble)
	l.batch.Delete(keyHistory)
	l.batch.Delete(keyRuns)
	l.batch.Put(keyIntegrity, []byte{byte(LogIncomplete)})
	return l.commitMeta(func() {
		l.current = 0
		l.history = nil
		l.runs = nil
		l.ensemble = ""
		l.integrity = LogIncomplete
	})
}

// storeDataLoss records in the log's metadata that acknowledged records may be lost, and then removes the marker file
// that recorded this until now.
func (l *Log) storeDataLoss() error {
	var suspects []*ldb.DB
	for _, db := range l.writableDBs() {
		if db.MayHaveLostRecords {
			suspects = append(suspects, db)
		}
	}
	if len(suspects) == 0 {
		return nil
	}
	b := new(leveldb.Batch)
	b.Put(keyIntegrity, []byte{byte(LogIncomplete)})
	if err := l.db.Commit(b); err != nil {
		return err
	}
	l.integrity = LogIncomplete
	var err error
	for _, db := range suspects {
		// Sync the marker file's removal. If it reappeared after a power loss, a log that has become intact since would
		// count as incomplete again.
		err = errors.Join(err, db.Disk.Remove(ldb.DataLossMarker), db.Disk.SyncDir())
	}
	return err
}
