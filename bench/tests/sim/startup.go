package sim

import (
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/apache"
	"troupe/cluster/startup"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// start is one start of a server. It carries out the plans of package startup, as the replica does.
type start struct {
	n        *node
	facts    startup.Facts
	plan     startup.Plan // the steps that remain
	snapshot *state       // the old leader's, until it is stored
}

// boot starts the server from its disk.
func (n *node) boot() {
	if n.alive || n.uninstalled || n.awaitsRepair() {
		return
	}
	s := &start{n: n, facts: startup.Facts{Config: n.startupConfig()}}
	s.plan = startup.Begin(s.facts)
	s.run()
}

func (n *node) startupConfig() startup.Config {
	standalone := n.standalone || n.hasStandaloneConfig()
	return startup.Config{
		Standalone: standalone, NeedsBootstrap: n.selfManaged && !standalone && !n.hasMemberID(), HasStaticPeers: !n.selfManaged && !standalone,
		Follows: n.w.apache != nil && !n.followRemovedEarly, TrustEmptyServers: n.trustsEmptyServers,
	}
}

// run performs steps until the start has ended, or waits for the old ensemble.
func (s *start) run() {
	for {
		for len(s.plan.Steps) == 0 {
			if s.plan.Then == nil {
				return
			}
			s.plan = s.n.w.o.PlantedBug.continueStart(s)
		}
		step := s.plan.Steps[0]
		s.plan.Steps = s.plan.Steps[1:]
		if !s.perform(step) {
			return
		}
	}
}

// perform reports whether the next step may follow at once.
func (s *start) perform(step startup.Step) bool {
	n := s.n
	d := n.disk
	switch step := step.(type) {
	case startup.LoadMigration:
		n.w.o.PlantedBug.migrationState(d)
		s.facts.Migration = d.migration
	case startup.InspectDirectory:
		last, _ := d.log.last()
		s.facts.Directory = startup.Directory{HasData: last != 0 || d.accepted != 0, ZooKeeperFiles: d.zooKeeperFiles}
	case startup.OpenData:
		s.facts.Log = d.describeLog()
		if s.facts.Log.Position.LastZxid == 0 {
			d.recovery = nil
		}
	case startup.FindOldLeader:
		s.findOldLeader(step)
		return false
	case startup.CopySnapshot:
		s.snapshot = n.apacheConn.snapshot
		s.facts.HasSnapshot = s.snapshot != nil
		if s.snapshot == nil {
			n.disconnectFromOld()
			n.after(time.Second, s.run)
			return false
		}
	case startup.QuarantineUnusedData:
		n.setAsideUnused()
	case startup.StoreSnapshot:
		epoch := n.learner.Epoch()
		d.storeImport(s.snapshot, epoch, epoch)
		n.learner.SnapshotLoaded(s.snapshot.zxid, sessionTimeouts(s.snapshot.tree))
		return s.keepsPower()
	case startup.RemoveImport:
		d.removeImport()
		return s.keepsPower()
	case startup.StoreMigration:
		d.migration = step.Migration
		return s.keepsPower()
	case startup.SetCommitted:
		d.makeDurable(&diskOp{kind: diskSetCommitted, zxid: step.Zxid})
		return s.keepsPower()
	case startup.SetAcceptedEpoch:
		d.makeDurable(&diskOp{kind: diskSetAcceptedEpoch, epoch: step.Epoch})
		return s.keepsPower()
	case startup.SetCurrentEpoch:
		n.w.checkEnterWithoutLeader(n, step.Epoch)
		d.makeDurable(&diskOp{kind: diskSetCurrentEpoch, epoch: step.Epoch})
		return s.keepsPower()
	case startup.ReportCutover:
		n.progress = peermsg.Migration{Phase: peermsg.MigrationHandedOver, CutoverZxid: step.Zxid}
	case startup.CheckStandalone:
		return !n.refusesStandalone()
	case startup.Refuse:
		n.w.fail(Liveness, "%v refuses to start for reason %d: %s", n, step.Reason, d)
	case startup.Bootstrap:
		n.startProcess()
		n.discoveryRound()
	case startup.FollowOldLeader:
		n.startProcess()
		n.synchronizeWithOld()
	case startup.StartPeer:
		n.startProcess()
		n.startPeer()
	case startup.LoadMembership: // startProcess does that
	case startup.CloseData, startup.DiscardPartialImport, startup.PrepareToServe, startup.BeginForcedRecovery: // these concern only files
	case startup.FindImportedFiles: // a simulated disk loses ZooKeeper's files together with its own
	case startup.AskPeers, startup.ReportSilentPeers, startup.WarnImportingAgain, startup.NoteImportSkipped:
		n.w.fail(NoPanicOrDecodeError, "%v takes the step %T, although it has no imported files", n, step)
	case startup.WarnJoiningNewEnsemble, startup.WarnFollowObsolete:
	}
	return true
}

// keepsPower is a crash point between two writes of a start.
func (s *start) keepsPower() bool {
	n := s.n
	w := n.w
	if w.now < w.params.faultsFrom || w.now > w.params.faultsUntil || !w.oneIn(6) {
		return true
	}
	n.startProcess()
	w.inject(fault{"power loss during the start", time.Second, 0, func(_ *world, n *node, d time.Duration) { n.crashFor(d, true) }}, n)
	return false
}

// startPeer starts the first election, at once or after a slow recovery.
func (n *node) startPeer() {
	w := n.w
	w.o.PlantedBug.onBoot(n)
	if w.oneIn(8) && w.operatorState == nil {
		n.after(w.randUpTo(time.Second), n.start)
		return
	}
	n.start()
}

// describeLog returns what a recovery finds.
func (d *disk) describeLog() startup.Log {
	l := startup.Log{ClusterID: d.ensemble, Intact: d.logIntact, Imported: d.imported, Unverified: d.unverified, MarkerZxid: d.markerZxid()}
	p := &l.Position
	p.AcceptedEpoch = d.accepted
	p.CurrentEpoch = d.current
	p.LastZxid, _ = d.log.last()
	if !d.imported {
		return l
	}
	tree := clone(d.state.tree)
	for _, e := range d.log.entries[d.log.indexAfter(d.state.zxid):] {
		if e.zxid > d.committed {
			p.UnappliedTxns = append(p.UnappliedTxns, &peermsg.ApacheTxn{Record: e.record})
			continue
		}
		applyTo(tree, &e.record)
	}
	p.CommittedZxid = tree.AppliedZxid()
	p.Sessions = sessionTimeouts(tree)
	return l
}

// markerZxid returns the zxid of the cutover marker, if the log has one after the checkpoint.
func (d *disk) markerZxid() (zxid wire.Zxid) {
	for i := d.log.indexAfter(d.state.zxid); i < len(d.log.entries); i++ {
		if apache.IsCutoverMarker(&d.log.entries[i].record) {
			zxid = d.log.entries[i].zxid
		}
	}
	return zxid
}

// recoverOrigin finds out whether the recovered data began as an import.
func (n *node) recoverOrigin() {
	d := n.disk
	traces := startup.ImportTraces{LogImported: d.imported, MarkerZxid: d.markerZxid(), RecordedZxid: d.importedZxid,
		CheckpointZxid: d.state.zxid, Tree: n.tree}
	n.beganAsImport, n.importedZxid = n.w.o.PlantedBug.alterImportTraces(traces).Origin()
}

// applyTo applies a record to a tree that no server serves.
func applyTo(t *znode.Tree, r *schema.Record) {
	txn, _ := znode.Evaluate(t, r)
	t.ApplyTxn(r, &txn, nil)
}

func sessionTimeouts(t *znode.Tree) map[wire.SessionID]int32 {
	all := make(map[wire.SessionID]int32)
	t.Sessions(func(id wire.SessionID, s schema.Session, _ int) { all[id] = s.Timeout })
	return all
}
