package replica

import (
	"troupe/persistence/metadata"
	"troupe/wire/peermsg"
)

// restored identifies the backup restore that this server's data descends from.
type restored struct {
	point    peermsg.RestorePoint
	replaced []string // ids of the ensembles whose data a restore has replaced here
}

func (r *Replica) readRestored() (restored, error) {
	record, err := metadata.LoadRestoreRecord(r.o.Config.DataDir, r.o.Persistence.Files)
	if err != nil {
		return restored{}, err
	}
	replaced, err := metadata.RetiredClusterIDs(r.o.Config.DataDir, r.o.Persistence.Files)
	return restored{record.RestorePoint, replaced}, err
}
