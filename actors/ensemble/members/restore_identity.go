package members

import (
	"troupe/persistence/metadata"
	"troupe/wire/peermsg"
)

// restoreOrigin identifies the backup restore that this server's data descends from.
type restoreOrigin struct {
	point    peermsg.RestorePoint
	replaced []string // ids of the ensembles whose data a restore has replaced here
}

// loadRestored reads which backup the data descend from, and which ensembles the restore has replaced.
func (e *Ensemble) loadRestored() error {
	record, err := metadata.LoadRestoreRecord(e.o.Config.DataDir, e.o.Persistence.Files)
	if err != nil {
		return err
	}
	replaced, err := metadata.RetiredClusterIDs(e.o.Config.DataDir, e.o.Persistence.Files)
	e.restored = restoreOrigin{record.RestorePoint, replaced}
	return err
}

// PostdatesFirstRelease reports whether this server was restored from a backup, or has bootstrapped a self-managed ensemble.
func (e *Ensemble) PostdatesFirstRelease() bool {
	return e.restored.point.ID != "" || e.stored.InitialCluster != ""
}
