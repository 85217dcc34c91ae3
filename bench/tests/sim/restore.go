package sim

import (
	"fmt"
	"slices"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/bootstrap"
	lifecycle "troupe/cluster/node"
	"troupe/cluster/restore"
	"troupe/cluster/startup"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// restoreMetadata is a disk's metadata about the backup from which its data were restored.
type restoreMetadata struct {
	restore              peermsg.RestorePoint
	imported, unverified bool      // see zab.DiskState
	importedZxid         wire.Zxid // see persistence.DirContents
	zooKeeperFiles       startup.ZooKeeperFiles
	recovery             *peermsg.Recovery // nil unless the data descend from a recovery
	replaced             []string          // ids of the ensembles whose data a restore has replaced
}

// takeBackup backs up the leader's tree, without its membership.
func (w *world) takeBackup() {
	n := w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.serving })]
	for _, leader := range w.leaders(false) {
		n = leader
	}
	w.backup = backupOf(n.tree)
}

// backupOf returns the checkpoint that a restore or an import makes of a tree.
func backupOf(t *znode.Tree) *state {
	r, at := znode.NewRestorer(zookeeper.SessionPassword), t.AppliedZxid()
	for path, z := range t.All() {
		r.Insert(path, z)
	}
	return &state{tree: r.Tree(at, fmt.Appendf(nil, "version=%x", uint64(at+1))), zxid: at, last: deliveredRecord{zxid: at}}
}

// restoreBackup simulates 'troupe restore --replace' on servers, and restarts them. If empty is true, their disks are
// replaced first.
func (w *world) restoreBackup(nodes []*node, empty bool) {
	var highest wire.Epoch
	for _, n := range w.nodes {
		highest = max(highest, n.disk.accepted)
	}
	for _, n := range nodes {
		if n.alive {
			w.stop(n)
			w.after(w.randUpTo(500*time.Millisecond), n.boot)
		}
		at, oldDisk, d := w.backup.zxid, n.disk, newDisk(w, n)
		d.storeImport(w.backup, highest+1, at.Epoch())
		d.unverified = true
		d.restore = peermsg.RestorePoint{ID: at.String()}
		if w.o.PlantedBug != RestoreKeepsNoHistory {
			d.history = restore.History(at.Epoch())
		}
		if !empty && oldDisk.ensemble != "" {
			d.replaced = append(slices.Clone(oldDisk.replaced), oldDisk.ensemble)
		}
		if p := oldDisk.memberState; !empty && w.o.PlantedBug != RestoreDropsID {
			d.memberState = p.AfterRestore(len(w.parseConfig(p.Config).list.Servers))
		} else if w.o.PlantedBug == RestoreDropsID && n.selfManaged {
			d.memberState = bootstrap.MemberState{ServerID: 1, Config: fmt.Sprintf("server.1=%s:3888:participant;2181\n", n.address())}
		}
		// A restored sole voter does not yield to the ensemble that it replaces: the operator has created it on purpose.
		if len(w.parseConfig(oldDisk.memberState.Config).quorum.Voters) == 1 && !empty {
			w.splitBrainPossible = true
		}
		w.quarantined = append(w.quarantined, *oldDisk)
		n.standalone = false
		n.install(*d)
	}
}

// isSoleVoterFromBeforeRestore reports whether n's disk is that of a sole voter, whose ensemble a restore has replaced since.
// Such a server does not fence itself, because it cannot tell that ensemble from an unrelated one. Both report the split brain.
func (w *world) isSoleVoterFromBeforeRestore(n *node) bool {
	isRestored := func(o *node) bool { return o != n && o.disk.restore.ID != "" }
	hasSameEnsemble := func(o *node) bool { return o != n && o.disk.ensemble == n.disk.ensemble }
	isSoleVoter := len(w.parseConfig(n.disk.memberState.Config).quorum.Voters) == 1
	return isSoleVoter && slices.ContainsFunc(w.nodes, isRestored) && !slices.ContainsFunc(w.nodes, hasSameEnsemble)
}

// servers returns the machines that are meant to be members.
func (w *world) servers() []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return n.tree == nil || n.isClone || n.decommissioned })
}

// endsAt reports whether a record is the last one in the log or in the checkpoint.
func (d *disk) endsAt(z wire.Zxid) bool {
	last, _ := d.log.last()
	return last != 0 && last == z
}

// hasImportedID reports whether the server announces ImportedClusterID as its cluster id.
func (n *node) hasImportedID() bool {
	d := n.disk
	s := lifecycle.LocalState{CurrentEpoch: d.current, StoredClusterID: d.ensemble, History: d.history}
	s.LastZxid, _ = d.log.last()
	s.Recovery = d.recovery
	s.SetImported(d.imported, n.importedZxid)
	return s.Imported
}
