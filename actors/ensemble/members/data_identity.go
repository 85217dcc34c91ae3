package members

import (
	"errors"

	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/node"
	"troupe/cluster/restore"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// restoreOrigin identifies the backup restore that this server's data descends from.
type restoreOrigin struct {
	point    peermsg.RestorePoint
	replaced []string          // ids of the ensembles whose data a restore has replaced here
	recovery *peermsg.Recovery // nil unless the data descend from a recovery
}

// dataIdentity says which data this server has, and where they come from.
type dataIdentity struct {
	o            Options
	data         *logreplay.Data
	restored     restoreOrigin
	importedZxid wire.Zxid // last zxid of the imported data; 0 if nothing was imported
	importedLog  *importedLog
}

// loadRestored reads which backup the data descend from, and which ensembles the restore has replaced.
func (d *dataIdentity) loadRestored() error {
	record, err := metadata.LoadRestoreRecord(d.o.Config.DataDir, d.o.Persistence.Files)
	if err != nil {
		return err
	}
	if record.Recovery != nil && logreplay.LogEnd(d.data.Log()) == 0 { // the record has outlived its data, or they never arrived
		record = metadata.RestoreRecord{}
		if err := metadata.SaveRestoreRecord(d.o.Config.DataDir, d.o.Persistence.Files, record); err != nil {
			return err
		}
	}
	replaced, err := metadata.RetiredClusterIDs(d.o.Config.DataDir, d.o.Persistence.Files)
	d.restored = restoreOrigin{record.RestorePoint, replaced, record.Recovery}
	return err
}

// Recovery returns the recovery that the data descend from, or nil.
func (d *dataIdentity) Recovery() *peermsg.Recovery {
	imported, _ := d.data.Log().ImportStatus()
	return d.restored.recovery.WithPending(imported)
}

// AdoptRecovery stores a leader's record of a recovery, which may be nil. It must precede the switch to that leader's
// snapshot, or the other members would reject the data as those of a non-member.
func (d *dataIdentity) AdoptRecovery(leaders *peermsg.Recovery) error {
	own := d.Recovery()
	if leaders == nil && own.IsPending() {
		return errors.New("the leader's data are not part of this server's recovery")
	}
	if leaders == nil {
		return nil
	}
	record, err := metadata.LoadRestoreRecord(d.o.Config.DataDir, d.o.Persistence.Files)
	if err != nil {
		return err
	}
	record.SetRecovery(restore.Adopt(own, leaders))
	return metadata.SaveRestoreRecord(d.o.Config.DataDir, d.o.Persistence.Files, record)
}

// ClusterID returns the cluster id that this server announces to its peers. It may differ from the stored id: see
// node.LocalState.ClusterID.
func (d *dataIdentity) ClusterID() string {
	log := d.data.Log()
	f := node.LocalState{LastZxid: logreplay.LogEnd(log), StoredClusterID: log.ClusterID(), History: log.EpochHistory()}
	_, f.CurrentEpoch = log.Epochs()
	imported, _ := log.ImportStatus()
	f.Recovery = d.restored.recovery
	f.SetImported(imported, d.importedZxid)
	return f.ClusterID()
}

// hasOnlyImportedData reports whether this server holds only restored or imported data.
func (d *dataIdentity) hasOnlyImportedData() bool {
	last := logreplay.LogEnd(d.data.Log())
	return last != 0 && last == d.importedZxid
}

// dataSummary returns the cluster id, last zxid, znode count and last write time that this server announces in its
// handshake. The summary is empty if the log is empty or not intact.
func (d *dataIdentity) dataSummary() peermsg.DataSummary {
	log := d.data.Log()
	last := logreplay.LogEnd(log)
	if last == 0 || !log.IsIntact() {
		return peermsg.DataSummary{}
	}
	h := peermsg.DataSummary{ClusterID: log.ClusterID(), LastZxid: last, Znodes: uint64(max(0, d.o.State.Znodes.Load()))}
	_ = log.Scan(last, func(entry schema.Entry) error { // fails if the record was trimmed; the time then stays unknown
		r, err := logreplay.DecodeRecord(entry)
		if err == nil {
			h.LastWriteTime = r.Time
		}
		return err
	})
	return h
}

func (d *dataIdentity) mayIncludeStandaloneLog(last wire.Zxid) bool {
	ends, err := d.data.Log().LastZxidPerEpoch(0)
	return err != nil || node.MayIncludeStandaloneLog(d.data.Log().TrimmedZxid(), ends, last) // on a read error, leave the check to the leader
}
