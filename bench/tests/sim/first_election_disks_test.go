//go:build integration

package sim

import (
	"sync"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/quorum"
	"troupe/cluster/restore"
	"troupe/cluster/startup"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// provenance is where the data of the original standalone server came from. All but plain data are in a later epoch than 0.
type provenance int

const (
	plain provenance = iota
	fromZooKeeper
	fromBackup
	fromRecovery
	numProvenances
)

func (p provenance) String() string {
	return [...]string{"plain", "imported", "restored", "recovered"}[p]
}

// diskKind is what a voter's disk holds at its first start.
type diskKind int

const (
	emptyDisk               diskKind = iota
	repairedDisk                     // a repair has emptied it
	expectingDisk                    // it is empty, and 'troupe ensemble recover' has run on it
	originalDisk                     // the standalone server's; a second one is an identical clone
	olderClone                       // a copy from before the original's last writes
	bootedClone                      // an older clone that has run without clients, and is still shorter than the original
	longBootedClone                  // one that has run until it was longer
	memberDisk                       // of the ensemble into which the original has grown; that of server 2 lags
	recoveredDisk                    // a member's disk after 'troupe ensemble recover'
	importedDisk                     // a backup of the original, restored for an ensemble
	strangerDisk                     // of an unrelated standalone server, which has the longest log
	rolledBackDisk                   // of a member that has come back from an old copy, and has served with the one that lags
	recoveredRolledBackDisk          // that disk after 'troupe ensemble recover'
	numDiskKinds

	numRelatedKinds = strangerDisk // the kinds that need no second history
)

func (k diskKind) String() string {
	return [...]string{"empty", "repaired", "expecting", "original", "older", "booted", "long-booted", "member", "recovered", "import",
		"stranger", "rolled-back", "recovered-rolled-back"}[k]
}

func (k diskKind) isEmpty() bool { return k <= expectingDisk }

func (k diskKind) isRecovered() bool {
	return k == expectingDisk || k == recoveredDisk || k == recoveredRolledBackDisk
}

// diskSet has the disks that descend from one original. No run changes them.
type diskSet struct {
	byKind  [numDiskKinds]disk
	members [3]disk
}

var diskSets = sync.OnceValues(func() (sets [numProvenances]diskSet, err error) {
	for p := range numProvenances {
		o := Options{Scenario: OperatorMistakes, OperatorPlan: &OperatorPlan{Servers: 3}, script: func(w *world) { sets[p].record(w, p) }}
		if _, err := Run(o); err != nil {
			return sets, err
		}
	}
	return sets, nil
})

// record runs the original, its clones and its ensemble, and copies their disks.
func (s *diskSet) record(w *world, p provenance) {
	original := w.nodes[0]
	runAlone := func(n *node, d disk, idle bool) {
		w.configure(n)
		n.standalone = true
		n.idle = idle
		n.install(d)
		n.boot()
	}
	copyOf := func(n *node) disk {
		w.stop(n)
		return n.disk.clone()
	}
	runAlone(original, firstDisk(original, p), false)
	runAlone(w.nodes[3], *newDisk(w, w.nodes[3]), false)
	w.write()
	var oldCopy disk
	for at, step := range []func(){
		2: func() {
			s.byKind[olderClone] = original.disk.clone()
			runAlone(w.nodes[1], original.disk.clone(), true)
		},
		3: func() {
			s.byKind[bootedClone] = copyOf(w.nodes[1])
			runAlone(w.nodes[2], s.byKind[olderClone].clone(), true)
		},
		4: func() {
			s.byKind[originalDisk] = copyOf(original)
			w.backup = backupOf(original.tree)
		},
		7: func() {
			s.byKind[strangerDisk] = copyOf(w.nodes[3])
			s.byKind[longBootedClone] = copyOf(w.nodes[2])
			w.nodes[1].disk.wipe()
			w.nodes[2].disk.wipe()
			for _, n := range w.nodes[:3] {
				w.configure(n)
				n.boot()
			}
		},
		12: func() {
			s.members[2] = copyOf(w.nodes[2])
			oldCopy = w.nodes[1].disk.clone()
		},
		14: func() {
			if len(w.leaders(false)) != 1 {
				w.fail(RepairAdviceRestoresService, "the original has not grown: %s", w.describeAll())
			}
			s.members[0] = copyOf(w.nodes[0])
			s.members[1] = copyOf(w.nodes[1])
			w.restoreBackup(w.nodes[:1], true)
			s.byKind[importedDisk] = original.disk.clone()
			w.nodes[1].install(oldCopy)
			w.nodes[1].boot()
			w.nodes[2].boot()
		},
		17: func() {
			if !w.nodes[1].serving {
				w.fail(RepairAdviceRestoresService, "the old copy does not serve: %s", w.describeAll())
			}
			s.byKind[rolledBackDisk] = copyOf(w.nodes[1])
			s.byKind[recoveredRolledBackDisk] = s.byKind[rolledBackDisk]
			w.finish = done
		},
	} {
		if step != nil {
			w.at(time.Duration(at)*time.Second+250*time.Millisecond, step)
		}
	}
}

// firstDisk returns the disk with which the original starts.
func firstDisk(n *node, p provenance) disk {
	d := newDisk(n.w, n)
	if p == plain {
		return *d
	}
	const epoch, tenure = 2, 0x5eed
	t := znode.NewRestorer(nil)
	for path, z := range znode.New().All() {
		t.Insert(path, z)
	}
	d.storeImport(backupOf(t.Tree(wire.MakeZxid(epoch, 0), nil)), epoch, epoch)
	d.history = peermsg.EpochHistory{{First: 0, Number: tenure}, {First: epoch, Number: tenure}}
	d.unverified = p != fromZooKeeper
	switch p {
	case fromZooKeeper:
		d.zooKeeperFiles = startup.ReadableZooKeeperFiles
	case fromBackup:
		d.restore = peermsg.RestorePoint{ID: "of the original"}
	case fromRecovery:
		former := quorum.Config{Voters: []wire.ServerID{0, 1, 2}}
		d.recovery = restore.Request{}.Record(restore.Disk{ClusterID: "former", LastZxid: wire.MakeZxid(1, 9), LogIntact: true, Rules: former.Rules()})
	}
	return *d
}

// give puts a disk into a server, as it is before any recovery.
func (s *diskSet) give(n *node, k diskKind, trimmed bool) {
	var d disk
	switch {
	case k.isEmpty():
		d = *newDisk(n.w, n)
	case k == memberDisk, k == recoveredDisk:
		d = s.members[n.id].clone()
	default:
		d = s.byKind[k].clone()
	}
	d.w = n.w
	if trimmed {
		d.trim()
	}
	n.install(d)
	if k == repairedDisk {
		n.disk.markEmptied()
	}
}

// trim moves all committed records but the last into the checkpoint.
func (d *disk) trim() {
	n := min(d.log.indexAfter(d.committed), len(d.log.entries)-1)
	if n <= 0 {
		return
	}
	tree := clone(d.state.tree)
	for _, e := range d.log.entries[d.log.indexAfter(d.state.zxid):n] {
		applyTo(tree, &e.record)
	}
	e := d.log.entries[n-1]
	d.state = &state{tree: tree, zxid: e.zxid, last: deliveredRecord{zxid: e.zxid, recordHash: e.hash, cumulativeHash: e.cumulativeHash}}
	d.log = simLog{entries: d.log.entries[n:], trimmedZxid: e.zxid, trimmedHash: e.cumulativeHash}
}

// areCompatible reports whether disks make an ensemble that an ordinary procedure starts: a bootstrap, a growth with empty
// servers or clones that never ran, the restart of an ensemble, a recovery of one history, or a restore.
func areCompatible(disks []diskKind) bool {
	count := make(map[diskKind]int)
	for _, k := range disks {
		count[k]++
	}
	notEmpty := len(disks) - count[emptyDisk]
	switch {
	case count[memberDisk] > len(disks)/2:
		return count[memberDisk] == notEmpty
	case count[recoveredDisk] > 0:
		return count[recoveredDisk]+count[expectingDisk] == notEmpty
	}
	return count[originalDisk]+count[olderClone] == notEmpty || count[importedDisk] == notEmpty
}
