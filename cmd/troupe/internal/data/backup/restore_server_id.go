package backup

import (
	"cmp"
	"errors"
	"fmt"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// What a restore does to the identity of a server:
//
//	cluster id    dropped, and remembered as replaced; the restored servers choose a new one
//	server id     kept: in myid, or in the membership file of a self-managed server
//	disk id       kept
//	membership    static: see existingData.chooseMembership; self-managed: the one that this disk knows
//
// A self-managed server never takes a membership from a backup. One whose disk has none bootstraps with the servers that its own
// configuration names, so a drill on other machines never learns production's addresses.

// stage writes the restored tree and the server's identity to the staging directories. The aside argument is the name
// of the directory to which the existing data will be moved.
func (r *restoreRun) stage(rebuilt *importer.RestoredTree, aside string) (err error) {
	var o persistence.Options
	var identity metadata.Membership
	if r.cfg.Gather.Enabled() {
		// Keep the membership out of the restored tree. The tree must be identical on all servers, but only those that
		// kept their disks know the membership.
		identity, rebuilt.Membership = r.identity(), ""
	} else {
		r.done.Membership, err = r.existingData.chooseMembership(rebuilt)
		if err == nil && r.done.Membership.UsesStoredMembership {
			identity.FileLines, err = lastFileLines(r.cfg)
		}
		if err != nil {
			return err
		}
	}
	tree, err := rebuilt.Store(&r.staged, o)
	if err != nil {
		return err
	}
	r.done.Znodes, r.done.ServerID = tree.Counts().Nodes, identity.ServerID
	r.done.FormerSize = identity.FormerSize
	record := metadata.RestoreRecord{RestorePoint: r.restorePoint(tree, rebuilt.Zxid), ReplacedDataDir: r.existingData.unusedRestore.ReplacedDataDir,
		Ancestors: r.lineage, Origin: r.origin(rebuilt.Zxid)}
	if r.existingData.hasData && r.existingData.unusedRestore.ID == "" {
		record.ReplacedDataDir = aside
	}
	err = errors.Join(metadata.SetRetiredClusterIDs(r.staged.DataDir, o.Files, r.existingData.clusterIDs),
		metadata.SaveRestoreRecord(r.staged.DataDir, o.Files, record))
	if err == nil && identity != (metadata.Membership{}) {
		err = metadata.SetMembership(r.staged.DataDir, o.Files, identity)
	}
	return err
}

// origin returns what a later backup needs to link its timeline to the restored one.
func (r *restoreRun) origin(at wire.Zxid) metadata.RestoreOrigin {
	if r.movedData != nil {
		return metadata.RestoreOrigin{}
	}
	return metadata.RestoreOrigin{ClusterID: r.done.ClusterID, Zxid: at, TxnMillis: r.done.Time.UnixMilli()}
}

// restorePoint returns the restore point, by which servers recognize that they have restored the same state. Its digest
// excludes /zookeeper/config, which differs between servers.
func (r *restoreRun) restorePoint(tree *znode.Tree, at wire.Zxid) peermsg.RestorePoint {
	if r.movedData != nil {
		return r.movedData.point
	}
	node, _ := tree.Lookup(znode.ConfigPath)
	return peermsg.RestorePoint{ID: fmt.Sprintf("%v-%016x", at, tree.Digest()-znode.Digest(znode.ConfigPath, node)), Time: r.done.Time.UnixMilli()}
}

// identity returns the server id and membership that a self-managed server keeps across the restore. When a restore is
// undone, they come from the data that were moved aside.
func (r *restoreRun) identity() metadata.Membership {
	m, logged := r.existingData.identity, r.existingData.membership
	if r.fromOwnData() && r.movedData.identity.ServerID != 0 {
		m, logged = r.movedData.identity, r.movedData.Membership
	}
	// The membership file is written after the log, and may lag behind it. It stays if the logged membership is invalid.
	if l, err := membership.Parse(logged); err == nil && m.ServerID != 0 && l.Lists(m.ServerID) {
		m.Config = logged
	}
	return m
}

// lastFileLines returns the lines with which a static member has last served. A restore keeps them along with the stored
// membership, or else a copied disk would lose its membership.Hold, and dial the original ensemble.
func lastFileLines(cfg *config.Config) (string, error) {
	m, err := metadata.MembershipOf(cfg.DataDir, nil)
	if errors.Is(err, persistence.ErrDamaged) { // a static member discards such a file too
		return "", nil
	}
	return cmp.Or(m.FileLines, m.Config), err // releases up to 0.8.0 store only the members
}

// identityOf returns what a restore keeps of the identity of a self-managed server, or the zero value for any other server.
func identityOf(cfg *config.Config) (metadata.Membership, error) {
	if !cfg.Gather.Enabled() {
		return metadata.Membership{}, nil
	}
	m, err := metadata.MembershipOf(cfg.DataDir, nil)
	if err != nil {
		return metadata.Membership{}, err
	}
	list, err := membership.Parse(m.Config)
	state := bootstrap.MemberState(m)
	return metadata.Membership(state.AfterRestore(len(list.Servers))), err
}

// FormerSizeAdvice explains why a restored server waits for as many servers as its former ensemble had.
func FormerSizeAdvice(size int) string {
	return fmt.Sprintf("This server has left an ensemble of %d servers, which may still run, so it does not bootstrap a smaller one. "+
		"To start a smaller ensemble, empty dataDir and dataLogDir, and restore again.", size)
}
