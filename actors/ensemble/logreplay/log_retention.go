package logreplay

import (
	"sync/atomic"

	"troupe/persistence"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// retention says how much of the latest log is kept although a checkpoint covers its records.
type retention struct {
	// always is kept in any case. A backup has no gap, and a returning learner needs no snapshot, if less than this was
	// written since its last record.
	always int64
	// sincePreviousCheckpoint limits the records between the last two checkpoints, which are far apart if a compaction
	// has delayed the last one. A disk that is short of space keeps none of them beyond always.
	sincePreviousCheckpoint int64
	// pinned limits the records for a learner that is sent a snapshot. If the data are larger, their size is the limit:
	// a learner can catch up only if less than that is written while it receives them. The same limit applies to the
	// records since the oldest kept checkpoint.
	pinned int64
}

const minRetainedLogBytes = 128 << 20

var defaultRetention = retention{always: minRetainedLogBytes, sincePreviousCheckpoint: 256 << 20, pinned: 512 << 20}

// RetainingLog is a store's active log, as the log actor uses it. It is trimmed according to a retention.
type RetainingLog struct {
	*persistence.Store
	keep           retention
	hasCheckpoint  atomic.Bool // there is a checkpoint
	isShortOfSpace func() bool
}

// NewRetainingLog returns the log of recovered data.
func NewRetainingLog(m *Data) *RetainingLog {
	l := &RetainingLog{Store: m.Store, keep: defaultRetention, isShortOfSpace: m.IsShortOfSpace}
	l.hasCheckpoint.Store(m.CheckpointZxid > 0)
	return l
}

// Trim implements txlog.Disk.
func (l *RetainingLog) Trim(below wire.Zxid) error {
	l.hasCheckpoint.Store(true)
	log := l.Log()
	state := l.Snapshot()
	maxCovered := l.keep.sincePreviousCheckpoint
	if l.isShortOfSpace() {
		maxCovered = l.keep.always
	}
	below = max(below, min(state.DurableZxid()+1, log.TrimLimit(maxCovered)))
	below = min(below, log.TrimLimit(l.keep.always))
	maxPinned := max(l.keep.pinned, state.LiveBytes())
	log.AdvancePins(log.TrimLimit(maxPinned))
	if below == 0 {
		return nil
	}
	return l.TrimToKept(below, maxPinned)
}

// ReadEntries implements txlog.Disk. If there is a checkpoint, it refuses to read the log from its beginning, so that
// an empty learner gets a snapshot instead. A snapshot is never larger than the whole log, and often much smaller.
func (l *RetainingLog) ReadEntries(from wire.Zxid, maxBytes int) ([]schema.Entry, error) {
	if from <= 1 && l.hasCheckpoint.Load() {
		return nil, persistence.ErrLogTrimmed
	}
	return readActive(l.Store, func(log *wal.Log) ([]schema.Entry, error) { return log.Read(from, maxBytes) })
}

// LastZxidPerEpoch implements txlog.Disk.
func (l *RetainingLog) LastZxidPerEpoch(above wire.Zxid) ([]wire.Zxid, error) {
	return readActive(l.Store, func(log *wal.Log) ([]wire.Zxid, error) { return log.LastZxidPerEpoch(above) })
}

// readActive reads the active log, again if it is replaced meanwhile, and reports any damage that it finds.
func readActive[T any](s *persistence.Store, read func(*wal.Log) (T, error)) (T, error) {
	for {
		log := s.Log()
		result, err := read(log)
		if s.Log() == log {
			s.ReportDamage(err)
			return result, err
		}
	}
}

// The remaining methods of txlog.Disk pass the call on to the active log.

func (l *RetainingLog) SetAcceptedEpoch(e wire.Epoch) error {
	return l.UpdateLog(func(log *wal.Log) error { return log.SetAcceptedEpoch(e) })
}

func (l *RetainingLog) SetCurrentEpoch(e wire.Epoch) error {
	return l.UpdateLog(func(log *wal.Log) error { return log.SetCurrentEpoch(e) })
}

func (l *RetainingLog) EnterEpoch(e wire.Epoch, clusterID string) error {
	return l.UpdateLog(func(log *wal.Log) error { return log.EnterEpoch(e, clusterID) })
}

func (l *RetainingLog) SetEpochHistory(h peermsg.EpochHistory) error {
	return l.UpdateLog(func(log *wal.Log) error { return log.SetEpochHistory(h) })
}

func (l *RetainingLog) SetStandaloneRuns(runs peermsg.StandaloneRuns) error {
	return l.UpdateLog(func(log *wal.Log) error { return log.SetStandaloneRuns(runs) })
}

func (l *RetainingLog) NoteCommitted(z wire.Zxid) error           { return l.Log().NoteCommitted(z) }
func (l *RetainingLog) StandaloneRuns() peermsg.StandaloneRuns    { return l.Log().StandaloneRuns() }
func (l *RetainingLog) ResetEpochs() error                        { return l.UpdateLog((*wal.Log).ResetEpochs) }
func (l *RetainingLog) EpochHistory() peermsg.EpochHistory        { return l.Log().EpochHistory() }
func (l *RetainingLog) Epochs() (accepted, current wire.Epoch)    { return l.Log().Epochs() }
func (l *RetainingLog) ClusterID() string                         { return l.Log().ClusterID() }
func (l *RetainingLog) IsIntact() bool                            { return l.Log().IsIntact() }
func (l *RetainingLog) ImportStatus() (imported, unverified bool) { return l.Log().ImportStatus() }
func (l *RetainingLog) TrimmedZxid() wire.Zxid                    { return l.Log().TrimmedZxid() }
func (l *RetainingLog) End() wire.Zxid                            { return LogEnd(l.Log()) }

// LogEnd returns the zxid of the last record that was logged, even if that record has been trimmed.
func LogEnd(l *wal.Log) wire.Zxid { return max(l.LastZxid(), l.TrimmedZxid()) }
