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
	DiskID                         string
	ServerID                       wire.ServerID
	Config, InitialCluster         string
	SeenEnsemble, Leaving, HasLeft bool
}

// Bootstrapper returns the Bootstrapper of a server that is not a member. info has the fields that are not persisted.
func (p *MemberState) Bootstrapper(info peermsg.NodeInfo, trustEmpty bool) *Bootstrapper {
	info.DiskID, info.ID = p.DiskID, p.ServerID
	return New(Options{NodeInfo: info, PromisedCluster: InitialCluster(p.InitialCluster), SeenEnsemble: p.SeenEnsemble || p.HasLeft, TrustEmpty: trustEmpty})
}

// RecordStep applies a Bootstrapper's decision to the state.
func (p *MemberState) RecordStep(s Step) {
	switch s := s.(type) {
	case PromiseInitialCluster:
		p.InitialCluster = string(s.InitialCluster)
	case MarkEnsembleSeen:
		p.SeenEnsemble = true
	case BecomeMember: // a deposed leader may still list a server that has left, so that stays Leaving until LeaveExpiry
		p.ServerID, p.Config, p.InitialCluster, p.Leaving, p.HasLeft = s.ID, s.Membership, string(s.InitialCluster), p.HasLeft, false
	}
}

// LeaveExpiry is how long a server must serve before its earlier request to leave has expired on every leader.
const LeaveExpiry = 2 * membership.RequestTTL

// Observation is what a member sees of its own place in the ensemble.
type Observation struct {
	Servers      string // the active configuration
	InMembership bool   // it has this server
	// Final says that the server is serving, and that membership.ConfigIsFinal. A server that is catching up also sees
	// outdated configurations.
	Final     bool
	ServedFor time.Duration // in the present term
	Leaving   bool          // this process, not just an earlier one, has asked to leave
}

// Observe updates the state after a configuration has become active, or while the server is serving. It reports whether
// the server must restart and rejoin: only an earlier process wanted to leave. A server that an operator has removed
// stays out.
//
// Invariant: Leaving stays set while any leader may still carry out a request to leave.
func (p *MemberState) Observe(o Observation) (rejoin bool) {
	switch {
	case o.InMembership:
		p.Config, p.Leaving = o.Servers, o.Leaving || p.Leaving && o.ServedFor < LeaveExpiry
	case o.Final: // Servers remains the last configuration with this server
		p.HasLeft = p.HasLeft || p.Leaving
		return p.Leaving && !o.Leaving
	}
	return false
}

// RequestLeave must be persisted before the server asks the leader to remove it.
func (p *MemberState) RequestLeave() { p.Leaving = true }

// ConfirmLeave records the leader's answer that the removal is final.
func (p *MemberState) ConfirmLeave() { p.HasLeft = p.HasLeft || p.Leaving }
