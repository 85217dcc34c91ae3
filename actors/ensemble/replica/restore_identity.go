package replica

import (
	"troupe/actors/data/tree/znode"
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
	record, err := metadata.LoadRestoreRecord(r.o.Config.DataDir, r.o.Persistence.Files)
	if err != nil {
		return restored{}, err
	}
	replaced, err := metadata.RetiredClusterIDs(r.o.Config.DataDir, r.o.Persistence.Files)
	return restored{record.RestorePoint, replaced}, err
}

// importedZxid returns a tree's last zxid if the tree holds only imported data, and otherwise 0. This also detects imported
// data that arrived in a snapshot from another server: an import leaves a version in /zookeeper/config that is above
// the last imported zxid and below the zxid of any later record.
func importedZxid(t *znode.Tree) wire.Zxid {
	z, _ := t.Lookup(znode.ConfigPath)
	if _, version := t.Membership(); version > t.AppliedZxid() { // a membership restored from a backup
		return t.AppliedZxid()
	}
	if !imported(t) || t.AppliedZxid() >= znode.MembershipVersion(string(z.Data)) {
		return 0
	}
	return t.AppliedZxid()
}
