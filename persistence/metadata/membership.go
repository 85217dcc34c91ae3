package metadata

import (
	"encoding/json"
	"errors"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/wire"
)

// Membership is the identity of a self-managed server (ensemble.servers), and its last known configuration.
type Membership struct {
	DiskID   string        `json:"Disk"`              // random disk id, generated when the file is first written
	ServerID wire.ServerID `json:"Number"`            // server id; 0 while the server is no member
	Config   string        `json:"Servers,omitempty"` // the last known configuration, in the format of /zookeeper/config
	// InitialCluster is the initial membership with which this server has bootstrapped an ensemble, or has promised to.
	InitialCluster string `json:"Founding,omitempty"`
	EnsembleExists bool   `json:"Met,omitempty"`     // an ensemble is known to exist, so this server never bootstraps one
	Leaving        bool   `json:"Leaving,omitempty"` // the server has asked to leave the ensemble
	HasLeft        bool   `json:"Left,omitempty"`    // the server has left, and rejoins only after a restart
	// AbsentVoters has the ids, separated by spaces, of the voters that were unreachable when a static ensemble
	// bootstrapped, and have not connected since.
	AbsentVoters string `json:"Absent,omitempty"`
	// FileLines has the server.N lines with which a static member has last served: see membership.Start.LastFile.
	FileLines string `json:"FileLines,omitempty"`
	// HeldAddresses has the quorum addresses, separated by spaces, that a self-managed server does not dial, because its data
	// may be a copy: see membership.Start.Held.
	HeldAddresses string `json:"Held,omitempty"`
	// FormerSize is the number of members of the ensemble that this server had left, or was leaving, when it was restored.
	FormerSize int `json:"FormerSize,omitempty"`
}

// MembershipFile holds a Membership as JSON. Releases up to commit 2588b20 ignore it.
var MembershipFile = File{Name: "membership", description: "this server's membership"}

// MembershipOf returns the membership that is stored in dataDir, or the zero value.
func MembershipOf(dataDir string, files durable.FileSystem) (m Membership, err error) {
	h := DirOf(dataDir, files)
	text, err := MembershipFile.Read(h)
	if text == "" || err != nil {
		return m, err
	}
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return m, diskerr.NewDamageError(h.data, diskerr.Corruptf("file %s: %v", MembershipFile.Name, err))
	}
	return m, nil
}

// SetMembership durably stores the membership. It creates the data directory if necessary.
func SetMembership(dataDir string, files durable.FileSystem, m Membership) error {
	text, err := json.MarshalIndent(m, "", " ")
	h := DirOf(dataDir, files)
	return errors.Join(err, h.files.MakeDir(h.data), MembershipFile.Write(h, string(text)+"\n"))
}
