package schema

// The cluster version covers everything that all servers must do identically. A record carries the version that was
// active when it was proposed, and every server always evaluates it by the rules of that version. The leader raises the
// version once every member serves and supports the new one. From then on, older releases are rejected. A new ensemble
// needs only a quorum to reach ClusterVersionOfNewEnsembles.
//
// Invariant: a new record field, evaluation rule or peer message is used only after the version that introduces it is
// active. The manual (contributing/extending.md) says how to add a version.
const (
	ClusterVersionFirst = 1 // the cluster version of the first release, commit 838eb4d

	// MaxClusterVersion is the highest cluster version that this release supports:
	//
	//	1  the semantics of ZooKeeper 3.8
	//	2  those of 3.9 and 3.10: IPv6 in ip ACLs, stats for create2 in a multi, no version -1
	//	3  dynamic reconfiguration; sasl and x509 ACLs (commit 6c6fae2)
	//	4  local sessions; groups and weights; subject alternative names in ACLs (33d0d4a)
	//	5  the leader reports the learners' progress to all of them (8179eb2)
	//	6  memory pressure, epoch histories, leadership transfer, Keeper's operations (ac7ac5c)
	//	7  operations for subtree restores, paths above U+FFFF for ClickHouse, snapshot format 4
	//	8  fault reports
	MaxClusterVersion = 8

	// ClusterVersionOfPreviousRelease is the highest version of the last release that lacks MaxClusterVersion (0.2.0).
	// A new ensemble with upgrade.autoFinalize=false starts at it.
	ClusterVersionOfPreviousRelease = 7

	// ClusterVersionOfNewEnsembles is the version that an ensemble gets from its first quorum. It has all features that
	// clients and operators use. It is not the latest, because an absent member may have upgrade.autoFinalize=false.
	ClusterVersionOfNewEnsembles = 7

	// ClusterVersionOfMigratedTxns is the cluster version of records that hold Apache ZooKeeper's transactions during a live
	// migration. It is fixed, because a higher version would finalize an upgrade as a side effect.
	ClusterVersionOfMigratedTxns = 6

	// ClusterVersionLeaderTransferTarget is the version from which a TransferLeadership may name another server than its sender.
	ClusterVersionLeaderTransferTarget = 7

	// ClusterVersionReconfig is the version that introduces dynamic reconfiguration.
	ClusterVersionReconfig = 3

	// ClusterVersionLocalSessions is the version from which a record may come from a local session, which is not in the
	// session table.
	ClusterVersionLocalSessions = 4

	// ClusterVersionMemoryAlarm is the version that introduces MemoryReport, FlagMemoryFull and FlagMemoryLow.
	ClusterVersionMemoryAlarm = 6

	// ClusterVersionSelfManaged is the version from which a membership may record the highest server id ever assigned,
	// and whether the autopilot is paused.
	ClusterVersionSelfManaged = 6

	// ClusterVersionEpochHistory is the cluster version from which servers exchange their epoch histories (peermsg.EpochHistory).
	ClusterVersionEpochHistory = 6

	// ClusterVersionLeaderTransfer is the version that introduces TransferLeadership.
	ClusterVersionLeaderTransfer = 6

	// ClusterVersionKeeperOps is the version that introduces ClickHouse Keeper's operations and its reserved paths.
	ClusterVersionKeeperOps = 6

	// ClusterVersionKeeperPaths is the cluster version from which a record may have FlagKeeperClient, which marks requests
	// from ClickHouse Keeper clients.
	ClusterVersionKeeperPaths = 7

	// ClusterVersionFaultReport is the first version whose servers tell each other of damaged, lost and hung disks.
	ClusterVersionFaultReport = 8

	// ClusterVersionPromptHealthReport is the first version whose leaders report a lost member at once.
	ClusterVersionPromptHealthReport = 7
)

// ClusterVersionSubtreeRestore is the cluster version that introduces the operations for restoring a subtree: OpRaiseVersions
// and OpMultiSetACL.
const ClusterVersionSubtreeRestore = 7
