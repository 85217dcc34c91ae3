package bootstrap

import (
	"time"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// MemberState is a server's persistent identity and membership. It mirrors metadata.Membership, which documents the
// fields.
type MemberState struct {
	DiskID                           string
	ServerID                         wire.ServerID
	Config, InitialCluster           string
	EnsembleExists, Leaving, HasLeft bool
	AbsentVoters                     string
	FileLines                        string
	HeldAddresses                    string
	FormerSize                       int
}

// Bootstrapper returns the Bootstrapper of a server that is not a member. info has the fields that are not persisted.
func (m *MemberState) Bootstrapper(info peermsg.NodeInfo, trustEmpty bool) *Bootstrapper {
	info.DiskID = m.DiskID
	info.ID = m.ServerID
	return New(Options{NodeInfo: info, PromisedInitialCluster: InitialCluster(m.InitialCluster),
		EnsembleExists: m.EnsembleExists || m.HasLeft, FormerSize: m.FormerSize, TrustEmptyServers: trustEmpty})
}

// AfterRestore returns what a server keeps when a backup replaces its data. size is the number of members in Config.
//
// A server that was leaving keeps no id: the others may have committed its removal, and it could outvote them by its own,
// older membership. It does remember that there were others: see Options.FormerSize.
func (m *MemberState) AfterRestore(size int) MemberState {
	switch {
	case m.ServerID == 0:
		return MemberState{FormerSize: m.FormerSize}
	case m.HasLeft || m.Leaving:
		return MemberState{FormerSize: size}
	}
	return *m
}

// RecordStep applies a Bootstrapper's decision to the state.
func (m *MemberState) RecordStep(s Step) {
	switch s := s.(type) {
	case PromiseInitialCluster:
		m.InitialCluster = string(s.InitialCluster)
	case PersistEnsembleExists:
		m.EnsembleExists = true
	// A server that has left keeps its Leaving flag for LeaveRequestExpiry, because a deposed leader may still list it.
	case BecomeMember:
		m.ServerID = s.ID
		m.Config = s.Membership
		m.InitialCluster = string(s.InitialCluster)
		m.HeldAddresses = s.HeldAddresses
		m.Leaving = m.HasLeft
		m.HasLeft = false
		m.FormerSize = 0
	}
}

// LeaveRequestExpiry is how long a server must serve before its earlier request to leave has expired on every leader.
const LeaveRequestExpiry = 2 * membership.RequestTTL

// MembershipObservation is a member's current view of its own membership status.
type MembershipObservation struct {
	Config       string // the active configuration
	InMembership bool   // the configuration includes this server
	// ConfigIsFinal is true if the server is serving and membership.ReconfigIsComplete holds for the configuration. A server that is
	// still catching up also sees outdated configurations, which are not final.
	ConfigIsFinal bool
	ServedFor     time.Duration // time spent serving under the current leader
	Leaving       bool          // the current process, not only one before a restart, has asked to leave
	AlwaysRejoin  bool          // ensemble.rejoin: the server rejoins, whoever has removed it
}

// Observe updates the state after a configuration has become active, or while the server is serving. It reports whether
// the server must restart and rejoin, which is the case if it was removed on a leave request that it made before its
// last restart. A server that an operator has removed rejoins only with AlwaysRejoin.
//
// Invariant: Leaving stays set while any leader may still carry out a request to leave.
func (m *MemberState) Observe(o MembershipObservation) (rejoin bool) {
	switch {
	case o.InMembership:
		m.Config = o.Config
		leavePending := m.Leaving && o.ServedFor < LeaveRequestExpiry
		m.Leaving = o.Leaving || leavePending
	case o.ConfigIsFinal: // this server was removed; Config keeps the last configuration that included it
		mayRejoin := m.Leaving || o.AlwaysRejoin
		m.HasLeft = m.HasLeft || mayRejoin
		return mayRejoin && !o.Leaving
	}
	return false
}

// RequestLeave marks the server as leaving. The state must be persisted before the server asks the leader to remove it.
func (m *MemberState) RequestLeave() { m.Leaving = true }

// ConfirmLeave records the leader's answer that the removal is final.
func (m *MemberState) ConfirmLeave() { m.HasLeft = m.HasLeft || m.Leaving }
