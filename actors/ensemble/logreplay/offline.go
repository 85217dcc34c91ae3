package logreplay

import (
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// OfflineData is the data of a server that is not running, including records that it has logged but does not know to be
// committed.
type OfflineData struct {
	Tree                        *znode.Tree
	AcceptedEpoch, CurrentEpoch wire.Epoch
	// ClusterIDs holds the data's cluster id, and the ids of the ensembles that the server was in before.
	ClusterIDs []string
	// UnservedRestore identifies the backup restore that produced this data. It is set only if the server has not entered
	// an epoch or logged a record since that restore.
	UnservedRestore metadata.RestoreRecord
	Fingerprint     peermsg.LogFingerprint // see Data
}

// applyUncommitted brings the tree to the end of the log. After a crash, the last acknowledged writes may be
// among these records.
func (d *Data) applyUncommitted() {
	for _, b := range d.Uncommitted {
		for i := range b.Records {
			txn, _ := znode.Evaluate(d.Tree, &b.Records[i])
			d.Tree.ApplyTxn(&b.Records[i], &txn, nil)
		}
	}
}

// ReadOfflineData reads the data of a server that is not running.
func ReadOfflineData(cfg *config.Config, o persistence.Options, log zerolog.Logger) (*OfflineData, error) {
	info, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err == nil && !info.HasData {
		err = fmt.Errorf("there is no server data in %s", cfg.StateDir())
	}
	if err != nil {
		return nil, err
	}
	r, err := Open(cfg, o, nil, log)
	if err != nil {
		return nil, err
	}
	r.applyUncommitted()
	if err := r.ComputeFingerprint(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	s := &OfflineData{Tree: r.Tree, Fingerprint: r.Fingerprint}
	s.AcceptedEpoch, s.CurrentEpoch = r.Log().Epochs()
	s.ClusterIDs, err = metadata.RetiredClusterIDs(cfg.DataDir, o.Files)
	if id := r.Log().ClusterID(); id != "" {
		s.ClusterIDs = append(s.ClusterIDs, id)
	}
	if imported, _ := r.Log().ImportStatus(); err == nil && imported && LogEnd(r.Log()) == info.ImportedZxid {
		s.UnservedRestore, err = metadata.LoadRestoreRecord(cfg.DataDir, o.Files)
	}
	return s, errors.Join(err, r.Close())
}
