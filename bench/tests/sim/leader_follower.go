package sim

import (
	"fmt"
	"time"

	"troupe/cluster/election"
	lifecycle "troupe/cluster/node"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// position returns the state of the server's log and tree.
func (n *node) position() zab.Position {
	p := zab.Position{NeedSnapshot: n.machine.NeedSnapshot()}
	p.RestoreRetainedState(zab.RetainedState{UnappliedBatches: n.tail, AppliedZxid: n.tree.AppliedZxid(), Config: n.servers(),
		SyncAttempts: n.syncAttempts})
	p.Load(n.diskState())
	n.w.o.PlantedBug.alterPosition(n, &p)
	return p
}

// diskState returns the server's persistent Zab state.
func (n *node) diskState() zab.DiskState {
	d := n.disk
	last, _ := d.log.last()
	return zab.DiskState{Imported: d.imported, UnverifiedImport: d.unverified, AcceptedEpoch: d.accepted, CurrentEpoch: d.current,
		LastZxid: last, EpochEnds: d.epochEnds(), History: d.history.ValidUpToEpoch(max(d.current, last.Epoch())),
		Runs: d.runs, ClusterID: d.ensemble, LogIntact: d.logIntact, TrustEmptyServers: n.trustsEmptyServers, Recovered: d.recovery != nil,
		CountsByFile: n.tree != nil && n.servers().CountsByFile()}
}

// startElector begins an election. A slow elector may still end the previous one, and then reports that one's id.
func (n *node) startElector(id uint64, e election.StartElection) {
	if n.isStuck(electorPart, func() { n.startElector(id, e) }) {
		return
	}
	n.lastElectionID = id
	n.stepElector(e)
}

// stepElector gives the elector an event, and performs its effects.
func (n *node) stepElector(e election.Event) {
	if n.isStuck(electorPart, func() { n.stepElector(e) }) {
		return
	}
	for _, f := range n.elector.Step(e, nil) {
		switch f := f.(type) {
		case election.Send:
			n.send(f.To, f.Notification)
		case election.StartFinalizeTimer:
			n.after(election.FinalizeWait, func() { n.stepElector(election.TimerExpired(f)) })
		case election.AwaitAbsentVoters:
			n.after(n.w.o.PlantedBug.bootstrapWait(), func() { n.stepElector(election.TimerExpired(f)) })
		case election.Elected:
			id := n.lastElectionID
			if id != n.wantedElectionID {
				n.tracef("ends an earlier election")
			}
			n.deliverFromElector(func() { n.performNodeEffects(n.machine.Elected(id, f.Leader, f.Absent...)) })
		case election.Waiting:
			n.machine.OnWaiting(f)
		case election.LeaderLost:
			n.deliverFromElector(func() { n.leaderLost(f.ReportedBy) })
		}
	}
}

// deliverFromElector delivers a message from the leader election actor to the server, in order and after a short delay.
func (n *node) deliverFromElector(f func()) {
	n.lastElectorMessageAt = max(n.lastElectorMessageAt, n.w.now+n.w.randUpTo(time.Millisecond))
	n.after(n.lastElectorMessageAt-n.w.now, f)
}

// leaderLost ends the role if the elector reports that the server's leader has stepped down or is outvoted.
func (n *node) leaderLost(by wire.ServerID) {
	if n.leaderID == by {
		n.tracef("has lost its leader %d", by)
		n.stepRole(zab.PeerDisconnected{Peer: by})
	}
}

// ensembleName draws a cluster id. It has 128 bits, like a real one: a recovered ensemble that drew the id of its predecessor
// would report a split brain with itself.
func (n *node) ensembleName() string {
	name := fmt.Sprintf("%016x%016x", n.w.rnd.Uint64(), n.w.rnd.Uint64())
	if n.beganAsImport {
		return lifecycle.ImportedClusterID + "-" + name
	}
	return name
}

// stepRole gives the leader or follower an event, and performs its effects.
func (n *node) stepRole(e zab.Event) {
	if n.isRoleStuck(func() { n.stepRole(e) }) {
		return
	}
	var effects []zab.Effect
	term := n.roleID
	switch {
	case n.leader != nil:
		effects = n.leader.Step(e, nil)
		n.w.o.PlantedBug.afterLeaderStep(n, e)
	case n.follower != nil:
		effects = n.follower.Step(n.w.o.PlantedBug.alterEvent(e), nil)
	}
	for _, f := range effects {
		if n.roleID == term {
			n.perform(f)
		}
	}
	if _, flush := e.(zab.Flush); !flush && n.leader != nil && !n.flushing {
		n.flushing = true
		n.flush(n.w.randUpTo(200 * time.Microsecond))
	}
}

// flush makes the leader propose its pending requests, after a delay.
func (n *node) flush(d time.Duration) {
	term := n.roleID
	n.after(d, func() {
		if n.roleID == term {
			n.flushing = false
			n.stepRole(zab.Flush{Now: n.now()})
		}
	})
}

func (n *node) perform(f zab.Effect) {
	n.w.history.rules.checkEffect(n, f)
	switch f := f.(type) {
	case zab.Send:
		n.send(f.To, f.Message)
	case zab.Append:
		n.disk.appendBatch(f.Batch, n.tree.AppliedZxid())
	case zab.TruncateLog:
		n.w.checkTruncate(n, f.After)
		n.w.o.PlantedBug.onTruncate(n)
		n.disk.truncate(f.After)
		n.w.o.Scenario.onTruncated(n)
		n.w.maybeCrash(n)
	case zab.SetAcceptedEpoch:
		n.disk.enqueue(diskOp{kind: diskSetAcceptedEpoch, epoch: f.Epoch})
		n.w.o.PlantedBug.onAcceptEpoch(n, f.Epoch)
		if n.w.o.PlantedBug.acceptsEpochEarly(n) {
			n.after(0, func() { n.stepRole(zab.AcceptedEpochStored(f)) })
		}
	case zab.SetCurrentEpoch:
		n.w.o.PlantedBug.onSetCurrentEpoch(n, f)
		n.w.checkEnter(n, f.Epoch)
		if n.leader != nil {
			n.discoveredEpoch = f.Epoch
			n.w.maybeCrash(n)
		}
		n.disk.enqueue(diskOp{kind: diskSetCurrentEpoch, epoch: f.Epoch, ensemble: f.ClusterID, markIntact: f.LogIntact})
	case zab.Commit:
		n.clients.OnCommitted(f.Records)
		if n.sessions != nil {
			n.sessions.Sequences.OnCommitted(f.Records)
		}
		for i := range f.Records {
			if n.w.o.PlantedBug.alreadyApplied(n, &f.Records[i]) || n.w.o.PlantedBug.skipsRecord(n, &f.Records[i]) {
				continue
			}
			n.w.checkApply(n, &f.Records[i])
			n.apply(&f.Records[i])
		}
	case zab.Serve:
		n.serve(f.Epoch)
	case zab.LearnerJoined:
		n.noteReportedConnections(f.AttachedSessions)
		n.performSessionEffects(n.sessions.OnLearnerJoined(f, n.now(), nil))
	case zab.FlushWithin:
		n.flush(f.Delay*11/10 + n.w.params.timerLateness) // with a margin, because the server's clock may be slow
	case zab.SyncPoint:
		n.syncPoint(f)
	case zab.ReadLog:
		n.readLog(f)
	case zab.SendSnapshot:
		if !n.failsToSendSnapshot(f) {
			n.sendSnapshot(f)
		}
		n.w.maybeCrash(n)
	case zab.ValidateReconfig:
		n.validateReconfig(f.Request)
	case zab.ConfigChanged:
		n.tracef("has the servers %+v", f.Config)
		n.stepElector(election.ConfigChanged{Config: f.Config})
		n.storeMemberState(false, 0)
		n.w.crashRemainingVoters(n, f.Config)
	case zab.SetQuorumRules:
		n.setQuorumRules(f.Config)
	case zab.SendDigest:
		n.answerDigestRequest(f.Zxid)
	case zab.SetEpochHistory:
		if n.leader != nil {
			n.w.checkEpochAccepted(n, f)
		}
		n.storeEpochHistory(f)
	case zab.SetStandaloneRuns:
		n.disk.enqueue(diskOp{kind: diskSetRuns, runs: f.Runs})
	case zab.SaveTail:
		n.saveTail(f.Records)
	case zab.LogDiverged:
		n.onLogDiverged(f)
	case zab.StepDown:
		n.performNodeEffects(n.machine.StepDown(false))
	case zab.RoleEnded:
		n.endRole(f)
	case zab.ResetLink:
		n.resetLink(f.Peer)
	case zab.ProbeLinks:
		n.probeLinks(f)
	case zab.ProgressReport, zab.SlowDisk, zab.SlowLinks: // these concern only logs, metrics and links
	}
}

// storeEpochHistory persists the history of leaders and their epochs that the server has received from its leader.
func (n *node) storeEpochHistory(f zab.SetEpochHistory) {
	n.w.interruptSync(n)
	n.disk.enqueue(diskOp{kind: diskSetEpochHistory, history: f.History})
}

// readLog reads records from the disk for a learner.
func (n *node) readLog(f zab.ReadLog) {
	term := n.roleID
	if n.isStuck(diskPart, func() { n.readLog(f) }) {
		return
	}
	n.after(n.w.randUpTo(2*n.w.params.fsyncLatency), func() {
		if n.roleID == term {
			entries, trimmed := n.disk.read(f.After)
			n.stepRole(zab.LogRead{Peer: f.Peer, JoinID: f.JoinID, Entries: entries, Trimmed: trimmed})
		}
	})
}

// leaderReceived routes a peer's message on the leader: session requests to package sessions, all others to package
// zab.
func (n *node) leaderReceived(from wire.ServerID, m peermsg.PeerMessage) {
	switch q := m.(type) {
	case *peermsg.SubmitRequest, *peermsg.OpenSessionRequest, *peermsg.TouchSessions, *peermsg.SyncRequest, *peermsg.SessionMovedNotice:
		n.handleSessionRequest(from, q)
		if _, write := q.(*peermsg.SubmitRequest); write && n.w.o.Scenario == SlowDisks {
			// The hint that a learner forwarded the write affects only latency, and only if disks are slow.
			n.stepRole(zab.Forwarded{From: from})
		}
	case *peermsg.Ack:
		n.w.checkAcked(n, from, q.JoinAttemptID, q.Zxid)
		n.stepRole(zab.Received{From: from, Message: m, Now: n.now()})
	case *peermsg.AckNewLeader:
		n.w.checkAcked(n, from, q.JoinAttemptID, q.Zxid)
		n.stepRole(zab.Received{From: from, Message: m, Now: n.now()})
	case *peermsg.VerifyLeaderAck:
		n.stepRole(zab.Received{From: from, Message: n.w.o.PlantedBug.alterConfirmation(q), Now: n.now()})
	default:
		n.stepRole(zab.Received{From: from, Message: m, Now: n.now()})
	}
}

// followerReceived routes a peer's message on a follower: session replies to package sessions, snapshot chunks to the
// disk, and all others to package zab.
func (n *node) followerReceived(from wire.ServerID, m peermsg.PeerMessage) {
	switch q := m.(type) {
	case *peermsg.OpenSessionReply, *peermsg.SyncReply:
		n.onSessionReply(q)
	case *peermsg.SessionMovedNotice:
		n.onSessionReply(q)
		if echo := n.clients.Echo(q); echo != nil {
			n.forwardTouches()
			n.send(from, echo)
		}
	case *peermsg.Propose:
		n.w.o.PlantedBug.onProposal(n)
		n.stepRole(zab.Received{From: from, Message: m, Now: n.now()})
	case *peermsg.SnapshotBegin:
		n.stepRole(zab.Received{From: from, Message: m, Now: n.now()})
		if q.JoinAttemptID == n.joinAttempt {
			n.receiving = true
			n.turnAwayClients()
		}
	case *peermsg.SnapshotChunk:
		n.snapshotChunkReceived(q)
	default:
		n.stepRole(zab.Received{From: from, Message: m, Now: n.now()})
	}
}
