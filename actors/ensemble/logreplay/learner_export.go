package logreplay

import (
	"errors"

	"troupe/persistence"
	"troupe/persistence/snapshot"
)

// ErrLearnerTooSlow ends a snapshot transfer after which the learner would need another one.
var ErrLearnerTooSlow = errors.New("clients write faster than the server receives the snapshot, so the leader no longer has the log that follows it: " +
	"check that server's network and disk, or reduce the write load")

// LearnerExport is the last checkpoint, as it is sent to a learner.
type LearnerExport struct {
	*snapshot.Export
	store *persistence.Store
}

// ExportForLearner opens the last checkpoint. The log after it is kept until release is called, within the limit of the
// retention.
func (m *Data) ExportForLearner() (e LearnerExport, release func(), err error) {
	export, err := m.Snapshot().Export()
	if err != nil {
		return e, nil, err
	}
	return LearnerExport{export, m.Store}, m.Log().PinAgainstTrim(export.Zxid()), nil
}

// NextChunk is snapshot.Export.NextChunk. It fails once the log no longer continues the snapshot, which also bounds the
// space of the overwritten values that an open export keeps.
func (e LearnerExport) NextChunk(maxBytes int) (chunk []byte, done bool, err error) {
	if e.store.Log().TrimmedZxid() > e.Zxid() {
		return nil, false, ErrLearnerTooSlow
	}
	return e.Export.NextChunk(maxBytes)
}
