package replica

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/takeover"
	"troupe/actors/inject"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// begin recovers the replica. If the data directory has only Apache ZooKeeper's files, begin imports them, and uses the
// resulting tree without reading it back from disk.
func begin(cfg *config.Config, o persistence.Options, log zerolog.Logger) (*recovered, error) {
	tree, err := takeover.Import(cfg, o, log)
	if err != nil {
		return nil, err
	}
	if tree == nil {
		return recoverReplica(cfg, o, log)
	}
	state, txlog, _, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return nil, err
	}
	r := &recovered{disk: disk{txlog, state}, tree: tree, checkpoint: tree.AppliedZxid(), takenOver: true, origin: tree.AppliedZxid()}
	if r.since, err = txlog.ContainerReapBaseTime(inject.Wall().UnixMilli()); err != nil {
		return nil, errors.Join(err, r.close())
	}
	if err := r.check(tree); err != nil {
		return nil, errors.Join(err, r.close())
	}
	return r, nil
}

// check verifies that an imported tree matches the checkpoint that was written from it.
func (r *recovered) check(tree *znode.Tree) error {
	zxid, digest := r.state.ZxidAndDigest()
	err := r.log.CheckSnapshotZxid(zxid)
	if err == nil && (zxid != tree.AppliedZxid() || digest != tree.Digest()) {
		err = fmt.Errorf("%w: the stored snapshot is at zxid %v with digest %x, but the imported tree is at zxid %v with digest %x", errDamaged,
			zxid, digest, tree.AppliedZxid(), tree.Digest())
	}
	return err
}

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
	r, err := recoverReplica(cfg, o, log)
	if err != nil {
		return nil, err
	}
	for _, b := range r.tail {
		for i := range b.Records {
			txn, _ := znode.Evaluate(r.tree, &b.Records[i])
			r.tree.ApplyTxn(&b.Records[i], &txn, nil)
		}
	}
	s := &OfflineData{Tree: r.tree}
	s.AcceptedEpoch, s.CurrentEpoch = r.log.Epochs()
	s.ClusterIDs, err = metadata.RetiredClusterIDs(cfg.DataDir, o.Files)
	if id := r.log.ClusterID(); id != "" {
		s.ClusterIDs = append(s.ClusterIDs, id)
	}
	if imported, _ := r.log.ImportStatus(); err == nil && imported && end(r.log) == info.ImportedZxid {
		s.UnservedRestore, err = metadata.LoadRestoreRecord(cfg.DataDir, o.Files)
	}
	return s, errors.Join(err, r.close())
}

// imported reports whether a tree originates from an import of Apache ZooKeeper's data or of a backup. An import leaves
// a version in /zookeeper/config, which also reaches other servers in snapshots.
func imported(t *znode.Tree) bool {
	z, _ := t.Lookup(znode.ConfigPath)
	return z.Mzxid == 0 && bytes.HasPrefix(z.Data, []byte("version="))
}

// listed returns the content of /zookeeper/config: the membership from the configuration file, with the config version
// that an import has left in the tree, if any. That version exceeds the old ensemble's last one. With a lower version,
// clients that track the membership would go back to the old servers.
func listed(list string, t *znode.Tree) string {
	z, _ := t.Lookup(znode.ConfigPath)
	servers, _, ok := strings.Cut(list, "version=")
	if !ok || !imported(t) || znode.MembershipVersion(string(z.Data)) < znode.MembershipVersion(list) {
		return list
	}
	return servers + string(z.Data)
}

// passwords returns the function that computes the passwords of new sessions as Apache ZooKeeper does, or nil if the
// configuration does not ask for that.
func passwords(cfg *config.Config) func(wire.SessionID) []byte {
	if cfg.OldPasswords {
		return zookeeper.SessionPassword
	}
	return nil
}
