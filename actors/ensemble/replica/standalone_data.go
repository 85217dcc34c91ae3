package replica

import (
	"errors"

	"troupe/actors/telemetry/event"
	"troupe/cluster/node"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/wal"
	"troupe/wire/schema"
)

// A server often runs standalone before it gets its ensemble's configuration, for example when installing a package
// starts the service. Such data has no cluster id, and its zxids collide with every other server's.

// quarantineUnusedData moves a new member's data aside, so that it starts empty, if the data is from standalone mode and has
// no client write.
func (r *Replica) quarantineUnusedData() error {
	cfg := r.o.Config
	o := r.o.Persistence
	held, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil || !held.HasData {
		return err
	}
	stored := node.StoredLog{Imported: held.ImportedZxid != 0, LogIntact: true}
	// Check the metadata first, to avoid opening the log.
	stored.QuorumRules, err = metadata.QuorumRules(cfg.DataDir, o.Files)
	if err != nil || !stored.IsCompleteStandaloneLog() {
		return err
	}
	log, err := persistence.OpenActiveLog(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return err
	}
	unused, err := isUnused(log, stored)
	if err = errors.Join(err, log.Close()); err != nil || !unused {
		return err
	}
	dir, err := persistence.MoveDataAside(cfg.DataDir, cfg.DataLogDir, o)
	if dir != "" {
		event.UnusedDataQuarantined.Emit(r.o.Events, r.o.Log).Str("directory", dir).
			Msg("no client wrote to this server while it ran standalone, so its data files are quarantined and it starts empty")
	}
	return err
}

// errWritten stops the log scan at the first client write.
var errWritten = errors.New("the log contains a write by a client")

// isUnused reports whether a log was written in standalone mode, is complete, and has no client write.
func isUnused(log *wal.Log, stored node.StoredLog) (bool, error) {
	stored.ClusterID = log.ClusterID()
	stored.TrimmedZxid = log.TrimmedZxid()
	stored.LogIntact = log.IsIntact()
	stored.AcceptedEpoch, _ = log.Epochs()
	if !stored.IsCompleteStandaloneLog() {
		return false, nil
	}
	err := log.Scan(0, func(entry schema.Entry) error {
		r, err := schema.UnpackRecord(entry.Data)
		if err == nil && r.IsClientWrite() {
			return errWritten
		}
		return err
	})
	if errors.Is(err, errWritten) {
		return false, nil
	}
	return err == nil, err
}
