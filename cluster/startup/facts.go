package startup

import (
	"cmp"

	"troupe/cluster/apache"
	"troupe/wire"
	"troupe/wire/schema"
)

// Facts are what a starting server knows. Each field after TakenOver is set by the step in its comment.
type Facts struct {
	Config Config
	// TakenOver says that this process saw the cutover before its replica restarted.
	TakenOver bool

	Migration   Migration        // LoadMigration
	Directory   Directory        // InspectDirectory
	Log         Log              // OpenData
	Offer       apache.SyncOffer // FindOldLeader
	NoOldLeader bool             // FindOldLeader: the new ensemble has taken over
	HasSnapshot bool             // CopySnapshot: the copy is usable

	// IsEmptied says that the server has no data, but ZooKeeper files that it has once imported, without later writes.
	IsEmptied       bool       // FindImportedFiles
	IsInitialMember bool       // FindImportedFiles: the emptied server has just bootstrapped a self-managed ensemble
	Peers           []PeerData // AskPeers
}

// Config is the part of a server's configuration that its start depends on.
type Config struct {
	Standalone        bool
	SelfManaged       bool
	NeedsBootstrap    bool // the server is self-managed, and not a member yet
	HasStaticPeers    bool // zoo.cfg has the server.N lines of other servers
	Follows           bool // follow= names an Apache ZooKeeper ensemble, the old ensemble
	TrustCopiedData   bool
	TrustEmptyServers bool
}

// Migration is what a server has stored about a live migration.
type Migration struct {
	IsVoter     bool      // the old ensemble may need this server's vote
	CutoverZxid wire.Zxid // 0 until the server knows that the cutover is committed
	SplitBrain  bool      // a client has written to the old ensemble after the cutover
}

// Directory describes the data directories.
type Directory struct {
	HasData        bool // Troupe's own
	ZooKeeperFiles ZooKeeperFiles
}

// ZooKeeperFiles says whether a data directory has Apache ZooKeeper's snapshots or logs.
type ZooKeeperFiles int

// The values of ZooKeeperFiles.
const (
	NoZooKeeperFiles ZooKeeperFiles = iota
	ReadableZooKeeperFiles
	UnreadableZooKeeperFiles
)

// Log describes the recovered log and tree.
type Log struct {
	// Position has the epochs and the last zxid. Its other fields matter only if Imported is set.
	Position  apache.Options
	ClusterID string
	Intact    bool
	// Imported says that the log continues imported data, and that no leader has synchronized the server since.
	// Unverified says that those data are from a backup.
	Imported, Unverified bool
	// MarkerZxid is the zxid of the cutover marker, if the log has one after the checkpoint.
	MarkerZxid wire.Zxid
}

// hasAppliedCutover reports whether the tree has the session that marks the cutover.
func (l *Log) hasAppliedCutover() bool {
	for id := range l.Position.Sessions {
		if apache.IsMarkerSession(id, apache.MarkerCutover) {
			return true
		}
	}
	return false
}

// isRestored reports whether the data come from a backup or a recovery, and have had no leader since. A copy of a running
// ZooKeeper's tree is never unverified.
func (l *Log) isRestored() bool { return l.Imported && l.Unverified }

// LacksCopiedData reports whether trustCopiedData would make the server serve an empty tree.
func (f *Facts) LacksCopiedData() bool {
	return f.Config.TrustCopiedData && !f.Config.Follows && f.Directory == Directory{}
}

// IsUnfinishedMigration reports whether the data were replicated from a running ensemble, without a cutover. Other imports
// look different: an offline import has ZooKeeper's files beside it, and a restored backup is unverified.
func (f *Facts) IsUnfinishedMigration() bool {
	return f.Log.Imported && !f.Log.Unverified && !f.Log.hasAppliedCutover() && f.Directory.ZooKeeperFiles != ReadableZooKeeperFiles
}

// ImportTraces are the signs that a server's data began as an import.
type ImportTraces struct {
	LogImported    bool      // see Log.Imported
	MarkerZxid     wire.Zxid // see Log.MarkerZxid
	RecordedZxid   wire.Zxid // the zxid that this server's own import has recorded
	CheckpointZxid wire.Zxid
	// The tree's traces also reach a server in a leader's snapshot.
	Tree Tree
}

// Tree is a recovered znode.Tree.
type Tree interface {
	IsImported() bool
	ImportedZxid() wire.Zxid
	AppliedZxid() wire.Zxid
	ClusterVersion() uint8
	Sessions(func(id wire.SessionID, s schema.Session, ephemerals int))
}

// Origin reports whether the data began as an import, and returns the last imported zxid if that is known. A live
// migration imports everything up to its cutover, and not only the snapshot that it first copied.
func (t ImportTraces) Origin() (imported bool, last wire.Zxid) {
	last = cmp.Or(t.MarkerZxid, t.checkpointAtCutover(), t.RecordedZxid, t.Tree.ImportedZxid())
	return t.LogImported || t.Tree.IsImported() || last != 0, last
}

// checkpointAtCutover returns the checkpoint's zxid if its last record may be the cutover marker, and otherwise 0. It may
// also be a later record, until the marker's session expires or the cluster version rises. That only leaves the cluster id
// provisional up to the next record.
func (t ImportTraces) checkpointAtCutover() (zxid wire.Zxid) {
	if t.Tree.AppliedZxid() != t.CheckpointZxid || t.Tree.ClusterVersion() != schema.ClusterVersionOfMigratedTxns {
		return 0
	}
	t.Tree.Sessions(func(id wire.SessionID, _ schema.Session, _ int) {
		if apache.IsMarkerSession(id, apache.MarkerCutover) {
			zxid = t.CheckpointZxid
		}
	})
	return zxid
}
