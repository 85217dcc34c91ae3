package sim

import (
	"slices"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/startup"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// ImportFailurePlan describes an ensemble that starts from imported data, and one failure during that start. The servers that
// are left must serve the imported data without an operator.
type ImportFailurePlan struct {
	ServersWithData      int  // number of servers that start with the imported data; the others are empty
	FromBackup           bool // the data come from a backup, not from Apache ZooKeeper's files with a verified digest
	LastServerStartsLate bool // the last server starts only after the failure
	// FailAfterDiskWrites is the number of disk writes, on all servers, after which the failure happens.
	FailAfterDiskWrites int
	// FailingServer is the index of a server that fails permanently, or PowerLossOnAllServers.
	FailingServer int
}

// PowerLossOnAllServers, in place of a server index, makes all servers lose power and then restart.
const PowerLossOnAllServers = -1

const (
	importedZnode = "imported"
	importTime    = 20 * time.Second // how long the servers may take to serve
)

// planImport starts the servers of an ImportFailurePlan.
func (w *world) planImport(members []*node) {
	p, t := w.o.Import, znode.NewRestorer(nil)
	for path, z := range znode.New().All() {
		t.Insert(path, z)
		if path == "/zookeeper/quota" {
			t.Insert("/"+importedZnode, z)
		}
	}
	w.backup = backupOf(t.Tree(wire.MakeZxid(1, 30), nil))
	w.restoreBackup(members[:p.ServersWithData], true)
	for i, n := range members {
		w.configure(n)
		if !p.FromBackup {
			n.disk.unverified, n.disk.restore, n.disk.history = false, peermsg.RestorePoint{}, nil
			if i < p.ServersWithData {
				n.disk.zooKeeperFiles = startup.ReadableZooKeeperFiles
			}
		}
		if !p.LastServerStartsLate || i < len(members)-1 {
			w.at(w.randUpTo(200*time.Millisecond), n.boot)
		}
	}
	w.write()
	w.awaitImport(members)
}

// countDiskWrite counts a synced disk write, and injects the planned failure once enough writes have happened.
func (w *world) countDiskWrite() {
	w.countRecoveryWrite()
	p := w.o.Import
	if p == nil {
		return
	}
	w.result.DiskWrites++
	if w.result.DiskWrites != p.FailAfterDiskWrites {
		return
	}
	w.after(0, func() {
		w.result.Faults++
		w.summarize("the failure happens: %+v", *p)
		for i, n := range w.nodes[:w.plan.Servers] {
			if n.alive && (p.FailingServer == i || p.FailingServer == PowerLossOnAllServers) {
				n.crash(true)
			}
			n.decommissioned = p.FailingServer == i
			if !n.decommissioned {
				w.after(w.randUpTo(200*time.Millisecond), n.boot)
			}
		}
	})
}

// awaitImport ends the run once every running server serves the imported data and some later writes.
func (w *world) awaitImport(members []*node) {
	waits := func(n *node) bool {
		late := w.o.Import.LastServerStartsLate && w.result.Faults == 0 && n == members[len(members)-1]
		return !n.decommissioned && !late && (!n.serving || len(n.topLevelNames()) < 4 || !slices.Contains(n.topLevelNames(), importedZnode))
	}
	switch {
	case !slices.ContainsFunc(members, waits):
		w.checkLastCopies()
		w.finish = done
	case w.now > importTime:
		w.fail(IntactMajorityServes, "the servers do not serve the imported data: %s", w.describeAll())
	default:
		w.after(100*time.Millisecond, func() { w.awaitImport(members) })
	}
}
