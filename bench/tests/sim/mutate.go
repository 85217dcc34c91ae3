package sim

import (
	"slices"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// alterPosition mutates a server's view of its own log, tree and configuration at the start of an election or a role.
func (m PlantedBug) alterPosition(n *node, p *zab.Position) {
	m.useStalePosition(n, p)
	m.alterVotePosition(n, p)
	if m == WipedServerVotes {
		p.LostLog = false
	}
	if m == ForgetFailedSyncs {
		p.SyncAttempts = nil
	}
	if m == IgnoreQuorumGroups {
		p.Config.Groups = quorum.Groups{}
	}
}

// bootstrapWait returns how long empty servers wait for unreachable voters before they bootstrap.
func (m PlantedBug) bootstrapWait() time.Duration {
	if m == BootstrapWithoutWaiting {
		return 0
	}
	return initTimeout
}

// alterDiscoveryRound lets a planted bug alter the result of a round of peer discovery.
func (m PlantedBug) alterDiscoveryRound(n *node, r bootstrap.DiscoveryRound) bootstrap.DiscoveryRound {
	if m == BootstrapOnDNSFailure && r.DiscoveryError != "" {
		n.bootstrapper, r.DiscoveryError = n.disk.memberState.Bootstrapper(peermsg.NodeInfo{ProcessID: n.processID(), EnsembleSize: 1}, false), ""
	}
	return m.alterBootstrapDiscovery(n, r)
}

// isConfigFinal reports whether a membership change is final, so that a removed server may stop voting. With the planted bug
// RemovedServerStopsVotingEarly, it always returns true.
func (m PlantedBug) isConfigFinal(version, committed wire.Zxid) bool {
	return m == RemovedServerStopsVotingEarly || membership.ReconfigIsComplete(version, committed)
}

// onBoot is called when a server has started but has not read its disk yet. With the planted bug ServeReadsEarly, the
// server assumes that its data are complete.
func (m PlantedBug) onBoot(n *node) {
	if m == ServeReadsEarly {
		n.machine.OnLogFlushed(zab.DiskState{LogIntact: true})
	}
}

// localSessions returns the local sessions that a server keeps when it enters read-only mode.
func (m PlantedBug) localSessions(n *node) *sessions.Local {
	if m == ForgetLocalSessions {
		return nil
	}
	return n.localSessions
}

// alterFormerRules returns the quorum rules that a server used before its configuration file changed.
func (m PlantedBug) alterFormerRules(rules []string) []string {
	if m == ForgetOldQuorumRules || m == MemberRunsStandalone {
		return nil
	}
	return rules
}

// logPosition returns the log position that a server announces in an election.
func (m PlantedBug) logPosition(p *zab.Position) peermsg.LogPosition {
	c := p.LogPosition()
	if m == VoteByCommitted {
		c.LastZxid = p.CommittedZxid
	}
	return c
}

// alterMessage lets a planted bug alter a message to another server. It returns nil if the message is dropped.
func (m PlantedBug) alterMessage(n *node, to wire.ServerID, p peermsg.PeerMessage) peermsg.PeerMessage {
	switch p := p.(type) {
	case *peermsg.TenureHistory:
		if m == IgnoreEpochHistory {
			return nil
		}
	case *peermsg.AckEpoch:
		if m == VoteByCommitted {
			p.LogPosition.LastZxid = n.tree.AppliedZxid()
		}
	case *peermsg.Truncate: // tells the learner to remove records that the leader does not have
		if m == LearnerSkipsTruncation {
			return nil
		}
	case *peermsg.NewLeader: // marks the end of the history that the leader sends to a learner
		switch {
		case m == LearnerMissesFirstProposal:
			n.late = to
		case m == ServeBeforeQuorumSync && !n.leader.Serving():
			n.forgeAck(to, p)
		}
	case *peermsg.UpToDate:
		n.late = wire.Nobody
	case *peermsg.Propose:
		p = m.alterSyncProposal(n, to, p)
		if k := len(p.Entries); m == CommitWithoutAcks && k > 0 {
			p.Committed = p.Entries[k-1].Zxid
		}
		if m == LearnerMissesFirstProposal && n.late == to {
			n.late = wire.Nobody
			return nil
		}
		return p
	}
	return p
}

// forgeAck fakes a learner's acknowledgement of the history that the leader has just sent, and the leader's own
// persistence of the new epoch.
func (n *node) forgeAck(to wire.ServerID, p *peermsg.NewLeader) {
	term, z := n.roleID, n.leader.LastProposed()
	n.after(0, func() {
		if n.roleID == term {
			n.stepRole(zab.CurrentEpochStored{Epoch: p.Epoch})
			n.stepRole(zab.Received{From: to, Message: &peermsg.AckNewLeader{JoinAttemptID: p.JoinAttemptID, Zxid: z}, Now: n.now()})
		}
	})
}

// afterLeaderStep is called after each step of a leader, and plants the bug CommitOldEpochByMajority: before its own epoch is
// established, the leader commits any record that a majority has in its logs.
func (m PlantedBug) afterLeaderStep(n *node, e zab.Event) {
	h, heard := e.(zab.Received)
	if m != CommitOldEpochByMajority || !heard || n.leader.Serving() {
		return
	}
	switch ack := h.Message.(type) {
	case *peermsg.Ack:
		n.commitByCount(h.From, ack.Zxid)
	case *peermsg.AckEpoch:
		n.commitByCount(h.From, n.lastCommonZxid(n.w.node(h.From)))
	}
}

// lastCommonZxid returns the last record that two servers' logs have in common.
func (n *node) lastCommonZxid(o *node) wire.Zxid {
	for i := len(o.disk.log.entries) - 1; i >= 0; i-- {
		e := &o.disk.log.entries[i]
		if sum, ok := n.disk.log.sumAt(e.zxid); ok && sum == e.cumulativeHash {
			return e.zxid
		}
	}
	return 0
}

// commitByCount implements the planted bug CommitOldEpochByMajority. It notes that a server has the records up to z,
// and applies them if a majority has them, whatever their epochs.
func (n *node) commitByCount(from wire.ServerID, z wire.Zxid) {
	if n.counted.term != n.roleID {
		n.counted.term, n.counted.has = n.roleID, make(map[wire.ServerID]wire.Zxid)
	}
	n.counted.has[from] = z
	have := 1 // count this server itself
	for _, id := range n.w.voters {
		if n.counted.has[id] >= z {
			have++
		}
	}
	if j := &n.disk.log; have > len(n.w.voters)/2 {
		for i := j.indexAfter(n.tree.AppliedZxid()); i < j.indexAfter(z); i++ {
			n.apply(&j.entries[i].record)
		}
	}
}

// alreadyApplied reports whether the planted bug CommitOldEpochByMajority has already applied a record that the leader now
// commits.
func (m PlantedBug) alreadyApplied(n *node, r *schema.Record) bool {
	return m == CommitOldEpochByMajority && r.Zxid <= n.tree.AppliedZxid()
}

// verifyLeadership makes the leader verify its leadership with a quorum before it answers a sync or resumes a session.
// SyncWithoutQuorumCheck skips that for syncs; ResumeWithoutQuorumCheck and IgnoreLastZxidSeen skip it for sessions.
func (m PlantedBug) verifyLeadership(n *node, t *sessions.PendingRequest) {
	id, _ := t.ResumedSession()
	switch {
	case (m == ResumeWithoutQuorumCheck || m == IgnoreLastZxidSeen) && id != 0:
		n.syncPoint(zab.SyncPoint{Token: t})
	case m == SyncWithoutQuorumCheck && id == 0:
		n.stepRole(zab.Flush{Now: n.now()}) // the sync has to wait for all requests before it
		n.syncPoint(zab.SyncPoint{Token: t, Zxid: n.leader.LastProposed()})
	default:
		m.stepSync(n, t.ZabEvent())
	}
}

// alterResumeReply lets a planted bug alter the leader's reply to a session resumption. Session 0 in the reply means that there
// is no such session.
func (m PlantedBug) alterResumeReply(n *node, id wire.SessionID, f sessions.Effect) {
	send, _ := f.(sessions.Send)
	if a, ok := send.Message.(*peermsg.OpenSessionReply); ok && m == ResumeEndedSessions && a.Session == 0 {
		a.Session, a.Generation = id, schema.SessionGeneration(n.leader.Epoch())<<32+1<<31
	}
}

// onSessionAnswer is called with each of the leader's answers to a session request. The planted bug ReuseStaleSyncReply stores
// sync replies here, for reuse under a later leader.
func (m PlantedBug) onSessionAnswer(n *node, a sessions.Answer) {
	if r, ok := a.(sessions.AwaitZxid); ok && m == ReuseStaleSyncReply {
		if n.earlierSyncReplies == nil {
			n.earlierSyncReplies = make(map[any]wire.Zxid)
		}
		n.earlierSyncReplies[r.Request] = r.Zxid
	}
}

// alterConnEffect lets a planted bug observe or alter each effect of a connection before it is performed.
func (m PlantedBug) alterConnEffect(c *conn, f connection.Effect) {
	switch f := f.(type) {
	case *sessions.Admit:
		if m == ForgetResumedTimeouts && f.Session != 0 && !f.PasswordUnverified {
			f.Password = nil
		}
	case *sessions.Touch:
		m.alterOutputTouch(c, f)
	case *responder.Sync:
		if z, again := c.node.earlierSyncReplies[f]; again && m == ReuseStaleSyncReply {
			c.node.responder.AnswerWhenApplied(&responder.AwaitZxid{Request: f, Zxid: z})
		}
	case *responder.Requests:
		for i := range f.Items {
			if m == ReadOvertakesWrite {
				f.Items[i].PrecedingWrites = 0 // the read no longer waits for the session's earlier writes
			}
		}
	}
}

// alterRecord lets a planted bug alter a record just before a server applies it.
func (m PlantedBug) alterRecord(n *node, r *schema.Record) *schema.Record {
	if m.hidesMove(n, r) {
		stale := *r
		stale.SessionGeneration = 0
		return &stale
	}
	if m == IgnoreAbandonedSessions && r.Op == wire.OpError && r.SessionGeneration == 0 {
		anonymous := *r
		anonymous.Session = 0
		return &anonymous
	}
	if m == NondeterministicApply && n.id == 0 && r.Op == wire.OpSetData {
		own := *r
		own.Time++
		return &own
	}
	return m.alterSessionClose(n, r)
}

// alterDelivery lets a planted bug alter a message from the tree's request processor to a connection.
func (m PlantedBug) alterDelivery(c *conn, what any) {
	if v, ok := what.(*responder.ConnectResult); ok && m == ForgetCreatedSessions {
		v.Created = responder.CreatedSession{}
	}
	if w, ok := what.(*responder.Deliver); ok {
		if m == WatchEventAfterReply {
			w.Replies = eventsLast(w.Replies)
		}
		w.Replies = m.alterEvents(c.node, w.Replies)
	}
}

// eventsLast moves watch events behind the replies, and keeps the order otherwise.
func eventsLast(all []wire.Reply) []wire.Reply {
	isReply := func(r wire.Reply) bool { return r.Xid != wire.XidWatchEvent }
	events := slices.DeleteFunc(slices.Clone(all), isReply)
	replies := slices.DeleteFunc(slices.Clone(all), func(r wire.Reply) bool { return !isReply(r) })
	return append(replies, events...)
}

// migrationState lets a planted bug alter a server's stored state of the migration from Apache ZooKeeper.
func (m PlantedBug) migrationState(d *disk) {
	if m == ForgetApacheVoterRole {
		d.migration.IsVoter = false
	}
}
