package recovery

import (
	"errors"
	"sync/atomic"

	"troupe/persistence"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// minRetainedLogBytes is how much of the latest log is kept even if checkpoints cover its records. A backup has no gap, and
// a returning learner needs no snapshot, if less than this was written since its last record.
const minRetainedLogBytes = 128 << 20

// RetainingLog is a log that is never trimmed to less than minRetainedLogBytes.
type RetainingLog struct {
	*wal.Log
	checkpointed atomic.Bool   // there is a checkpoint
	covered      atomic.Uint64 // the zxid up to which a checkpoint covers the log
}

func NewRetainingLog(m *Data) *RetainingLog {
	l := &RetainingLog{Log: m.Log}
	l.checkpointed.Store(m.CheckpointZxid > 0)
	l.covered.Store(uint64(m.CheckpointZxid))
	return l
}

// Trim implements txlog.Disk.
func (l *RetainingLog) Trim(below wire.Zxid) error {
	l.covered.Store(max(l.covered.Load(), uint64(below-1)))
	l.checkpointed.Store(true)
	if below = min(below, l.TrimLimit(minRetainedLogBytes)); below == 0 {
		return nil
	}
	return l.Log.Trim(below)
}

// ReadEntries implements txlog.Disk. If there is a checkpoint, it refuses to read the log from its beginning, so that
// an empty learner gets a snapshot instead. A snapshot is never larger than the whole log, and often much smaller.
func (l *RetainingLog) ReadEntries(from wire.Zxid, maxBytes int) ([]schema.Entry, error) {
	if from <= 1 && l.checkpointed.Load() {
		return nil, persistence.ErrLogTrimmed
	}
	entries, err := l.Log.Read(from, maxBytes)
	if errors.Is(err, persistence.ErrDamaged) && uint64(from) <= l.covered.Load() {
		// The log is corrupt. Report it as trimmed so that the learner gets a snapshot, because the quorum may need
		// that learner before this server can be repaired.
		return nil, persistence.ErrLogTrimmed
	}
	return entries, err
}

// End implements txlog.Disk.
func (l *RetainingLog) End() wire.Zxid { return LogEnd(l.Log) }

// LogEnd returns the zxid of the last record that was logged, even if that record has been trimmed.
func LogEnd(l *wal.Log) wire.Zxid { return max(l.LastZxid(), l.TrimmedZxid()) }
