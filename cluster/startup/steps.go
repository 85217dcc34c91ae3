package startup

import (
	"time"

	"troupe/cluster/apache"
	"troupe/wire"
)

// Plan is what a starting server does next.
type Plan struct {
	Steps []Step
	// Then decides the rest, from the facts after the steps. It is nil if the last step ends the start.
	Then func(Facts) Plan
}

// Step is one action of a Plan.
type Step interface{ effect() }

// Steps that add to the facts.
type (
	// LoadMigration reads the stored state of a live migration.
	LoadMigration struct{}
	// InspectDirectory lists the data directories.
	InspectDirectory struct{}
	// FindImportedFiles reads the record of an earlier import.
	FindImportedFiles struct{}
	// AskPeers asks all other servers for their data, after a delay. It may end once one has later data.
	AskPeers struct{ After time.Duration }
	// OpenData rebuilds the tree from the checkpoint and the log. With MayImport, a server without data first imports
	// ZooKeeper's files, if there are any.
	OpenData struct{ MayImport bool }
	// FindOldLeader joins the old ensemble's leader at a log position, after a delay. It ends with that leader's offer, or
	// once the new ensemble has taken over. It closes any earlier connection.
	FindOldLeader struct {
		Position apache.Options
		After    time.Duration
	}
	// CopySnapshot receives the old leader's snapshot, into memory.
	CopySnapshot struct{}
)

// Steps that change the disk.
type (
	// QuarantineUnusedData moves data aside if they are from a standalone run in which no client wrote: see
	// node.StoredLog.
	QuarantineUnusedData struct{}
	// CloseData closes what OpenData has opened.
	CloseData struct{}
	// StoreSnapshot stores the copied snapshot as imported data, in the old leader's epoch.
	StoreSnapshot struct{}
	// RemoveImport deletes imported data, and all that was logged since.
	RemoveImport struct{}
	// DiscardPartialImport deletes what a crash during StoreSnapshot or RemoveImport has left.
	DiscardPartialImport struct{}
	// StoreMigration replaces the stored state of the migration.
	StoreMigration struct{ Migration }
	// SetCommitted stores the log's commit point.
	SetCommitted struct{ Zxid wire.Zxid }
	// SetAcceptedEpoch stores the accepted epoch.
	SetAcceptedEpoch struct{ Epoch wire.Epoch }
	// SetCurrentEpoch stores the current epoch. The log stays imported.
	SetCurrentEpoch struct{ Epoch wire.Epoch }
	// ReportCutover tells the other new servers, and a waiting 'troupe takeover', that the cutover has happened. Zxid is 0
	// if it is not known.
	ReportCutover struct{ Zxid wire.Zxid }
	// LoadMembership finds out who the other members are.
	LoadMembership struct{}
	// CheckStandalone refuses data that know of other members: see node.StoredIdentity.
	CheckStandalone struct{}
	// PrepareToServe refuses an incomplete log that has no other copy, and hands the files over to the running server.
	PrepareToServe struct{}
	// BeginForcedRecovery records that the server votes although it may have lost writes.
	BeginForcedRecovery struct{}
)

// Steps that only log.
type (
	// WarnJoiningNewEnsemble says that the cutover happened without this server.
	WarnJoiningNewEnsemble struct{}
	// WarnFollowObsolete says that follow= can be removed.
	WarnFollowObsolete struct{ KnowsCutover bool }
	// ReportSilentPeers says for which servers an emptied server waits.
	ReportSilentPeers struct{ IDs []wire.ServerID }
	// WarnImportingAgain says that all servers were emptied.
	WarnImportingAgain struct{}
	// NoteImportSkipped says that an emptied server ignores ZooKeeper's files.
	NoteImportSkipped struct{}
)

// Steps that end the start.
type (
	// Refuse fails the start.
	Refuse struct{ Reason Refusal }
	// Bootstrap forms or joins a self-managed ensemble. The server then restarts as a member.
	Bootstrap struct{}
	// FollowOldLeader serves under the leader that FindOldLeader has joined, until the cutover.
	FollowOldLeader struct{}
	// StartPeer begins an election.
	StartPeer struct{}
)

// Refusal is a reason for Refuse.
type Refusal int

// The reasons for Refuse.
const (
	FollowsBesideZooKeeperFiles Refusal = iota + 1
	FollowsWithOtherData
	NoCopiedData
)

func (LoadMigration) effect()          {}
func (InspectDirectory) effect()       {}
func (FindImportedFiles) effect()      {}
func (AskPeers) effect()               {}
func (OpenData) effect()               {}
func (FindOldLeader) effect()          {}
func (CopySnapshot) effect()           {}
func (QuarantineUnusedData) effect()   {}
func (CloseData) effect()              {}
func (StoreSnapshot) effect()          {}
func (RemoveImport) effect()           {}
func (DiscardPartialImport) effect()   {}
func (StoreMigration) effect()         {}
func (SetCommitted) effect()           {}
func (SetAcceptedEpoch) effect()       {}
func (SetCurrentEpoch) effect()        {}
func (ReportCutover) effect()          {}
func (LoadMembership) effect()         {}
func (CheckStandalone) effect()        {}
func (PrepareToServe) effect()         {}
func (BeginForcedRecovery) effect()    {}
func (WarnJoiningNewEnsemble) effect() {}
func (WarnFollowObsolete) effect()     {}
func (ReportSilentPeers) effect()      {}
func (WarnImportingAgain) effect()     {}
func (NoteImportSkipped) effect()      {}
func (Refuse) effect()                 {}
func (Bootstrap) effect()              {}
func (FollowOldLeader) effect()        {}
func (StartPeer) effect()              {}
