package replica

import (
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/restore"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// restored identifies the backup restore that this server's data descends from.
type restored struct {
	point    peermsg.RestorePoint
	replaced []string // ids of the ensembles whose data a restore has replaced here
}

func (r *Replica) readRestored() (restored, error) {
	record, err := metadata.RestoreOf(r.o.Config.DataDir, r.o.Persistence.Files)
	if err != nil {
		return restored{}, err
	}
	replaced, err := metadata.RetiredClusterIDs(r.o.Config.DataDir, r.o.Persistence.Files)
	return restored{record.RestorePoint, replaced}, err
}

// checkRestored refuses a server whose data conflicts with this server's because of a restore, and warns the operator.
func (e *ensemble) checkRestored(h peermsg.Hello) error {
	own := peermsg.Hello{Server: e.r.o.Config.MyID, Ensemble: e.id(), Stored: e.holds(), Leaderless: e.r.o.Metrics.Role() == "", Restore: e.restored.point}
	own.Stored.Ensemble = e.m.log.EnsembleID()
	err := restore.Check(own, h, e.restored.replaced)
	if err != nil {
		e.SetPeerWarning(h.Server, reason.RestoreConflict.New(err))
	}
	return err
}

// copiedAt returns the last zxid of a tree that holds only imported data, as when it was received in a snapshot from
// the importing server; otherwise 0. An import leaves a version in /zookeeper/config that is above its last zxid and
// below any later record's.
func copiedAt(t *znode.Tree) wire.Zxid {
	z, _ := t.Lookup(znode.ConfigPath)
	if _, version := t.Membership(); version > t.Applied() { // a membership restored from a backup
		return t.Applied()
	}
	if !imported(t) || t.Applied() >= znode.MembershipVersion(string(z.Data)) {
		return 0
	}
	return t.Applied()
}
