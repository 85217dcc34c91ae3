package znode

import (
	"bytes"

	"troupe/wire"
)

// IsImported reports whether the tree originates from an import of Apache ZooKeeper's data or of a backup. An import leaves
// a version in /zookeeper/config, which also reaches other servers in snapshots.
func (t *Tree) IsImported() bool {
	z, _ := t.Lookup(ConfigPath)
	return z.Mzxid == 0 && bytes.HasPrefix(z.Data, []byte("version="))
}

// ImportedZxid returns the tree's last zxid if it holds only imported data, and otherwise 0. The version that an import
// leaves in /zookeeper/config is above the last imported zxid, and below the zxid of any later record.
func (t *Tree) ImportedZxid() wire.Zxid {
	z, _ := t.Lookup(ConfigPath)
	if _, version := t.Membership(); version > t.AppliedZxid() { // a membership restored from a backup
		return t.AppliedZxid()
	}
	if !t.IsImported() || t.AppliedZxid() >= MembershipVersion(string(z.Data)) {
		return 0
	}
	return t.AppliedZxid()
}
