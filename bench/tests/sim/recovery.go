package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"troupe/actors/data/tree/znode"
	lifecycle "troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/cluster/restore"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// RecoveryPlan describes a disaster and its recovery. The servers fail one by one under a writer, so their disks differ.
// The command then stays in the start script of every new voter.
type RecoveryPlan struct {
	Disks, EmptyServers int  // the new voters
	Moves               bool // they get other addresses
	Mistake             RecoveryMistake
	// FailAfterDiskWrites is the number of disk writes of the new voters after which some of them lose power.
	FailAfterDiskWrites int
	// ElectsByQuorum plants a bug: the first election does not wait for all voters.
	ElectsByQuorum bool
}

// RecoveryMistake is something that goes wrong during a recovery.
type RecoveryMistake int

// The mistakes. The operator corrects the first three after mistakeTime.
const (
	NoRecoveryMistake RecoveryMistake = iota
	OneDiskStartsLate
	OneDiskIsForgotten // its server starts without the command
	OneFileDiffers     // one disk is recovered with an additional voter
	LeftOutServersReturn
	NumRecoveryMistakes
)

const (
	mistakeTime  = 8 * time.Second
	recoveryTime = 30 * time.Second // how long the servers may take to serve
)

// recoveryRun is the state of a RecoveryPlan.
type recoveryRun struct {
	voters    []*node // those with disks come first
	forgotten *node
	required  []string  // the acknowledged writes that must survive
	newest    wire.Zxid // the highest zxid of the former ensemble
	isQuorum  bool      // the disks are a quorum of the former voters
}

// planDisaster stops the servers, with elections and writes in between.
func (w *world) planDisaster() {
	former := slices.Clone(w.nodes[:w.plan.Servers])
	var at time.Duration
	for _, i := range w.rnd.Perm(len(former)) {
		at += w.randUpTo(pick(w, []time.Duration{5 * time.Millisecond, 2 * time.Second}))
		w.after(at, func() { w.nodes[i].crash(w.oneIn(2)) })
	}
	w.rnd.Shuffle(len(former), func(i, j int) { former[i], former[j] = former[j], former[i] })
	w.after(at+time.Second, func() { w.recoverEnsemble(former) })
}

// recoverEnsemble configures and starts the new voters, which are the first of the former ones.
func (w *world) recoverEnsemble(former []*node) {
	p := w.o.Recovery
	r := &w.recovery
	r.voters = former[:p.Disks+p.EmptyServers]
	r.isQuorum = p.Disks > len(former)/2
	w.splitBrainPossible = p.Mistake == LeftOutServersReturn
	onDisks := make(map[string]bool)
	for i, n := range former {
		last, _ := n.disk.log.last()
		r.newest = max(r.newest, last)
		if i < p.Disks {
			maps.Copy(onDisks, n.disk.writes(last))
		}
	}
	r.required = slices.DeleteFunc(slices.Sorted(maps.Keys(w.acked)), func(name string) bool { return !r.isQuorum && !onDisks[name] })
	addresses := make(map[wire.ServerID]string)
	for _, n := range r.voters {
		if p.Moves {
			n.host = w.newHosts(1)[0]
		}
		n.id = wire.ServerID(n.slot) // a self-managed server is renumbered
		addresses[n.id] = n.address()
	}
	file := quorum.Config{Voters: slices.Sorted(maps.Keys(addresses))}
	for i, n := range r.voters {
		n.selfManaged = false
		n.file = file
		n.listedAt = addresses
		if i >= p.Disks {
			n.install(newDisk(w, n).clone())
		}
		if i > 0 || p.Mistake != OneDiskStartsLate {
			w.after(w.randUpTo(time.Second), n.runStartScript)
		}
	}
	w.makeRecoveryMistake(former[len(r.voters):])
	w.awaitRecovery(w.now + recoveryTime)
}

func (w *world) makeRecoveryMistake(leftOut []*node) {
	r := &w.recovery
	n := r.voters[0]
	file := n.file
	switch w.o.Recovery.Mistake {
	case NoRecoveryMistake:
		return
	case LeftOutServersReturn:
		for _, o := range leftOut {
			w.after(2*time.Second+w.randUpTo(time.Second), o.boot)
		}
		return
	case OneDiskIsForgotten:
		r.forgotten = n
	case OneFileDiffers:
		n.file = quorum.Config{Voters: append(slices.Clone(file.Voters), 99)}
	}
	last, _ := n.disk.log.last()
	w.after(mistakeTime, func() {
		if slices.ContainsFunc(r.voters, func(o *node) bool { return o.serving }) || !n.disk.endsAt(last) {
			w.fail(LastCopyNeverDeleted, "the recovery has not waited for the disk of %v: %s", n, w.describeAll())
		}
		if o := r.voters[1]; o.isRunningMember() && o.disk.recovery != nil {
			if d := o.diagnose(); d.UnavailableCause != lifecycle.RecoveryAwaitsVoters || !slices.Contains(d.Unreachable, n.id) {
				w.fail(RepairAdviceRestoresService, "the status does not name %v: %s", n, o.state())
			}
		}
		w.stop(n)
		r.forgotten = nil
		n.file = file
		n.runStartScript()
	})
}

// runStartScript recovers the server, and starts it.
func (n *node) runStartScript() {
	if n.alive {
		return
	}
	defer n.boot()
	// Empty servers need the command only if they may wait long for a disk.
	skipsCommand := n.disk.isEmpty() && n.w.o.Recovery.Mistake == NoRecoveryMistake
	if n != n.w.recovery.forgotten && !skipsCommand {
		n.recover(false)
	}
}

func (d *disk) isEmpty() bool {
	last, _ := d.log.last()
	return last == 0
}

// recover simulates 'troupe ensemble recover --yes' on a stopped server. The command is atomic.
func (n *node) recover(again bool) {
	old := n.disk
	found := restore.Disk{ServerID: n.id, ClusterID: old.ensemble, LogIntact: old.logIntact, Members: old.lastMembers, Rules: old.quorumRules,
		Recovery: old.recovery.WithPending(old.imported)}
	found.LastZxid, _ = old.log.last()
	n.computeFingerprint()
	found.Log = peermsg.RecoveredLog{EpochHistory: old.history.ValidUpToEpoch(max(old.current, found.LastZxid.Epoch())), Runs: old.runs,
		CommittedZxid: old.committed, LastRecordHash: n.fingerprint.LastRecordHash}
	if old.memberState.Config != "" {
		found.ServerID = old.memberState.ServerID
		found.Rules = n.w.parse(old.memberState.Config).QuorumConfig().Rules()
	}
	if old.imported {
		found.ClusterID = old.restore.ID
	} else if old.ensemble == "" && !old.logIntact { // see wal.Log.LineageID: a leader's snapshot is in a log of this server's own
		found.ClusterID = fmt.Sprint(peermsg.StandaloneIDPrefix, n.id)
	}
	q := restore.Request{Self: n.id, File: n.fileLines(), Again: again}
	action := q.Decide(found)
	old.awaitsRecovery = action == restore.JoinEmpty
	if action == restore.JoinEmpty && q.DiscardsRules(found) {
		old.quorumRules = nil
	}
	if action != restore.Recover {
		return
	}
	tree := clone(old.state.tree)
	for _, e := range old.log.entries[old.log.indexAfter(old.state.zxid):] {
		applyTo(tree, &e.record)
	}
	last := found.LastZxid
	restorer := znode.NewRestorerOf(tree, nil)
	restorer.CloseAllSessions()
	tree = restorer.Tree(last, fmt.Appendf(nil, "version=%x", uint64(last+1)))
	d := newDisk(n.w, n)
	d.storeImport(&state{tree: tree, zxid: last, last: deliveredRecord{zxid: last}},
		restore.EpochAfterRecovery(old.accepted, n.w.randUpTo(time.Minute)), last.Epoch())
	d.unverified = true
	d.history = restore.History(last.Epoch())
	d.recovery = q.Record(found)
	d.lostWrites = old.lostWrites
	n.w.summarize("%v is recovered at %v", n, last)
	n.install(*d)
}

// adoptRecovery stores the leader's record of a recovery, before its snapshot.
func (n *node) adoptRecovery() {
	if leader := n.leaderNode(); leader != nil && leader.disk.recovery != nil {
		n.disk.recovery = restore.Adopt(n.disk.recovery, leader.disk.recovery)
	}
}

// countRecoveryWrite injects the planned failure once enough disk writes have happened.
func (w *world) countRecoveryWrite() {
	if w.o.Recovery == nil || w.recovery.voters == nil {
		return
	}
	w.result.DiskWrites++
	if w.result.DiskWrites != w.o.Recovery.FailAfterDiskWrites {
		return
	}
	w.after(0, func() {
		w.result.Faults++
		all := w.oneIn(2)
		for _, n := range w.recovery.voters {
			if fails := all || w.oneIn(2); fails && n.alive {
				w.summarize("%v loses power: %s", n, n.disk)
				n.crash(true)
				w.after(w.randUpTo(time.Second), n.runStartScript)
			}
		}
	})
}

// awaitRecovery checks each voter that serves, and ends the run once all have applied some new writes.
func (w *world) awaitRecovery(deadline time.Duration) {
	r := &w.recovery
	complete := w.o.Recovery.Mistake != LeftOutServersReturn || w.now > deadline-recoveryTime+mistakeTime
	for _, n := range r.voters {
		if !n.serving {
			complete = false
			continue
		}
		names := n.topLevelNames()
		if i := slices.IndexFunc(r.required, func(name string) bool { return !slices.Contains(names, name) }); i >= 0 {
			w.fail(LastCopyNeverDeleted, "%v serves without the acknowledged write /%s", n, r.required[i])
		}
		applied := n.tree.AppliedZxid()
		complete = complete && applied.Epoch() > r.newest.Epoch() && applied.Counter() > 1 && n.disk.ensemble == r.voters[0].disk.ensemble
	}
	switch {
	case complete:
		w.finish = done
	case w.now > deadline:
		w.fail(RepairAdviceRestoresService, "the recovered servers do not serve: %s", w.describeAll())
	default:
		w.after(100*time.Millisecond, func() { w.awaitRecovery(deadline) })
	}
}

// checkRecoveredDials checks that a recovered server dials only the servers in its file.
func (w *world) checkRecoveredDials(n *node, address string) {
	if n.disk.recovery == nil || w.o.Recovery == nil {
		return
	}
	if to := w.nodeAt(address); to != nil && !slices.Contains(w.recovery.voters, to) {
		w.fail(BystanderServes, "the recovered %v dials %s, which is left out", n, address)
	}
}

// ReportRecovery implements lifecycle.Host.
func (n *node) ReportRecovery(f lifecycle.ReportRecovery) {
	w := n.w
	if w.o.Recovery != nil && f.MayHaveLostWrites == w.recovery.isQuorum && !w.o.Recovery.ElectsByQuorum {
		w.fail(LostWritesReported, "%v reports %+v, with %d of %d disks", n, f, w.o.Recovery.Disks, w.plan.Servers)
	}
}
