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

// Mutation is a planted bug, which shows that the checks can find it. The state machines are unchanged: a mutation
// alters their inputs or outputs, through hooks that the simulated server calls.
type Mutation int

// The planted bugs. The table bugs describes them.
const (
	NoMutation Mutation = iota
	VoteByCommitted
	AckBeforeFsync
	LearnerMissesFirstProposal
	LearnerSkipsTruncation
	CommitOldEpochByMajority
	ServeBeforeQuorumSync
	ExpireSessionsAfterPause
	WipedServerVotes
	SyncWithoutQuorumCheck
	TrustOldConnections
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
	KeepSilentSessions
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
	IgnoreTenureHistory
	BootstrapWithoutWaiting
	VoteWithTruncatedLog
	MemberRunsStandalone
	LeadBeforeCutover
	ForgetApacheVoterRole
	BootstrapOnDNSFailure
	WipedServerKeepsID
	ForgetLeaveRequest
	LeaverStopsVotingEarly
	NeverFence
	FenceBothSides
	LeadFromStaleSnapshot
	BootstrapDespiteProbes
	StandaloneBootstrapsWithoutPeers
	TrustEqualZxids
	DiscardDivergedData
	DialOnlyConfiguredAddress
	RestoreDropsID
	DiscardSplitBrainWinner
	ApplyBeforeNeededFsync
	CheckpointAheadOfWAL
	VoteBeforeWALFlush
	NumMutations // the number of mutations
)

// bugs says what a server with each mutation does wrong.
var bugs = [NumMutations]string{
	NoMutation: "none",

	// Bugs in elections, and at the start of a leader's epoch.
	VoteByCommitted:            "servers elect the one with the latest committed record, not the one with the latest logged record",
	BootstrapWithoutWaiting:    "two empty servers of three elect a leader before the third has said what data it has",
	WipedServerVotes:           "a server that may have lost its log votes like any other",
	VoteWithTruncatedLog:       "a server takes a truncated log for a torn write, and votes with it",
	ServeBeforeQuorumSync:      "a leader serves clients before a quorum has acknowledged its history",
	LearnerMissesFirstProposal: "a server that joins misses the first record that is proposed after the leader has sent its history",
	LearnerSkipsTruncation:     "a server that joins keeps records that the leader does not have",

	// Bugs in committing.
	AckBeforeFsync:           "a server acknowledges records before they are safely on its disk",
	CommitOldEpochByMajority: "a new leader commits records of earlier epochs as soon as a majority has them, before its own epoch has begun",
	CommitWithoutAcks:        "a leader tells a follower that records are committed when it sends them, before any server has acknowledged them",

	// Bugs with slow disks.
	ApplyBeforeNeededFsync: "a follower applies records ahead of its log although the quorum for them needs its own copy",
	CheckpointAheadOfWAL:   "a server stores a checkpoint with records that its log has not synced",
	VoteBeforeWALFlush:     "a server that has applied records ahead of its log joins an election before the log has them",

	// Bugs in hierarchical quorums and cluster versions.
	IgnoreQuorumGroups:          "a majority of the servers is a quorum, whatever their groups and weights",
	ForgetOldQuorumRules:        "a server whose file has new groups or weights forgets the former ones, by which others still count",
	LeadBeforeCutover:           "servers that have only copied the data of an old ensemble lead once their files do not name it any more",
	ForgetApacheVoterRole:       "after a restart, a server does not know that the old ensemble needs its vote to finish the takeover",
	MemberRunsStandalone:        "a server goes on alone if its file lists no other one, although it belongs to an ensemble",
	LinkDespiteDisjointQuorums:  "servers connect although they count votes by rules that allow two leaders",
	ApplyKeeperOpsBeforeUpgrade: "a server carries out the requests of ClickHouse Keeper before all servers know them",
	RaiseClusterVersionEarly:    "the leader writes records of a later cluster version before all servers can read them",

	// Self-managed servers.
	BootstrapOnDNSFailure:  "a server takes a failed DNS lookup for proof that no ensemble exists",
	WipedServerKeepsID:     "a server that has lost its disk takes the id, and so the vote, that its address had",
	LeaverStopsVotingEarly: "a server that leaves stops voting when the new membership is committed, although those that stay may not know that yet",
	ForgetLeaveRequest:     "a server that is killed while it leaves forgets that at once, although the leader may still remove it",

	// Bugs that an operator's mistake exposes.
	NeverFence:                       "a server that has started an ensemble of its own goes on once a client has written to it",
	FenceBothSides:                   "both sides of a split brain stop",
	LeadFromStaleSnapshot:            "a sole voter leads from an old snapshot, although the ensemble that it grew into reaches it",
	BootstrapDespiteProbes:           "a server bootstraps if its discovery names no member, although members call it",
	StandaloneBootstrapsWithoutPeers: "a server with standalone data bootstraps without waiting for the expected servers",
	TrustEqualZxids:                  "servers that each ran standalone take equal zxids for equal trees",
	DiscardDivergedData:              "a server whose history has forked gets the leader's data without keeping its own",
	DialOnlyConfiguredAddress:        "members are dialed only at their listed addresses",
	RestoreDropsID:                   "after a restore, every self-managed server takes itself for server 1",
	DiscardSplitBrainWinner:          "the remedy for a split brain discards the data of the established ensemble",

	// Bugs in session handling.
	ExpireSessionsAfterPause: "a leader that was paused expires sessions for the time in which it could not hear of them",
	KeepSilentSessions:       "a leader gives all sessions their whole timeout again after each pause",
	ResumeWithoutQuorumCheck: "a server resumes sessions although there may be a newer leader, which has moved or ended them",
	ResumeEndedSessions:      "a client can resume a session that has ended",
	ForgetResumedTimeouts:    "a new leader is not told the timeouts that clients have asked for when they resumed their sessions",
	TrustOldConnections:      "a server does not notice that a session has moved to another connection, and goes on serving the old one",
	ForgetLocalSessions:      "a server without a leader forgets the local sessions of its clients",

	// Bugs in replies to clients.
	SyncWithoutQuorumCheck: "a leader answers a sync without asking a quorum whether it still leads",
	ReuseStaleSyncReply:    "a sync that is sent again to a new leader gets the answer of the former leader",
	IgnoreUnansweredWrites: "a connection goes on after a change of leader as if all its writes were answered, though some may be lost",
	ReadOvertakesWrite:     "a read is answered before the writes that the client sent earlier",
	WatchEventAfterReply:   "a client is told of a change after the reply that shows it",
	ServeReadsEarly:        "a server serves reads before it knows whether its data is complete",

	IgnoreTenureHistory: "servers take records with equal zxids for the same, although a disk has come back as it was before an epoch",

	// Published ZooKeeper bugs.
	AckNewLeaderBeforeFsync:    "a server that joins acknowledges the leader's history before its log is synced (ZOOKEEPER-4646, ZOOKEEPER-3911)",
	SetCurrentEpochBeforeSync:  "a server that joins stores the new epoch as its current one before it has the leader's history (ZOOKEEPER-4643)",
	KeepTruncatedTail:          "a server keeps the removed end of its log in memory, until the next leader has been elected (ZOOKEEPER-2845)",
	VoteWithTruncatedZxid:      "a server that loses its leader after it has removed the end of its log stands for election as if it still had it (ZOOKEEPER-5094)",
	HistoryWithGap:             "the history that a new leader sends lacks a record, and the server that joins does not notice (ZOOKEEPER-4925)",
	KeepEphemeralsDuringSync:   "a server that joins keeps the ephemerals of sessions that have ended meanwhile (ZOOKEEPER-5010)",
	SkipCommitsDuringSync:      "a server that joins ignores what is committed before it serves (ZOOKEEPER-1551)",
	IgnoreVotesAfterBadMessage: "a server that has got a damaged message in an election hears no other votes until it is started again (ZOOKEEPER-3769)",

	ApplyUncommittedDuringSync: "a server that joins applies all records that it gets, also those that are not committed (ZOOKEEPER-4394)",
	IgnoreTruncateFailure:      "a server goes on although it could not remove the end of its log (ZOOKEEPER-3701)",
	VoteWithLeadersZxid:        "a server that loses its leader while it joins stands for election as if it had all of that leader's history (ZOOKEEPER-2355)",
	KeepPartialSnapshot:        "a server that loses its leader while it gets its state keeps a part of it (ZOOKEEPER-3642)",

	// Published etcd and ClickHouse Keeper bugs.
	CheckpointZxidAheadOfTree: "a checkpoint says that it has later records than its tree has (etcd #13766)",
	NondeterministicApply:     "a server evaluates records by what only this server knows (etcd #14571, ClickHouse #48595)",
	IgnoreLastZxidSeen:        "a server that is cut off serves clients that have seen a later state than it has (etcd #15271)",
	LoseWatchEvents:           "an event is lost when there are many (etcd #17529)",
	RepeatWatchEvents:         "an event is sent twice (etcd #17247)",
	NeverCompareDigests:       "a leader with a wrong tree goes on (ClickHouse #81780)",

	ApplyRequestTwice: "a request is carried out twice",
}

// String describes the planted bug.
func (m Mutation) String() string { return bugs[m] }

// position mutates a server's view of its own log, tree and configuration at the start of an election or a role.
func (m Mutation) position(n *node, p *zab.Position) {
	m.remembers(n, p)
	m.claims(n, p)
	if m == WipedServerVotes {
		p.LostLog = false
	}
	if m == IgnoreQuorumGroups {
		p.Config.Groups = quorum.Groups{}
	}
}

// bootstrapWait returns how long empty servers wait for unreachable voters before they bootstrap.
func (m Mutation) bootstrapWait() time.Duration {
	if m == BootstrapWithoutWaiting {
		return 0
	}
	return initTimeout
}

// round alters the result of a discovery round.
func (m Mutation) round(n *node, r bootstrap.DiscoveryRound) bootstrap.DiscoveryRound {
	if m == BootstrapOnDNSFailure && r.DiscoveryError != "" {
		n.bootstrapper, r.DiscoveryError = n.disk.memberState.Bootstrapper(peermsg.NodeInfo{ProcessID: n.process(), EnsembleSize: 1}, false), ""
	}
	return m.bootstraps(n, r)
}

// final is membership.ConfigIsFinal, unless the mutation lets removed servers stop early.
func (m Mutation) final(version, committed wire.Zxid) bool {
	return m == LeaverStopsVotingEarly || membership.ConfigIsFinal(version, committed)
}

// booted is called when a server has started but has not read its disk yet. With ServeReadsEarly, it makes the server
// believe that its data is complete.
func (m Mutation) booted(n *node) {
	if m == ServeReadsEarly {
		n.machine.Flushed(zab.DiskState{LogIntact: true})
	}
}

// localSessions returns the local sessions of a server that begins to serve reads.
func (m Mutation) localSessions(n *node) *sessions.Local {
	if m == ForgetLocalSessions {
		return nil
	}
	return n.local
}

// former returns the quorum rules that a server used before its configuration file changed.
func (m Mutation) former(rules []string) []string {
	if m == ForgetOldQuorumRules || m == MemberRunsStandalone {
		return nil
	}
	return rules
}

// logPosition returns the log position that a server announces in an election.
func (m Mutation) logPosition(p *zab.Position) peermsg.LogPosition {
	c := p.LogPosition()
	if m == VoteByCommitted {
		c.LastZxid = p.CommittedZxid
	}
	return c
}

// reads returns the highest cluster version that a server claims to support. With RaiseClusterVersionEarly, all servers
// claim the latest, so that the leader activates it too early.
func (m Mutation) reads(n *node) uint8 {
	if m == RaiseClusterVersionEarly {
		return schema.MaxClusterVersion
	}
	return n.maxVersion
}

// sent mutates a message to another server. It returns nil if the message is dropped.
func (m Mutation) sent(n *node, to wire.ServerID, p peermsg.PeerMessage) peermsg.PeerMessage {
	switch p := p.(type) {
	case *peermsg.TenureHistory:
		if m == IgnoreTenureHistory {
			return nil
		}
	case *peermsg.AckEpoch:
		if m == VoteByCommitted {
			p.LogPosition.LastZxid = n.tree.AppliedZxid()
		}
	case *peermsg.Truncate: // asks for the removal of records that the leader does not have
		if m == LearnerSkipsTruncation {
			return nil
		}
	case *peermsg.NewLeader: // ends the leader's history
		switch {
		case m == LearnerMissesFirstProposal:
			n.late = to
		case m == ServeBeforeQuorumSync && !n.leader.Serving():
			n.forgeAck(to, p)
		}
	case *peermsg.UpToDate:
		n.late = wire.Nobody
	case *peermsg.Propose:
		p = m.joins(n, to, p)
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
			n.step(zab.CurrentEpochStored{Epoch: p.Epoch})
			n.step(zab.Received{From: to, Message: &peermsg.AckNewLeader{JoinID: p.JoinID, Zxid: z}, Now: n.now()})
		}
	})
}

// leading is called after each step of a leader. With CommitOldEpochByMajority, a leader that is not serving yet
// commits the records that a majority has, counting both acknowledged records and those that a server has when it
// joins.
func (m Mutation) leading(n *node, e zab.Event) {
	h, heard := e.(zab.Received)
	if m != CommitOldEpochByMajority || !heard || n.leader.Serving() {
		return
	}
	switch ack := h.Message.(type) {
	case *peermsg.Ack:
		n.commitByCount(h.From, ack.Zxid)
	case *peermsg.AckEpoch:
		n.commitByCount(h.From, n.shared(n.w.node(h.From)))
	}
}

// shared returns the last record that two servers' logs have in common.
func (n *node) shared(o *node) wire.Zxid {
	for i := len(o.disk.log.entries) - 1; i >= 0; i-- {
		e := &o.disk.log.entries[i]
		if sum, ok := n.disk.log.sumAt(e.zxid); ok && sum == e.sum {
			return e.zxid
		}
	}
	return 0
}

// commitByCount notes that a server has the records up to z. It applies them if a majority has them, whatever their
// epochs.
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
		for i := j.behind(n.tree.AppliedZxid()); i < j.behind(z); i++ {
			n.apply(&j.entries[i].record)
		}
	}
}

// repeats reports whether the leader commits a record that commitByCount has applied already.
func (m Mutation) repeats(n *node, r *schema.Record) bool {
	return m == CommitOldEpochByMajority && r.Zxid <= n.tree.AppliedZxid()
}

// confirm makes the leader verify its leadership with a quorum before it answers a sync or resumes a session.
// SyncWithoutQuorumCheck skips that for syncs; ResumeWithoutQuorumCheck and IgnoreLastZxidSeen skip it for sessions.
func (m Mutation) confirm(n *node, t *sessions.PendingRequest) {
	id, _ := t.ResumedSession()
	switch {
	case (m == ResumeWithoutQuorumCheck || m == IgnoreLastZxidSeen) && id != 0:
		n.syncPoint(zab.SyncPoint{Ticket: t})
	case m == SyncWithoutQuorumCheck && id == 0:
		n.step(zab.Flush{Now: n.now()}) // the sync has to wait for all requests before it
		n.syncPoint(zab.SyncPoint{Ticket: t, Zxid: n.leader.LastProposed()})
	default:
		n.step(zab.Sync{Ticket: t})
	}
}

// admitted mutates the leader's reply to a session resumption. Session 0 in the reply means that there is no such
// session.
func (m Mutation) admitted(n *node, id wire.SessionID, f sessions.Effect) {
	if a := f.(sessions.Send).Message.(*peermsg.OpenSessionReply); m == ResumeEndedSessions && a.Session == 0 {
		a.Session, a.Generation = id, schema.SessionGeneration(n.leader.Epoch())<<32+1<<31
	}
}

// attached mutates the list of connections that a server reports to a leader.
func (m Mutation) attached(all []peermsg.AttachedSession) []peermsg.AttachedSession {
	for i := range all {
		if m == ForgetResumedTimeouts {
			all[i].Timeout = 0
		}
	}
	return all
}

// reached is called with each answer of package sessions. With ReuseStaleSyncReply, it stores sync replies for reuse.
func (m Mutation) reached(n *node, a sessions.Answer) {
	if r, ok := a.(sessions.AwaitZxid); ok && m == ReuseStaleSyncReply {
		if n.synced == nil {
			n.synced = make(map[any]wire.Zxid)
		}
		n.synced[r.Request] = r.Zxid
	}
}

// wanted is called with each effect of a connection, before it is performed. It counts the connection's requests to the
// leader for IgnoreUnansweredWrites.
func (m Mutation) wanted(c *conn, f connection.Effect) {
	switch f := f.(type) {
	case *responder.Sync:
		c.sent++
		if z, again := c.n.synced[f]; again && m == ReuseStaleSyncReply {
			c.n.responder.AnswerWhenApplied(&responder.AwaitZxid{Request: f, Zxid: z})
		}
	case *responder.DryRun:
		c.sent++
	case *sessions.Submit:
		c.sent += uint64(len(f.Requests))
	case *responder.Requests:
		for i := range f.Items {
			if m == ReadOvertakesWrite {
				f.Items[i].PrecedingWrites = 0 // the number of earlier writes to wait for
			}
		}
	}
}

// applied lets a planted bug alter a record just before a server applies it.
func (m Mutation) applied(n *node, r *schema.Record) *schema.Record {
	if m == TrustOldConnections && r.Op != wire.OpCreateSession {
		for _, c := range n.conns {
			if c.session == r.Session && c.generation < r.SessionGeneration {
				stale := *r
				stale.SessionGeneration = 0 // the responder now takes the old connection for the current one
				return &stale
			}
		}
	}
	if m == ApplyKeeperOpsBeforeUpgrade && ofKeeper(r) {
		early := *r
		early.ClusterVersion = n.maxVersion
		return &early
	}
	if m == NondeterministicApply && n.id == 0 && r.Op == wire.OpSetData {
		own := *r
		own.Time++
		return &own
	}
	return m.ends(n, r)
}

// delivered mutates a message from the responder to a connection.
func (m Mutation) delivered(c *conn, what any) {
	switch w := what.(type) {
	case *responder.Deliver:
		if m == WatchEventAfterReply {
			w.Replies = eventsLast(w.Replies)
		}
		w.Replies = m.events(c.n, w.Replies)
	case *responder.AnsweredCount:
		if m == IgnoreUnansweredWrites { // after a change of leader, the connection learns how many of its requests were answered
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

// migrationState alters the migration state that a server reads from its disk.
func (m Mutation) migrationState(d *disk) {
	if m == ForgetApacheVoterRole {
		d.votes = false
	}
}
