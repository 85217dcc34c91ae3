package sim

import (
	"fmt"
	"slices"
	"time"

	"troupe/cluster/election"
	lifecycle "troupe/cluster/node"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// performNodeEffects performs the effects of package node, through the same driver as a real server.
func (n *node) performNodeEffects(effects []lifecycle.Effect) {
	lifecycle.PerformEffects(n.machine, n, effects)
	n.reviewSilence()
	n.reviewClientWait()
}

// start sends the state machine its first event.
func (n *node) start() {
	n.started = true
	if n.w.apache != nil { // a migrating server has no links before
		n.w.eachLink(n, (*serverPair).reconnect)
	}
	n.performNodeEffects(n.machine.Start(n.LocalState()))
}

// After implements lifecycle.Host.
func (n *node) After(d time.Duration, event func() []lifecycle.Effect) {
	n.after(d, func() { n.performNodeEffects(event()) })
}

// FlushLog implements lifecycle.Host.
func (n *node) FlushLog() {
	if !n.w.o.PlantedBug.flushesFirst(n) {
		n.after(0, func() { n.performNodeEffects(n.machine.OnLogFlushed(n.diskState())) })
		return
	}
	n.disk.whenIdle(func() { n.performNodeEffects(n.machine.OnLogFlushed(n.diskState())) })
}

// ResetEpochs implements lifecycle.Host.
func (n *node) ResetEpochs() { n.disk.makeDurable(&diskOp{kind: diskResetEpochs}) }

// StartElection implements lifecycle.Host.
func (n *node) StartElection(f lifecycle.StartElection) {
	p := n.position()
	n.tracef("starts an election: %+v, ineligible %v, slow %v", p.LogPosition(), f.Ineligible, f.Slow)
	if n.progress.Phase == peermsg.MigrationHandedOver {
		n.stepElector(election.TookOver{})
	}
	e := f.For(&p)
	e.LogPosition = n.w.o.PlantedBug.logPosition(&p)
	e.Slow = e.Slow && n.w.o.PlantedBug != ElectSlowVoters
	if r := n.w.o.Recovery; r != nil && r.ElectsByQuorum {
		e.Stored.RecoveryIsPending = false
	}
	n.wantedElectionID = f.ElectionID
	n.startElector(f.ElectionID, e)
}

// ReloadDiskState implements lifecycle.Host.
func (n *node) ReloadDiskState(lifecycle.ReloadDiskState) {
	p := n.position()
	n.stepElector(election.PositionChanged{LogPosition: n.w.o.PlantedBug.logPosition(&p)})
}

// ResignLeadership implements lifecycle.Host.
func (n *node) ResignLeadership() { n.stepElector(election.SteppedDown{}) }

// StartRole implements lifecycle.Host.
func (n *node) StartRole(f lifecycle.StartRole) { n.startRole(f.Leader, f.Joiners) }

// Serve implements lifecycle.Host.
func (n *node) Serve(lifecycle.Serve) {
	n.w.watchLostWrites(n)
	n.progress.Phase = peermsg.MigrationTakenOver
	n.startServing()
}

// StopRole implements lifecycle.Host.
func (n *node) StopRole(f lifecycle.StopRole) {
	term := n.roleID
	n.after(n.w.randUpTo(maxActorDelay), func() {
		if n.roleID == term {
			n.stepRole(zab.Shutdown{Handover: f.Handover, Now: n.now()})
		}
	})
}

// Send implements lifecycle.Host.
func (n *node) Send(f zab.Send) { n.send(f.To, f.Message) }

// CloseLinksAndStop implements lifecycle.Host.
func (n *node) CloseLinksAndStop() {
	n.disk.whenIdle(func() {
		n.disk.noteCommitted(n.tree.AppliedZxid())
		n.crash(false)
	})
}

// ReportUnresolvedDigestMismatch implements lifecycle.Host.
func (n *node) ReportUnresolvedDigestMismatch(string) { n.w.result.DigestMismatchHalts = 1 }

// ReportFenced implements lifecycle.Host.
func (n *node) ReportFenced(f lifecycle.ReportFenced) {
	n.w.result.FencedServers++
	n.winner, n.duplicate = f.Peer.Address, f.Duplicate
	n.splitBrain("is fenced by", *f.Peer)
	if f.Duplicate {
		n.w.checkDuplicate(n, n.w.nodeAt(f.Peer.Address))
	} else if f.Self.Voters > 1 && f.Self.Znodes > 0 {
		n.w.fail(BystanderServes, "%s is fenced, although its group has several voters and is in use: %s", n.address(), n.w.describeAll())
	}
}

// DropLinks implements lifecycle.Host.
func (n *node) DropLinks() { n.severAll() }

// ReportSplitBrain implements lifecycle.Host.
func (n *node) ReportSplitBrain(f lifecycle.ReportSplitBrain) {
	n.conflict = f.Peer
	if f.Peer != nil {
		n.splitBrain("reports a split brain with", *f.Peer)
	}
}

// splitBrain is called when the server reports a split brain, which must not happen without an operator's mistake.
func (n *node) splitBrain(what string, peer peermsg.SplitBrainInfo) {
	n.tracef("%s %+v; it is %+v", what, peer, n.lineage())
	n.w.summarize("%v %s server %d at %s", n, what, peer.Server, peer.Address)
	n.w.checkAlarm(n, fmt.Sprintf("%s server %d", what, peer.Server))
}

// ReportAbsentVoters implements lifecycle.Host.
func (n *node) ReportAbsentVoters(voters []wire.ServerID) {
	n.tracef("warns of %v", voters)
}

// StoreAbsentVoters implements lifecycle.Host.
func (n *node) StoreAbsentVoters(voters []wire.ServerID) {
	n.tracef("has gone on without %v", voters)
	n.disk.absentVoters = slices.Concat(n.disk.absentVoters, voters)
	for _, other := range n.w.nodes {
		other.wasAbsent = other.wasAbsent || slices.Contains(voters, other.id)
	}
}

// ReportFencedCopy implements lifecycle.Host.
func (n *node) ReportFencedCopy(f lifecycle.ReportFencedCopy) {
	n.tracef("reports the fenced copy %+v", f.Copy)
}

// startRole starts the leader or follower role.
func (n *node) startRole(who wire.ServerID, joiners []lifecycle.PendingLearner) {
	n.roleID++
	term := n.roleID
	n.roleBeganAt = n.w.now
	n.leaderID = who
	n.flushing = false
	p := n.w.params
	if who == n.id {
		n.tracef("leads")
		n.leader = zab.NewLeader(zab.Options{Self: n.id, ReconfigEnabled: n.canReconfigure() || n.disk.recovery != nil && !n.standalone,
			MembershipChanged: n.w.operatorState != nil && n.disk.ensemble != "" || n.w.o.Scenario.editsFiles() && !n.standalone,
			ClusterID:         n.ensembleName(), TenureID: n.w.rnd.Uint64(),
			InitTimeout: initTimeout, QuorumTimeout: time.Second, SyncTimeout: p.syncTimeout,
			WindowBytes: p.windowBytes, CacheBytes: p.keepBytes, RolloverCounter: p.lastCounter}, n.position())
		n.joinAttempt, n.sessions = 0, sessions.NewLeader(n.id, n.leader)
		n.closesProposed = make(map[wire.SessionID]bool)
		n.w.history.onLeaderElected(n)
	} else {
		n.tracef("follows %d", who)
		n.joinAttempt = n.machine.NextJoinID(who, n.wall()*int64(time.Millisecond))
		n.follower = zab.NewFollower(zab.FollowerOptions{Self: n.id, Leader: who, Voter: n.servers().IsVoter(n.id), LeaderListed: n.listedRuleOf(n.streams[who]),
			JoinID: n.joinAttempt, InitTimeout: initTimeout},
			n.position(), sortBySession(n.responder.Sessions().AttachedSessions))
	}
	n.clients = sessions.NewClients(n.joinAttempt, n.localSessions != nil)
	n.stepRole(zab.Start{Now: n.now()})
	if n.follower != nil && n.streams[who] == nil {
		n.stepRole(zab.PeerDisconnected{Peer: who})
	}
	for _, j := range joiners {
		if n.roleID == term {
			n.forwardToRole(j.From, j.Info)
		}
	}
}

// serve is called when the leader or follower can serve clients.
func (n *node) serve(e wire.Epoch) {
	n.w.maybeCrash(n)
	n.noteLeadersRule()
	n.w.checkServe(n, e)
	n.servingPosition = peermsg.LogPosition{CurrentEpoch: e, LastZxid: n.tree.AppliedZxid()}
	if n.leader != nil {
		n.w.checkEpochEntered(n, e)
		n.servingPosition.LastZxid = n.leader.LastProposed()
		n.startSessionTracking(e)
	}
	n.performNodeEffects(n.machine.OnRoleServing())
}

// endRole handles the end of a role.
func (n *node) endRole(o zab.RoleEnded) {
	n.tracef("is over: %s", o.Reason)
	n.w.checkRoleEnded(n, o)
	var rest zab.RetainedState
	if n.leader != nil {
		if o.Cause == peermsg.LeaveOther {
			n.w.fail(NoPanicOrDecodeError, "%v gives no cause for the end of its leadership: %s", n, o.Reason)
		}
		if o.Cause == peermsg.LeaveSlowLinks {
			n.w.result.StepDownsForLinks++
		}
		rest = n.leader.RetainedState()
		n.keepDeadlines()
	} else {
		rest = n.follower.RetainedState()
	}
	n.tail = rest.UnappliedBatches
	n.syncAttempts = rest.SyncAttempts
	if rest.AppliedZxid != n.tree.AppliedZxid() && n.w.o.PlantedBug == 0 {
		n.w.fail(NoPanicOrDecodeError, "%v: the role has applied %v, but the tree %v", n, rest.AppliedZxid, n.tree.AppliedZxid())
	}
	n.upgradedOffline = append(n.upgradedOffline, n.clients.End()...)
	n.roleID++
	n.leader, n.follower, n.sessions, n.receiving = nil, nil, nil, false
	n.pendingDigests, n.leaderID = nil, wire.Nobody
	n.performNodeEffects(n.machine.RoleEnded(o))
}

// Suspend implements lifecycle.Host. Clients stay connected, and their connections learn that the leader is lost.
func (n *node) Suspend() {
	frozenFor := n.freezes.Take(n.clock())
	n.expectsLeader = n.serving
	for _, c := range n.conns {
		if n.serving && !c.readOnly {
			c.leaderLost(frozenFor)
		}
	}
	n.serving = false
}

// shutDown shuts the server down gracefully.
func (n *node) shutDown() {
	n.tracef("retires")
	n.performNodeEffects(n.machine.Shutdown())
}
