// Package reason lists the reasons why a server is unavailable or not ready. The log, 'troupe status', /readyz and the
// console all show the same sentence, which gives the cause and the remedy.
//
// To add a reason, add its constant, its table entry and, if it shares its code, an entry in variants. The console shows
// it in English until actors/admin/httpapi/console/translations_messages.js has it. To report it, pass the result of
// Kind.New to state.Server.SetUnavailableReason or, from a child of the replica, send it as peer.Unavailable.
package reason

import (
	"fmt"
	"strings"

	"troupe/cluster/health"
	"troupe/wire/peermsg"
)

// Kind identifies a reason.
type Kind uint8

// Reasons why a server is unavailable.
const (
	// NoQuorum says that the reachable voters are not a quorum.
	NoQuorum Kind = iota
	// PeerUnresolved says that a server's host name does not resolve. The arguments are its id and the name.
	PeerUnresolved
	// PeerDown says that no process listens at a server's address.
	PeerDown
	// PeerTimeout says that a server's address does not answer.
	PeerTimeout
	// PeerRefused says that the handshake with a server was rejected. The arguments are that server's id, the id of the
	// server that has rejected it, and the cause.
	PeerRefused
	// PeerUnreachable says that a server is unreachable for any other cause.
	PeerUnreachable
	// NotAMember says that this server has left or was removed. It may still serve clients.
	NotAMember
	// RestoreConflict says that a server restored from a backup and another server reject each other. The format
	// argument describes the data of each, and the remedy.
	RestoreConflict
	// QuorumDataLost says that the reachable voters that still have their data are not a quorum.
	QuorumDataLost
	// FormerQuorumLost says that the reachable voters are a quorum of the membership in zoo.cfg, but not of the
	// previous one, which is still in effect. The argument lists the voters that are missing.
	FormerQuorumLost
	// NoLeaderElected says that a quorum can be reached, and has not elected a leader.
	NoLeaderElected
	// LeaderUnreachable says that the other servers have a leader, and this one has no link to it.
	LeaderUnreachable
	// Syncing says that this server is catching up with the leader.
	Syncing
	// LeaderStillLooking says that the server which this one has elected does not lead. The argument is its id.
	LeaderStillLooking
	// LogDiverged says that this server has committed writes that the ensemble lacks. The format argument is the zxid
	// of the last such write.
	LogDiverged
	// DivergedWithoutQuorum says that this server and another have committed different writes, and that there is no quorum without one of the two.
	DivergedWithoutQuorum
	// DigestMismatch says that the servers' trees differ, so that an operator has to choose one. The argument says how
	// that was detected.
	DigestMismatch
	// StandaloneDataDiffer says that two former standalone servers refuse to merge. The arguments are their ids, and
	// DescribeLogs.
	StandaloneDataDiffer
	// OldEnsembleUnreachable says that a migrating server cannot reach the leader of the Apache ZooKeeper ensemble
	// that it replicates. The format argument lists the errors for that ensemble's servers.
	OldEnsembleUnreachable
	// OldEnsembleNeverReached is like OldEnsembleUnreachable, for a server that has not copied any data.
	OldEnsembleNeverReached
	// OldEnsembleRefused says that an old server is running, but has not accepted this server. The format argument lists
	// the errors for the old servers.
	OldEnsembleRefused
	// OldEnsembleRetired says that the old ensemble has handed over before this server had copied its data.
	OldEnsembleRetired
	// TakeoverStalled says that the old leader has the membership of the cutover, whose transaction has not arrived.
	TakeoverStalled
	// TakeoverLacksAuth says that the old servers require authentication, and this one does not. The argument has the remedy.
	TakeoverLacksAuth
	// TakeoverAtRisk warns of what can stop or harm the cutover. The format argument has the causes and remedies.
	TakeoverAtRisk
	// TakeoverWeakerSecurity warns that the old ensemble has less security than is configured here. The format argument
	// compares the two.
	TakeoverWeakerSecurity
	// TakeoverIncomplete says that this server has copied the data of an Apache ZooKeeper ensemble, but stopped
	// following that ensemble before the cutover.
	TakeoverIncomplete
	// TakeoverSplitBrain warns that a client has written to the old ensemble after the cutover. This server still serves
	// clients. The arguments are the cutover zxid and that write.
	TakeoverSplitBrain
	// ImportWaiting says that an emptied server does not know yet whether to import ZooKeeper's files again. The arguments
	// are the ids of the servers that have not answered, and the file that records the import.
	ImportWaiting
	// AwaitingVoter says that the bootstrap waits for unreachable voters that
	// may have data. The format argument lists their ids.
	AwaitingVoter
	// PeerHasData says that another server has, or may have, data, but runs standalone or is in no ensemble yet. The
	// argument names it.
	PeerHasData
	// OnlyObserverHasData says that an observer has data but no voter does. The format argument identifies the
	// observer.
	OnlyObserverHasData
	// BootstrappedWithoutVoters warns that the ensemble bootstrapped empty while a voter that may have data was
	// unreachable. The format argument is that voter's id. This server still serves clients.
	BootstrappedWithoutVoters
	// ClusterIDMismatch says that two servers have data from different ensembles. The arguments name each server and
	// describe its data. A server that is serving comes first.
	ClusterIDMismatch
	// Starting says that the server is starting up and has no more specific reason yet.
	Starting
	// Restarting says that the server has failed, and is reading its data again. The argument is the error.
	Restarting
	// ApplyLag says that log entries are not being committed or applied. The format arguments are the last applied zxid
	// and the duration of the stall.
	ApplyLag
	// DiskStalled says that a disk write is hanging. The format arguments are the directory and the duration.
	DiskStalled
	// Stuck says that an actor does not return from a message. The arguments are its kind and the duration.
	Stuck
	// AuditLogBlocked says that the server waits for its audit log.
	AuditLogBlocked
	// DiscoveryFailed says that ensemble.servers does not resolve. The argument is the error.
	DiscoveryFailed
	// OwnAddressUnknown says that none of the addresses in ensemble.servers is this server's.
	OwnAddressUnknown
	// BootstrapWaiting says that servers needed for the bootstrap are unreachable. The arguments are the number needed,
	// the unreachable addresses, and the error of one of them.
	BootstrapWaiting
	// EnsembleSizeMismatch says that discovery finds a different number of servers than ensemble.size, or that another
	// server has a different ensemble.size. The format arguments are this server's setting and the mismatch.
	EnsembleSizeMismatch
	// Bootstrapping says that all servers have answered, and are about to bootstrap.
	Bootstrapping
	// MembersUnreachable says that an ensemble exists, but none of its servers answers. The argument lists their
	// addresses.
	MembersUnreachable
	// Leaderless says that an existing ensemble has no leader to admit this server. The argument lists the addresses of
	// its servers.
	Leaderless
	// JoinPending says that the leader has not admitted this server to the ensemble yet. The format arguments are the
	// leader's address and the cause.
	JoinPending
	// BootstrapInterrupted says that this server has agreed to bootstrap an ensemble with other servers, and that too
	// many of them are now missing.
	BootstrapInterrupted
	// MemoryPressure says that the server's memory is nearly full. The format argument is the percentage in use.
	MemoryPressure
	// Fenced says that this server, which is unused or a stale sole voter, has yielded to another ensemble. The arguments
	// describe that ensemble and this server's data.
	Fenced
	// SplitBrain warns of another ensemble with this one's history or addresses. This server still serves clients. The
	// argument describes the other ensemble.
	SplitBrain
	// WritesLost warns that the ensemble has lost committed writes. The argument names the servers that had them.
	WritesLost
	// DuplicateID says that another process has this server's id. The arguments are the id and that process's address.
	DuplicateID
	// ConfigSuperseded says that another server has a committed membership that this server's log lacks. The format
	// argument is that server's address.
	ConfigSuperseded
	// ProbingForEnsemble says that this server is waiting for probes from members of an existing ensemble, before it
	// bootstraps a new one or leads as the sole voter.
	ProbingForEnsemble
	// StartAsFollower says that this server is empty and must not bootstrap an ensemble.
	StartAsFollower
	// DiskDamaged says that this server's files are damaged. The arguments are the damage, and why the repair waits.
	DiskDamaged
	// DiskLost says that the running server's data directory or log is gone. The arguments are what is gone, and what
	// brings it back.
	DiskLost
	// LatentCorruption warns of corrupt files. This server still serves clients from memory. The arguments are the
	// corruption, and how it is repaired.
	LatentCorruption
	// RootACLPending says that a container admits no client until it has restricted the root ACL. The argument is the obstacle.
	RootACLPending
	// QuorumSilent says that the server hears no quorum, and keeps its role for now.
	QuorumSilent
	// QuorumMayBeLost follows NoQuorum on a server that has had a leader.
	QuorumMayBeLost
	// RecoveryWaiting says that the first election after a recovery waits for voters. The argument lists their ids.
	RecoveryWaiting
	// RecoveredDiskCannotLead says that the newest recovered disk cannot be elected. The argument is its server's id.
	RecoveredDiskCannotLead
	// RecoveryConflict says that a recovered server and another one reject each other. The argument has cause and remedy.
	RecoveryConflict
	// FencedCopy warns of a fenced process with a member's id. The arguments are that id and the process's IP address.
	FencedCopy
	// VoterWithDataSilent says that a first election waits for the given servers, which are known to have data.
	VoterWithDataSilent
	// NewestCannotLead says that the given servers have the latest standalone data, and must not lead.
	NewestCannotLead
	// AwaitingOtherElection says that the given servers are linked, but neither stand nor vote as this one expects.
	AwaitingOtherElection
	// EmptyAwaitsRecovery says that 'troupe ensemble recover' has told this empty server not to bootstrap. It takes the
	// unreachable voters.
	EmptyAwaitsRecovery
	// ImportNeedsAll says that an import by a minority waits for the given voters.
	ImportNeedsAll
	// FormerVotersEmpty is FormerQuorumLost when the given voters run, but are empty.
	FormerVotersEmpty
	// OtherDataThanEnsemble is ClusterIDMismatch for a former standalone server and an ensemble that serves. The arguments
	// describe a member and that server, and name the latter.
	OtherDataThanEnsemble
	// ImportedDataDiffer is StandaloneDataDiffer for two servers that have imported the files of a standalone ZooKeeper.
	ImportedDataDiffer
	// OtherImportThanEnsemble is OtherDataThanEnsemble for a server that would import the same files again.
	OtherImportThanEnsemble
	// EarlierMigration says that a server has missed a return to ZooKeeper. The arguments are its id, that of a server with
	// later data of ZooKeeper's, and its id again.
	EarlierMigration
	// PeerHasOtherVoters says that this empty server does not bootstrap, because a peer has stored other voters.
	PeerHasOtherVoters
	// ClientSawData says that empty servers wait for the given voters, because a client has seen data.
	ClientSawData
	numKinds
)

// FormerlyStandalone describes this server in a ClusterIDMismatch, if its data are from running standalone.
const FormerlyStandalone = "this server (which ran standalone)"

// CheckNetworkFirst precedes a remedy that gives up the data of servers which do not answer.
const CheckNetworkFirst = "If a server runs but does not answer, check the firewall and the source address of the connections. "

const (
	// recoverDisks is the remedy for the permanent loss of a quorum. An empty server needs the command too, since it may
	// have stored the former voters.
	recoverDisks = "stop the servers, run 'troupe ensemble recover' on each, even an empty one, and start them"
	// recoverWithoutLost is recoverDisks for voters that will not run again, since a recovery waits for every listed voter.
	recoverWithoutLost = "If they are permanently lost, delete their lines in every zoo.cfg, " + recoverDisks + ". "
	ifAllAreEmpty      = "If no server has data, see A majority has lost its data in 'troupe help recovery'"
	linesNotInEffect   = "an edit of the server.N, group.N or weight.N lines, or the growth of a standalone server, is unfinished"
)

// reasonText is a reason's code and sentence: the cause and, if there is one, the remedy. Both are format strings with %v
// verbs. Scripts and alerts depend on codes, so a released code never changes. Several reasons may share a code.
type reasonText struct{ code, cause, remedy string }

var reasonTexts = [numKinds]reasonText{
	NoQuorum: {"no_quorum", "too few voters can be reached",
		"run 'troupe status' on the other voters, and start any that is stopped"},
	PeerUnresolved:  {"peer_unresolved", "server %v: host name %v does not resolve", "correct its address or the DNS record"},
	PeerDown:        {"peer_down", "server %v: connection refused at %v", "start it, or correct its address"},
	PeerTimeout:     {"peer_unreachable", "server %v: %v does not answer", "check that its machine is running, and that no firewall blocks the connection"},
	PeerRefused:     {"peer_refused", "server %v: the link is rejected by server %v: %v", ""},
	PeerUnreachable: {"peer_unreachable", "server %v: %v", ""},
	NotAMember: {"not_a_member", "this server is not a member of the ensemble",
		"stop it, or add it with 'troupe ensemble add'. If the ensemble uses ensemble.servers, let this server rejoin by " +
			"moving the 'troupe' subdirectory of its dataDir and dataLogDir to a safe place and restarting it"},
	RestoreConflict: {"restore_conflict", "restore conflict: %v", ""},
	QuorumDataLost: {"quorum_data_lost", "too few of the reachable voters have their data",
		"the empty voters may have lost acknowledged writes. If a voter that has the data is stopped, start it. " + CheckNetworkFirst +
			"If the data of the empty voters is permanently lost, delete the lines of any lost machines in every zoo.cfg, " + recoverDisks + ". " +
			"With ensemble.servers, set trustEmptyServers=true on the empty servers for one start instead. " + ifAllAreEmpty},
	FormerQuorumLost: {"membership_mismatch",
		linesNotInEffect + ", and the previous voters have no quorum: the missing ones (%v) may have later writes",
		"start the missing voters. Once the previous voters have a quorum, 'troupe ensemble remove' takes a dead one out. " +
			CheckNetworkFirst + recoverWithoutLost + ifAllAreEmpty},
	QuorumSilent: {"no_quorum", "too few voters answer; this server keeps its role for up to syncLimit ticks, and writes wait",
		"check the network between the servers"},
	NoLeaderElected: {"electing", "no leader has been elected yet", ""},
	LeaderUnreachable: {"leader_unreachable", "the ensemble has a leader, but this server is not connected to it",
		"compare the membership configuration of both servers, and check the network between them"},
	Syncing:            {"syncing", "this server is still synchronizing with the leader", ""},
	LeaderStillLooking: {"syncing", "this server has elected server %v, which does not lead yet", "if this persists, run 'troupe status' on that server"},
	LogDiverged: {"log_diverged", "this server has committed writes up to %v, which the ensemble lacks",
		"it discards these writes and copies the ensemble's data. A copy of its old data is kept in its dataDir as troupe.before-*. " +
			"To revert to that copy, see Diverged logs in 'troupe help recovery'"},
	DivergedWithoutQuorum: {"log_diverged", "this server and another voter have committed different writes, and there is no quorum without both of them",
		"start any voter that is stopped, or see Diverged logs in 'troupe help recovery'"},
	DigestMismatch: {"digest_mismatch", "digest mismatch: %v; nothing is deleted",
		"decide which servers have the correct data, and stop all servers. " +
			"On each server with wrong data, move the 'troupe' subdirectory of dataDir and dataLogDir to a safe place, " +
			"and set trustEmptyServers=true for one start. Then start all servers"},
	StandaloneDataDiffer: {"digest_mismatch", "servers %v and %v each ran standalone, and their data differ or cannot be compared (%v); nothing is deleted",
		"choose the server whose data to keep, and stop all servers. " +
			"On the others, move the 'troupe' subdirectory of dataDir and dataLogDir to a safe place. Then start all servers"},
	ImportedDataDiffer: {"digest_mismatch",
		"servers %v and %v each have imported a standalone ZooKeeper, and their data differ or cannot be compared (%v); nothing is deleted",
		"choose the server whose data to keep, and stop all servers. " +
			"On the others, move the subdirectories 'troupe' and 'version-2' of dataDir and dataLogDir to a safe place. Then start all servers"},
	OldEnsembleUnreachable: {"takeover_source_unreachable", "no leader of the old ensemble can be reached: %v",
		"start the old servers. " + CheckNetworkFirst +
			"If the old servers are permanently lost, replace the 'follow' setting with trustCopiedData=true on all new servers for one start"},
	OldEnsembleNeverReached: {"takeover_source_unreachable", "no leader of the old ensemble can be reached, and this server has not copied its data yet: %v",
		"start the old servers, and check that the 'follow' setting has their quorum ports"},
	OldEnsembleRefused: {"takeover_source_refused", "an old server is running, but the handshake with it fails: %v",
		"if this persists, correct this server's quorum TLS or SASL settings and restart it: see Secured ensembles in 'troupe help live-migration'"},
	OldEnsembleRetired: {"takeover_source_retired", "the old ensemble has handed over to a new ensemble, so this server does not copy its data",
		"start the other new servers. If you have rolled back to the old ensemble, wait a minute"},
	TakeoverStalled: {"takeover_stalled", "the old leader is handing over, and accepts no more writes",
		"if all new servers still report this after a minute, stop the old servers, and see Force the cutover in 'troupe help live-migration'"},
	TakeoverLacksAuth: {"takeover_lacks_auth", "this server serves no client, because it would forward writes that the old ensemble rejects: %v", ""},
	TakeoverAtRisk:    {"takeover_at_risk", "live migration: %v", ""},
	TakeoverWeakerSecurity: {"takeover_weaker_security", "the connection to the old ensemble uses %v",
		"protect the old servers' quorum ports with a firewall, or enable the missing protection there and restart this server"},
	TakeoverIncomplete: {"takeover_incomplete",
		"this server has replicated the data of an Apache ZooKeeper ensemble, but that ensemble has not handed over: the takeover is incomplete",
		"restore the 'follow' setting and run 'troupe takeover', or, if other servers have already taken over, start them. " + CheckNetworkFirst +
			"If the old ensemble is permanently lost, " +
			"set trustCopiedData=true on all new servers for one start"},
	TakeoverSplitBrain: {"split_brain",
		"split brain: the old ZooKeeper ensemble handed over at zxid %v, but has accepted a write since (%v), which this ensemble lacks",
		"stop the old servers, and keep their data: see A split brain after the cutover in 'troupe help live-migration'"},
	ImportWaiting: {"import_waiting",
		"this server was emptied, and imports ZooKeeper's old files again only if all servers are empty, but some do not answer: %v",
		"start them. " + CheckNetworkFirst + "If their data are permanently lost, and you have no backup, " +
			"delete %v and restart this server: it then imports the old files, without any write since the migration"},
	AwaitingVoter: {"bootstrap_waiting", "the ensemble has not formed yet, and the unreachable servers (%v) may have data",
		"start them, or the ensemble will bootstrap without them when initLimit expires"},
	PeerHasData: {"peer_has_data", "%v may have data, but runs standalone or has not joined this ensemble",
		"restart it with the membership configuration of this server. If both servers have data, see Start from a standalone server in " +
			"'troupe help membership'. If this server replaces a lost one, see A majority has lost its data in 'troupe help recovery'"},
	OnlyObserverHasData: {"only_observer_has_data", "no voter has data, but the observer %v has a copy",
		"see Only an observer has data in 'troupe help recovery'"},
	BootstrappedWithoutVoters: {"bootstrapped_without_peer", "this ensemble began to serve while server %v, which may have data that the others lack, was unreachable",
		"start that server. If it has such data, nothing is deleted, and both sides report the conflict. " +
			"If it will not return, replace or remove it"},
	ClusterIDMismatch: {"cluster_id_mismatch", "cluster id mismatch: %v and %v have data of different ensembles; nothing is deleted",
		"stop the side that should not run, or correct the address that leads from one side to the other. To make one side join the " +
			"other, see Split brain in 'troupe help recovery'"},
	OtherDataThanEnsemble: {"cluster_id_mismatch",
		"cluster id mismatch: %v and %v have different data, and the ensemble serves without the latter; nothing is deleted",
		"stop %v, move the 'troupe' subdirectory of its dataDir and dataLogDir to a safe place, and start it again. " +
			"It then copies the data of the ensemble"},
	EarlierMigration: {"cluster_id_mismatch",
		"server %v has the tree of an earlier migration: ZooKeeper has run since, and server %v has its later data; nothing is deleted",
		"to continue with ZooKeeper's tree, stop Troupe on server %v, repeat the steps of the offline migration there with --accept-data-loss, " +
			"and start it. Do not use 'recover'. See Migrate again in 'troupe help migration'"},
	OtherImportThanEnsemble: {"cluster_id_mismatch",
		"cluster id mismatch: %v and %v have different data, and the ensemble serves without the imported ones; nothing is deleted",
		"stop %v, move the subdirectories 'troupe' and 'version-2' of its dataDir and dataLogDir to a safe place, and start it again. " +
			"It then copies the data of the ensemble"},
	Starting:    {"starting", "this server does not serve clients yet", ""},
	Restarting:  {"restarting", "this server is restarting after a failure: %v", ""},
	ApplyLag:    {"apply_lag", "the log entries after zxid %v have waited for a quorum or for the data tree for %v", ""},
	DiskStalled: {"disk_stalled", "%v: a write has hung for %v", ""},
	Stuck: {"actor_stuck", "this server's %v actor has been stuck for %v",
		"if this persists, send the server SIGQUIT to log its stacks, and restart it"},
	AuditLogBlocked: {"audit_log_blocked", "this server waits until it can write its audit log, because audit.complete=true",
		"make room on the audit log's disk, or repair it; no restart is needed"},
	DiscoveryFailed:   {"discovery_failed", "ensemble.servers does not resolve: %v", "correct the setting or the DNS record"},
	OwnAddressUnknown: {"own_address_unknown", "ensemble.servers does not list any address of this server", "add its address, or set ensemble.address"},
	BootstrapWaiting: {"bootstrap_waiting", "the bootstrap needs all %v servers, and %v does not answer (%v)",
		"start it. If it is permanently gone, remove it from ensemble.servers and restart this server"},
	EnsembleSizeMismatch: {"bootstrap_size_mismatch", "the bootstrap needs %v servers, but %v",
		"start the missing servers, or set the same ensemble.size on all servers"},
	Bootstrapping: {"bootstrapping", "all servers have answered, and are about to bootstrap the ensemble",
		"if this persists, set the same ensemble.servers on all servers"},
	MembersUnreachable: {"members_unreachable", "an ensemble exists, but none of its members answers: %v",
		"start them, or add their addresses to ensemble.servers. This server will not bootstrap a new ensemble. " + CheckNetworkFirst +
			"If all members are permanently lost, see All members are lost in 'troupe help recovery'"},
	Leaderless: {"no_quorum", "%v belongs to an ensemble that has no leader",
		"run 'troupe status' on that server, which says what is missing. If a majority has permanently lost its data, set " +
			"trustEmptyServers=true on this server for one start"},
	JoinPending: {"join_pending", "the leader at %v has not admitted this server yet: %v", ""},
	BootstrapInterrupted: {"bootstrap_interrupted", "the bootstrap was interrupted, and most of the servers that took part in it are missing",
		"start them with their original disks. " + CheckNetworkFirst +
			"If the disks are permanently lost, set trustEmptyServers=true on this server for one start"},
	MemoryPressure: {"memory_pressure", "this server is using %v percent of its memory",
		"give it more memory, or delete znodes: writes that add data are rejected unless a quorum has free memory"},
	Fenced: {"split_brain", "split brain: this server is fenced, because it is unused or out of date, and has found another ensemble (%v). This server's " +
		"data is kept (%v)",
		"if it does not belong to that ensemble, correct the addresses or stop that ensemble, and restart this server. To join that " +
			"ensemble instead, see Split brain in 'troupe help recovery'"},
	SplitBrain: {"split_brain", "split brain: another ensemble shares this one's history or addresses (%v), and its clients see different data",
		"stop the side that should not run, or correct the address that leads from one side to the other. Keep the data of both sides, " +
			"and see Split brain in 'troupe help recovery'"},
	WritesLost: {"writes_lost", "the ensemble has lost committed writes (%v)",
		"a server that had them keeps them in troupe.before-*: see Lost writes in 'troupe help recovery'. " +
			"Then run 'troupe ensemble acknowledge' to clear this report"},
	DuplicateID: {"duplicate_id", "another process runs as server %v, at %v, so this server does not vote",
		"stop this server if it was started from a copy of that server's disk. If the other process is the copy, stop that one, and " +
			"restart this server"},
	ConfigSuperseded: {"stale_membership", "this server's data is out of date: %v has a newer membership configuration",
		"start any member that is stopped, so that this server can catch up with a leader. " + CheckNetworkFirst +
			"If the other members are permanently lost, " +
			"or are copies that should not run, stop them and restart this server. If only an observer has the newer membership, see " +
			"Only an observer has data in 'troupe help recovery'"},
	ProbingForEnsemble: {"probing", "this server is checking whether it belongs to an ensemble that is already running", ""},
	StartAsFollower: {"join_only",
		"this server has no data, and does not bootstrap an ensemble, because it is configured to start as a follower, or awaits a repair or recovery",
		"start the servers that have the data, or add it to the running ensemble. To bootstrap a new ensemble instead, " +
			"remove startAsFollower (start_as_follower) on one server or, failing that, set trustEmptyServers=true for one start"},
	DiskDamaged: {"disk_damaged", "this server has damaged data (%v), and cannot repair itself yet: %v",
		"see Repair a damaged server in 'troupe help recovery'"},
	DiskLost:         {"disk_lost", "%v, so this server acknowledges no writes: %v", "do not restart it until then"},
	LatentCorruption: {"latent_damage", "this server has damaged files (%v), and keeps serving from memory: %v", "do not restart it before they are repaired"},
	RootACLPending:   {"root_acl_pending", "ZOO_ENABLE_AUTH is set, and the root ACL is not restricted yet, so this server admits no client: %v", ""},
	QuorumMayBeLost: {"no_quorum", "the ensemble waits for a quorum",
		"start the voters, unless a recovery has left them out. " + CheckNetworkFirst +
			"If a majority is permanently lost or has moved, see 'troupe ensemble recover --help'"},
	RecoveryWaiting: {"recovery_waiting", "the first election after a recovery waits for every voter, and these are missing: %v",
		"start them, after 'troupe ensemble recover' on each, even an empty one. To do without a server, delete its line in every zoo.cfg, " +
			recoverDisks},
	RecoveredDiskCannotLead: {"recovery_waiting", "the newest recovered disk is that of server %v, which cannot lead because it is an observer or has weight 0",
		"make it a voter of nonzero weight in every zoo.cfg, " + recoverDisks},
	VoterWithDataSilent: {"peer_has_data", "%v may have data, but runs standalone or has not joined this ensemble, and the first election waits for it without a time limit",
		"start it, with the membership configuration of this server. If it runs, do what its own status says, and if it has other data, " +
			"see Make one side join the other in 'troupe help recovery'. " + CheckNetworkFirst + "If it is permanently lost, restart each server that reports this code, to go on without its data"},
	NewestCannotLead: {"peer_has_data", "the latest data are those of %v, which cannot lead because it is an observer or has weight 0",
		"make it a voter of nonzero weight in every zoo.cfg, and restart the servers"},
	AwaitingOtherElection: {"electing", "no leader has been elected yet, and the election waits for %v",
		"if this persists, run 'troupe status' there, and do what it says"},
	EmptyAwaitsRecovery: {"join_only", "this server is empty, and waits for the recovered servers that have data (unreachable: %v)",
		"start them, after 'troupe ensemble recover' on each (with --again after an earlier recovery). " +
			"To bootstrap an empty ensemble instead, stop the servers, run 'troupe ensemble recover --undo' on each, and start them"},
	ImportNeedsAll: {"quorum_data_lost", "too few voters have the imported data, and the empty voters count only once all have answered; these are missing: %v",
		"start them. " + CheckNetworkFirst +
			"If they are permanently lost, give the empty voters the same data, or set trustEmptyServers=true on them for one start"},
	FormerVotersEmpty: {"membership_mismatch", linesNotInEffect + ", and too many of the previous voters (%v) run without their data",
		"unless you can mount their disks again, " + recoverDisks + ". " + ifAllAreEmpty},
	PeerHasOtherVoters: {"join_only", "this server is empty, and does not bootstrap an ensemble, because a peer has had a leader under other voters",
		"start the servers that have the data. " + CheckNetworkFirst + recoverWithoutLost + ifAllAreEmpty},
	ClientSawData: {"peer_has_data",
		"the reachable voters are empty, but a client has seen data (%v presented zxid %v at %v), " +
			"so they wait without a time limit for the unreachable servers (%v)",
		"start them, or restart the empty servers with their volumes. " + CheckNetworkFirst +
			"If they are permanently lost, restore a backup or, to start with an empty tree, set trustEmptyServers=true on the reachable " +
			"servers for one start, and restart the clients"},
	RecoveryConflict: {"recovery_conflict", "recovery conflict: %v", ""},
	FencedCopy: {"fenced_copy", "a fenced copy of server %v runs at %v, and could take that member's place if it restarts",
		"stop the copy, and empty its data directories. For a test system, run 'troupe ensemble recover --copy' on it instead"},
}

// Format returns the reason's sentence with args filled in.
func (k Kind) Format(args ...any) string { return fmt.Sprintf(k.format(), args...) }

// New returns the reason with args filled in. The console withholds an argument of the type error, so pass a sentence that
// is meant for operators as a string.
func (k Kind) New(args ...any) health.Reason {
	return health.Reason{Code: k.Code(), Text: k.Format(args...)}.WithMessages(k.message(args))
}

// DescribeLogs says which of two servers has what, for StandaloneDataDiffer.
func DescribeLogs(a, b peermsg.SplitBrainInfo) string {
	const format = "server %d has %d znodes, up to zxid %v"
	return fmt.Sprintf(format+", and "+format, a.Server, a.Znodes, a.LastZxid, b.Server, b.Znodes, b.LastZxid)
}

// AfterRecovery corrects the advice in a reason for an ensemble that has been recovered before.
func AfterRecovery(r health.Reason) health.Reason {
	if recoverAgain(r.Text) == r.Text {
		return r
	}
	all := r.Messages()
	for i := range all {
		all[i].Text = recoverAgain(all[i].Text)
	}
	r.Text = recoverAgain(r.Text)
	return r.WithMessages(append(all, health.Message{Code: "recover_again"})...) // English needs no further sentence
}

var recoverAgain = strings.NewReplacer(
	"'troupe ensemble recover'", "'troupe ensemble recover --again'",
	"see 'troupe ensemble recover --help'", "use 'troupe ensemble recover --again': see its --help",
).Replace

// WithDetails returns the reason with the given details in place of its remedy, if there are any.
func (k Kind) WithDetails(details []health.Reason) health.Reason {
	if len(details) == 0 {
		return k.New()
	}
	r := health.Reason{Code: k.Code(), Text: reasonTexts[k].cause}.WithMessages(health.Message{Code: k.messageCode() + "_cause", Text: reasonTexts[k].cause})
	for _, detail := range details {
		r = r.Append("; ", detail)
	}
	return r
}

func (k Kind) format() string {
	if reasonTexts[k].remedy == "" {
		return reasonTexts[k].cause
	}
	return reasonTexts[k].cause + "; " + reasonTexts[k].remedy
}

// AllTemplates returns all reasons, with {} in place of each argument.
func AllTemplates() (all []health.Reason) {
	for k := range numKinds {
		text := strings.ReplaceAll(k.format(), "%v", "{}")
		all = append(all, health.Reason{Code: k.Code(), Text: text}.WithMessages(health.Message{Code: k.messageCode(), Text: text}))
	}
	return all
}
