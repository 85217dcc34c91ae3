package wal

import (
	"troupe/wire"
)

// SetCommitted durably stores the last zxid known to be committed. Each appended record carries that zxid too.
// The value never decreases.
func (l *Log) SetCommitted(z wire.Zxid) error {
	l.write.Lock()
	defer l.write.Unlock()
	if z <= l.CommittedZxid() {
		return nil
	}
	return l.set(keyCommitted, encodeZxid(z), func() { l.committed = z })
}

// NoteCommitted is like SetCommitted, but only writes the high watermark, and does not wait for the disk. So it delays no
// append. The value survives the process at once, and a power loss after the kernel's writeback delay. A log that
// is never synced has no watermark, and stores the value when it is closed. An imported log ignores the call, because its tree
// has all imported records, committed or not.
func (l *Log) NoteCommitted(z wire.Zxid) error {
	l.write.Lock()
	defer l.write.Unlock()
	if l.watermark == nil || l.importState != notImported || z <= l.watermark.current.Committed {
		return nil
	}
	l.watermark.noted = z
	return l.raiseWatermark()
}

// storeNotedCommit stores the commit point of NoteCommitted in a log that is about to be closed, and has no watermark for it.
func (l *Log) storeNotedCommit() error {
	l.write.Lock()
	m := l.watermark
	var noted wire.Zxid
	if m != nil && m.remove && !l.db.IsClosed() && l.db.WriteFailure() == nil {
		noted = min(m.noted, l.bounds().last.zxid)
	}
	l.write.Unlock()
	return l.SetCommitted(noted)
}

// StoreCommitPoint stores in the log itself the commit point that only the high watermark may have, so that the log can be
// moved away from that file.
func (l *Log) StoreCommitPoint() error {
	l.write.Lock()
	defer l.write.Unlock()
	z := l.CommittedZxid()
	if l.watermark != nil {
		z = max(z, min(l.watermark.noted, l.bounds().last.zxid))
	}
	return l.set(keyCommitted, encodeZxid(z), func() { l.committed = z })
}

// Epochs returns Zab's accepted epoch and current epoch.
func (l *Log) Epochs() (accepted, current wire.Epoch) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.accepted, l.current
}

// SetAcceptedEpoch durably stores the accepted epoch. It also marks an empty log as not intact, so that the records
// which the leader sends during synchronization do not make it look complete.
func (l *Log) SetAcceptedEpoch(e wire.Epoch) error {
	l.write.Lock()
	defer l.write.Unlock()
	l.reset()
	l.batch.Put(keyAccepted, encodeEpoch(e))
	integrity := l.integrity
	if integrity == IntegrityUnset && l.bounds().last.zxid == 0 {
		integrity = LogIncomplete
		l.batch.Put(keyIntegrity, []byte{byte(integrity)})
	}
	return l.commitMeta(func() {
		l.accepted = e
		l.integrity = integrity
	})
}

// SetCurrentEpoch durably stores the current epoch.
func (l *Log) SetCurrentEpoch(e wire.Epoch) error {
	l.write.Lock()
	defer l.write.Unlock()
	return l.set(keyCurrent, encodeEpoch(e), func() { l.current = e })
}

// ClusterID returns the cluster id, or "" if the log has none yet.
func (l *Log) ClusterID() string {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.ensemble
}

// SetClusterID durably stores the cluster id.
func (l *Log) SetClusterID(id string) error {
	l.write.Lock()
	defer l.write.Unlock()
	return l.set(keyEnsemble, []byte(id), func() { l.ensemble = id })
}

// ContainerReapBaseTime returns the time, in Unix milliseconds, from which container znodes that never had a child age
// towards deletion. The first call on a log stores the given current time.
func (l *Log) ContainerReapBaseTime(now int64) (since int64, err error) {
	l.write.Lock()
	defer l.write.Unlock()
	if 0 < l.containerAgeBase && l.containerAgeBase <= now {
		return l.containerAgeBase, nil
	}
	return now, l.set(keySince, encodeMillis(now), func() { l.containerAgeBase = now })
}

// set durably writes one metadata key, and then calls the callback to update the corresponding field in memory.
func (l *Log) set(key, value []byte, update func()) error {
	l.reset()
	l.batch.Put(key, value)
	return l.commitMeta(update)
}

// commitMeta writes the pending batch of metadata. Once it is durable, the callback updates the in-memory fields that
// readers see.
func (l *Log) commitMeta(update func()) error {
	if err := l.db.Commit(l.batch); err != nil {
		return err
	}
	l.mu.Lock()
	update()
	l.mu.Unlock()
	return l.raiseWatermark()
}
