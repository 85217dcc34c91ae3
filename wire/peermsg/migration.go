package peermsg

import "troupe/wire"

// Migration is a server's progress in a live migration from Apache ZooKeeper. The new servers have no links before the
// cutover, so they exchange it in a NodeInfo.
type Migration struct {
	Server wire.ServerID  `json:"Server"`
	Phase  MigrationPhase `json:"Phase"`
	// Members lists the ids and roles in the server's configuration.
	Members string `json:"Members,omitempty"`
	// Epoch is that of the old leader, while the server follows it.
	Epoch wire.Epoch `json:"Epoch,omitempty"`
	// CutoverZxid is the old ensemble's last transaction, once the server knows that it is committed.
	CutoverZxid wire.Zxid `json:"CutoverZxid,omitempty"`
	// DigestMismatch says that the server's tree differs from the old leader's.
	DigestMismatch bool `json:"DigestMismatch,omitempty"`
	// CheckingAdmission says that the server is finding out which clients the old servers admit.
	CheckingAdmission bool `json:"CheckingAdmission,omitempty"`
	// AdmitsUnauthenticated says that the server admits clients from which the old servers require authentication.
	AdmitsUnauthenticated bool `json:"AdmitsUnauthenticated,omitempty"`
	// InPlace is set by a server that 'troupe takeover --prepare' has configured.
	InPlace InPlaceProgress `json:"InPlace,omitzero"`

	// The next two concern an offline migration.

	// IsEmptied says that the server is starting without data, beside ZooKeeper files that it has once imported.
	IsEmptied bool `json:"Emptied,omitempty"`
	// ImportedZxid is the last imported zxid of the server's data, once it has opened them.
	ImportedZxid wire.Zxid `json:"ImportedZxid,omitempty"`
}

// InPlaceProgress describes a machine that runs both an old and a new server, with the same id.
type InPlaceProgress struct {
	// HasClientPorts says that the new server listens at every address at which the old one has served clients.
	HasClientPorts bool `json:"HasClientPorts,omitempty"`
	// OldServerMode is the old server's mode at its loopback port, or "" if it does not serve there.
	OldServerMode string `json:"OldServerMode,omitempty"`
}

// Leftovers says what still ties a server's machine to the Apache ZooKeeper that it has replaced.
type Leftovers struct {
	// IsUnretired says that ZooKeeper could start again.
	IsUnretired bool `json:"Unretired,omitempty"`
	// NeedsPackage says that ZooKeeper's package controls a path that the server needs.
	NeedsPackage bool `json:"NeedsPackage,omitempty"`
}

// MigrationPhase is a step of a live migration. The values are part of the wire format.
type MigrationPhase string

// The phases of a server.
const (
	MigrationNone       MigrationPhase = "none"        // it does not migrate, and has not served migrated data
	MigrationJoining    MigrationPhase = "joining"     // it looks for the old leader, or synchronizes with it
	MigrationFollowing  MigrationPhase = "following"   // it serves clients under the old leader
	MigrationHandedOver MigrationPhase = "handed_over" // it has seen the cutover, and waits for a new leader
	MigrationTakenOver  MigrationPhase = "taken_over"  // it has served the migrated data under a new leader
)
