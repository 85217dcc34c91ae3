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

// PlantedBug is a planted bug, which shows that the checks can find it. The state machines are unchanged: a mutation
// alters their inputs or outputs, through hooks that the simulated server calls.
type PlantedBug int

// The planted bugs. The variable bugs has a description of each.
const (
	NoPlantedBug PlantedBug = iota
	VoteByCommitted
	AckBeforeFsync
	LearnerMissesFirstProposal
	LearnerSkipsTruncation
	CommitOldEpochByMajority
	ServeBeforeQuorumSync
	ExpireSessionsAfterPause
	WipedServerVotes
	SyncWithoutQuorumCheck
	ServeMovedSession
	WatchEventAfterReply
	CommitWithoutAcks
	RaiseClusterVersionEarly
	ApplyKeeperOpsBeforeUpgrade
	ResumeWithoutQuorumCheck
	ResumeEndedSessions
	ForgetResumedTimeouts
	ReuseStaleSyncReply
	IgnoreUnansweredWrites
	ReadOvertakesWrite
	RestartTimeoutsAfterPause
	IgnoreQuorumGroups
	ForgetOldQuorumRules
	LinkDespiteDisjointQuorums
	ServeReadsEarly
	ForgetLocalSessions
	AckNewLeaderBeforeFsync
	SetCurrentEpochBeforeSync
	KeepTruncatedTail
	VoteWithTruncatedZxid
	HistoryWithGap
	KeepEphemeralsDuringSync
	ApplyRequestTwice
	SkipCommitsDuringSync
	IgnoreVotesAfterBadMessage
	ApplyUncommittedDuringSync
	IgnoreTruncateFailure
	VoteWithLeadersZxid
	KeepPartialSnapshot
	CheckpointZxidAheadOfTree
	NondeterministicApply
	IgnoreLastZxidSeen
	LoseWatchEvents
	RepeatWatchEvents
	NeverCompareDigests
	IgnoreEpochHistory
	BootstrapWithoutWaiting
	VoteWithTruncatedLog
	RepairWithoutQuorum
	AcceptLossOnAnyServer
	RepairComparesOnlyZxids
	DiscardIntactTree
	HealthIgnoresDisks
	MemberRunsStandalone
	LeadBeforeCutover
	ForgetApacheVoterRole
	BootstrapOnDNSFailure
	WipedServerKeepsID
	ForgetLeaveRequest
	RemovedServerStopsVotingEarly
	NeverFence
	FenceBothSides
	LeadFromStaleSnapshot
	BootstrapDespiteProbes
	StandaloneBootstrapsWithoutPeers
	AssumeEqualZxidsMeanEqualTrees
	DiscardDivergedData
	DialOnlyConfiguredAddress
	RestoreDropsID
	RestoreKeepsNoHistory
	RemedyDiscardsData
	GuessSplitBrainWinner
	HideSplitBrain
	AdmitDuplicatesPerLink
	CopyWaitsForItsTurn
	ApplyBeforeNeededFsync
	CheckpointAheadOfWAL
	VoteBeforeWALFlush
	NumPlantedBugs // the number of mutations
)

// bugDescriptions describes what a server does wrong under each planted bug.
var bugDescriptions = [NumPlantedBugs]string{
	NoPlantedBug: "none",

	// Bugs in elections, and at the start of a leader's epoch.
	VoteByCommitted:            "servers elect the server with the latest committed record, not the latest logged record",
	BootstrapWithoutWaiting:    "two empty servers of three elect a leader before the third has reported its data",
	WipedServerVotes:           "a server that may have lost its log votes like any other",
	VoteWithTruncatedLog:       "a server mistakes a truncated log for a torn write, and votes with it",
	RepairWithoutQuorum:        "'troupe repair' empties a server without asking its peers, and emptied servers bootstrap",
	AcceptLossOnAnyServer:      "a damaged server votes with what it can recover, although another one can recover more",
	RepairComparesOnlyZxids:    "a damaged server takes equal zxids as proof that its peers have its writes",
	DiscardIntactTree:          "a running server with a damaged file discards its tree, although the leader cannot send a snapshot",
	HealthIgnoresDisks:         "the ensemble's health counts voters that could not vote after a restart",
	ServeBeforeQuorumSync:      "a leader serves clients before a quorum has acknowledged its history",
	LearnerMissesFirstProposal: "a learner misses the first record that is proposed after the leader has sent its history",
	LearnerSkipsTruncation:     "a learner keeps records that the leader does not have",

	// Bugs in committing.
	AckBeforeFsync:           "a server acknowledges records before it has synced them to disk",
	CommitOldEpochByMajority: "a new leader commits records of earlier epochs as soon as a majority has them, before its own epoch has begun",
	CommitWithoutAcks:        "a leader tells a follower that records are committed when it sends them, before any server has acknowledged them",

	// Bugs with slow disks.
	ApplyBeforeNeededFsync: "a follower applies records before its own fsync, although their quorum needs its copy",
	CheckpointAheadOfWAL:   "a server stores a checkpoint with records that its log has not synced",
	VoteBeforeWALFlush:     "a server joins an election before its WAL has synced the records that it has applied",

	// Bugs in hierarchical quorums and cluster versions.
	IgnoreQuorumGroups:   "a majority of the servers is a quorum, whatever their groups and weights",
	ForgetOldQuorumRules: "a server with new groups or weights forgets the former quorum rules, which other servers still use",
	LeadBeforeCutover: "servers that follow an Apache ensemble elect a leader before the cutover, " +
		"once their configuration no longer names that ensemble",
	ForgetApacheVoterRole:       "after a restart, a server forgets that the Apache ensemble needs its vote to finish the takeover",
	MemberRunsStandalone:        "a member of an ensemble runs standalone if its configuration lists no other server",
	LinkDespiteDisjointQuorums:  "servers connect although their quorums do not intersect",
	ApplyKeeperOpsBeforeUpgrade: "a server applies ClickHouse Keeper requests before all servers support them",
	RaiseClusterVersionEarly:    "the leader writes records of a later cluster version before all servers can read them",

	// Bugs of self-managed servers, which discover each other and change the membership automatically.
	BootstrapOnDNSFailure:         "a server treats a failed DNS lookup as proof that no ensemble exists",
	WipedServerKeepsID:            "a server that has lost its disk reuses the id, and so the vote, of its address",
	RemovedServerStopsVotingEarly: "a leaving server stops voting when the new membership is committed, although the remaining servers may not know that yet",
	ForgetLeaveRequest:            "a server that is killed while it leaves forgets its request, although the leader may still remove it",

	// Bugs that an operator's mistake exposes.
	NeverFence:                       "a sole voter that runs from an old volume snapshot is never fenced once a client has written to it",
	FenceBothSides:                   "both sides of a split brain stop",
	LeadFromStaleSnapshot:            "a sole voter leads from an old volume snapshot, although it can reach the ensemble that has grown since",
	BootstrapDespiteProbes:           "a server bootstraps if its discovery finds no member, although members have probed it",
	StandaloneBootstrapsWithoutPeers: "a server with standalone data bootstraps without waiting for the expected servers",
	AssumeEqualZxidsMeanEqualTrees:   "servers that each ran standalone assume that equal zxids mean equal trees",
	DiscardDivergedData:              "a server whose log has diverged copies the leader's data without saving its own",
	DialOnlyConfiguredAddress:        "members are dialed only at their listed addresses",
	RestoreDropsID:                   "after a restore, every self-managed server assumes id 1",
	RestoreKeepsNoHistory:            "a restored tree is mistaken for the live tree at the same zxid",
	RemedyDiscardsData:               "the message about a split brain tells every server that shows it to discard its data",
	GuessSplitBrainWinner:            "the side of a split brain that the other side lists, or else the smaller one, is fenced",
	HideSplitBrain:                   "both sides of a split brain go on serving, and report nothing",
	AdmitDuplicatesPerLink:           "each link decides for itself which of two processes with one id is the member",
	CopyWaitsForItsTurn:              "a copy of a running member keeps trying, and takes the member's place when that restarts",

	// Bugs in session handling.
	ExpireSessionsAfterPause:  "a leader that was paused counts the pause against session timeouts",
	RestartTimeoutsAfterPause: "a leader restarts all session timeouts after each pause",
	ResumeWithoutQuorumCheck:  "a server resumes sessions although there may be a newer leader, which has moved or ended them",
	ResumeEndedSessions:       "a client can resume a session that has ended",
	ForgetResumedTimeouts:     "a new leader does not learn the timeouts that clients negotiated when they resumed their sessions",
	ServeMovedSession:         "a server keeps serving a connection whose session has moved to another connection",
	ForgetLocalSessions:       "a server without a leader forgets the local sessions of its clients",

	// Bugs in replies to clients.
	SyncWithoutQuorumCheck: "a leader answers a sync without confirming its leadership with a quorum",
	ReuseStaleSyncReply:    "a sync that is sent again to a new leader gets the answer of the former leader",
	IgnoreUnansweredWrites: "a connection stays open after a leader change as if all its writes were answered, although some may be lost",
	ReadOvertakesWrite:     "a read is answered before the writes that the client sent earlier",
	WatchEventAfterReply:   "a client gets a watch event after the reply that shows the change",
	ServeReadsEarly:        "a server serves reads before it knows whether its data is complete",

	IgnoreEpochHistory: "servers assume that records with equal zxids are equal, although a disk was rolled back to an earlier epoch",

	// Published ZooKeeper bugs.
	AckNewLeaderBeforeFsync:    "a learner acknowledges the leader's history before its log is synced (ZOOKEEPER-4646, ZOOKEEPER-3911)",
	SetCurrentEpochBeforeSync:  "a learner stores the new currentEpoch before it has the leader's history (ZOOKEEPER-4643)",
	KeepTruncatedTail:          "a server keeps the truncated tail of its log in memory, until the next leader has been elected (ZOOKEEPER-2845)",
	VoteWithTruncatedZxid:      "a server that loses its leader after a truncation votes with its zxid from before the truncation (ZOOKEEPER-5094)",
	HistoryWithGap:             "the history that a new leader sends lacks a record, and the learner does not notice (ZOOKEEPER-4925)",
	KeepEphemeralsDuringSync:   "a synchronizing learner keeps the ephemerals of sessions that have ended meanwhile (ZOOKEEPER-5010)",
	SkipCommitsDuringSync:      "a learner ignores the commits that arrive before it serves (ZOOKEEPER-1551)",
	IgnoreVotesAfterBadMessage: "a server that has received a corrupt election message ignores all votes until it restarts (ZOOKEEPER-3769)",

	ApplyUncommittedDuringSync: "a synchronizing learner applies all records that it receives, including uncommitted ones (ZOOKEEPER-4394)",
	IgnoreTruncateFailure:      "a server continues although it has failed to truncate its log (ZOOKEEPER-3701)",
	VoteWithLeadersZxid:        "a server that loses its leader during synchronization votes with that leader's last zxid (ZOOKEEPER-2355)",
	KeepPartialSnapshot:        "a server that loses its leader during a snapshot transfer keeps the partial snapshot (ZOOKEEPER-3642)",

	// Published etcd and ClickHouse Keeper bugs.
	CheckpointZxidAheadOfTree: "a checkpoint claims a later zxid than its tree has applied (etcd #13766)",
	NondeterministicApply:     "the result of applying a record depends on a server's local state (etcd #14571, ClickHouse #48595)",
	IgnoreLastZxidSeen:        "a partitioned server serves clients that have seen a later zxid than its own (etcd #15271)",
	LoseWatchEvents:           "a watch event is lost when there are many (etcd #17529)",
	RepeatWatchEvents:         "a watch event is sent twice (etcd #17247)",
	NeverCompareDigests:       "a leader with a corrupt tree keeps leading (ClickHouse #81780)",

	ApplyRequestTwice: "a request is applied twice",
}

// String describes the planted bug.
func (m PlantedBug) String() string { return bugDescriptions[m] }

// alterPosition mutates a server's view of its own log, tree and configuration at the start of an election or a role.
func (m PlantedBug) alterPosition(n *node, p *zab.Position) {
	m.useStalePosition(n, p)
	m.alterVotePosition(n, p)
	if m == WipedServerVotes {
		p.LostLog = false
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

// claimedVersion returns the highest cluster version that a server claims to support. With the planted bug
// RaiseClusterVersionEarly, all servers claim the latest version, so the leader activates it too early.
func (m PlantedBug) claimedVersion(n *node) uint8 {
	if m == RaiseClusterVersionEarly {
		return schema.MaxClusterVersion
	}
	return n.maxVersion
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
		n.stepRole(zab.Sync{Token: t})
	}
}

// alterResumeReply lets a planted bug alter the leader's reply to a session resumption. Session 0 in the reply means that there
// is no such session.
func (m PlantedBug) alterResumeReply(n *node, id wire.SessionID, f sessions.Effect) {
	if a := f.(sessions.Send).Message.(*peermsg.OpenSessionReply); m == ResumeEndedSessions && a.Session == 0 {
		a.Session, a.Generation = id, schema.SessionGeneration(n.leader.Epoch())<<32+1<<31
	}
}

// alterAttachedSessions lets a planted bug alter the list of connections that a server reports to a leader.
func (m PlantedBug) alterAttachedSessions(all []peermsg.AttachedSession) []peermsg.AttachedSession {
	for i := range all {
		if m == ForgetResumedTimeouts {
			all[i].Timeout = 0
		}
	}
	return all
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

// alterConnEffect lets a planted bug observe or alter each effect of a connection before it is performed. For the bug
// IgnoreUnansweredWrites, it counts the connection's requests to the leader.
func (m PlantedBug) alterConnEffect(c *conn, f connection.Effect) {
	switch f := f.(type) {
	case *responder.Sync:
		c.sent++
		if z, again := c.node.earlierSyncReplies[f]; again && m == ReuseStaleSyncReply {
			c.node.responder.AnswerWhenApplied(&responder.AwaitZxid{Request: f, Zxid: z})
		}
	case *responder.DryRun:
		c.sent++
	case *sessions.Submit:
		c.sent += uint64(len(f.Requests))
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
	if m == ServeMovedSession && r.Op != wire.OpCreateSession {
		for _, c := range n.conns {
			if c.session == r.Session && c.generation < r.SessionGeneration {
				stale := *r
				stale.SessionGeneration = 0 // planted bug: the tree no longer notices that the session has moved to a newer connection
				return &stale
			}
		}
	}
	if m == ApplyKeeperOpsBeforeUpgrade && isKeeperRecord(r) {
		early := *r
		early.ClusterVersion = n.maxVersion
		return &early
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
	switch w := what.(type) {
	case *responder.Deliver:
		if m == WatchEventAfterReply {
			w.Replies = eventsLast(w.Replies)
		}
		w.Replies = m.alterEvents(c.node, w.Replies)
	case *responder.AnsweredCount:
		if m == IgnoreUnansweredWrites { // planted bug: after a leader change, claim that all the connection's requests were answered
			w.Answered = c.sent
		}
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
		d.voteNeeded = false
	}
}
