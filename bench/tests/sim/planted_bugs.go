package sim

// PlantedBug is a planted bug, which shows that the checks can find it. The state machines are unchanged: a mutation
// alters their inputs or outputs, through hooks that the simulated server calls.
type PlantedBug int

// The planted bugs. bugDescriptions has a description of each.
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
	ResumeWithoutQuorumCheck
	ResumeEndedSessions
	ForgetResumedTimeouts
	ReuseStaleSyncReply
	IgnoreUnansweredWrites
	ReadOvertakesWrite
	RestartTimeoutsAfterPause
	IgnoreQuorumGroups
	ForgetOldQuorumRules
	CountVotesByOwnFile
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
	TrustLinkedMembers
	ReportDeposedLeader
	SkipOwnAddress
	OnlyLogLostWrites
	KeepLostWritesLocal
	BeginEpochBeforeFsync
	RollOverBeforeFsync
	IgnoreStuckParts
	AnswerWithoutLease
	RenewLeasesWhenTouching
	RenewLeasesWithoutQuorum
	KeepSlowLeader
	ReplaceAnySlowLeader
	ElectSlowVoters
	RestartLowersAcceptedEpoch
	RestartForgetsCutover
	FirstEpochFromLogEnd
	StartEmptyWithoutSnapshot
	SyncCountsObserver
	SyncTakesTwoVotersForQuorum
	ResubmitAppliedWrites
	ResubmitInReverse
	IgnoreSessionClaims
	IgnoreAbandonedSessions
	DisconnectWriters
	CloseLinksWithoutQuorum
	KeepSilentLeader
	ExpireSessionsWithoutQuorum
	LetCountersWrap
	ExpireWithoutEcho
	ForgetCreatedSessions
	SendEventsWithoutTouch
	RenewLeasesForEvents
	ForgetFailedSyncs
	AddUpAllPauses
	TrustWaitingConfirmation
	SyncCountsEarlierRound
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
	BeginEpochBeforeFsync:      "a new leader counts its own acceptance of its epoch before that is durable",
	RollOverBeforeFsync:        "in an epoch rollover, a leader counts its own acceptance of the next epoch before that is durable",
	LearnerSkipsTruncation:     "a learner keeps records that the leader does not have",

	// Bugs in counting the confirmations of a sync.
	SyncCountsEarlierRound:      "a leader answers a sync by the acknowledgements of a round that had started before it",
	SyncCountsObserver:          "a leader counts an observer's sync as a voter's confirmation",
	SyncTakesTwoVotersForQuorum: "a leader answers a voter's sync at once, although the two are no quorum",

	// Bugs in committing.
	AckBeforeFsync:           "a server acknowledges records before it has synced them to disk",
	CommitOldEpochByMajority: "a new leader commits records of earlier epochs as soon as a majority has them, before its own epoch has begun",
	CommitWithoutAcks:        "a leader tells a follower that records are committed when it sends them, before any server has acknowledged them",

	// Bugs with slow disks and stuck parts.
	IgnoreStuckParts:       "a server with a stuck part goes on sending heartbeats and answering pings",
	ApplyBeforeNeededFsync: "a follower applies records before its own fsync, although their quorum needs its copy",
	CheckpointAheadOfWAL:   "a server stores a checkpoint with records that its log has not synced",
	VoteBeforeWALFlush:     "a server joins an election before its WAL has synced the records that it has applied",

	// Bugs with slow links and slow actors.
	AnswerWithoutLease:       "a server answers its clients whether or not a leader counts their heartbeats",
	RenewLeasesWhenTouching:  "a server renews a lease when it sends the touch, and waits for no acknowledgement",
	RenewLeasesWithoutQuorum: "a leader renews the leases of its own clients without asking a quorum",
	KeepSlowLeader:           "a leader whose links cannot feed a quorum stays the leader",
	ForgetFailedSyncs:        "a leader that is elected again forgets whom it has failed to synchronize",
	ElectSlowVoters:          "an election ignores which voters were measured to be slow",
	ReplaceAnySlowLeader:     "a leader with slow links steps down, although the other links are as slow",

	// Bugs with silent links.
	CloseLinksWithoutQuorum:     "a server that hears no quorum closes its silent links after peerTimeout",
	KeepSilentLeader:            "a follower waits for its silent leader, although it hears a quorum",
	LetCountersWrap:             "the leader proposes sequential creates whose counter is used up",
	ExpireWithoutEcho:           "the leader expires a session after its timeout, although its server may have gone on answering",
	ForgetCreatedSessions:       "a connection opens a second session, although a lost leader has created the first",
	ExpireSessionsWithoutQuorum: "a leader that hears no quorum expires sessions",

	// Bugs in hierarchical quorums.
	IgnoreQuorumGroups:   "a majority of the servers is a quorum, whatever their groups and weights",
	ForgetOldQuorumRules: "a server with new groups or weights forgets the former quorum rules, which other servers still use",
	LeadBeforeCutover: "servers that follow an Apache ensemble elect a leader before the cutover, " +
		"once their configuration no longer names that ensemble",
	ForgetApacheVoterRole: "after a restart, a server forgets that the Apache ensemble needs its vote to finish the takeover",
	MemberRunsStandalone:  "a member of an ensemble runs standalone if its configuration lists no other server",
	CountVotesByOwnFile:   "each server counts votes by its own server.N lines, and connects to any other, as in ZooKeeper",

	// Bugs at the cutover of a live migration.
	RestartLowersAcceptedEpoch: "a server that restarts before its first synchronization forgets the epoch that it has accepted since the cutover",
	RestartForgetsCutover:      "a restarted server forgets that its log ends at the cutover, and takes a cluster id that only it has stored for final",
	FirstEpochFromLogEnd:       "a server that restarts during its first synchronization enters the epoch after that of its last record",
	StartEmptyWithoutSnapshot:  "a server that joins an empty Apache ensemble during its first election begins with an empty tree",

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
	TrustLinkedMembers:               "members compare their histories only in the handshake, and not while they are linked",
	ReportDeposedLeader:              "members report a split brain as soon as they see two leaders, although one may have just been deposed",
	SkipOwnAddress:                   "a sole voter that serves does not probe the address that it takes for its own",
	OnlyLogLostWrites:                "a server that discards committed writes only logs that",
	KeepLostWritesLocal:              "only the server that has discarded committed writes reports that",

	// Bugs in session handling.
	ExpireSessionsAfterPause:  "a leader that was paused counts the pause against session timeouts",
	RestartTimeoutsAfterPause: "a leader restarts all session timeouts after each pause",
	ResumeWithoutQuorumCheck:  "a server resumes sessions although there may be a newer leader, which has moved or ended them",
	ResumeEndedSessions:       "a client can resume a session that has ended",
	ForgetResumedTimeouts:     "the longer timeout of a resumed session is not logged",
	ServeMovedSession:         "a server keeps serving a connection whose session has moved to another connection",
	SendEventsWithoutTouch:    "the leader does not learn that a watch event has prolonged a library's belief in its session",
	RenewLeasesForEvents:      "watch events keep the session of a dead client alive",
	ForgetLocalSessions:       "a server without a leader forgets the local sessions of its clients",

	// Bugs in the resubmission of writes.
	ResubmitAppliedWrites:    "a connection resubmits the writes that the new leader has committed",
	ResubmitInReverse:        "a connection resubmits its writes in reverse order",
	IgnoreSessionClaims:      "a server resubmits the writes of a session that has moved under an earlier leader",
	IgnoreAbandonedSessions:  "a server resubmits the writes of a local session whose client has gone on with a new session",
	AddUpAllPauses:           "a server adds up its pauses, although it has been in touch with its leader between them",
	TrustWaitingConfirmation: "a confirmation that has waited in the socket ends the sum of a server's pauses",
	DisconnectWriters:        "a leader change disconnects the clients that have a write in flight",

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
