package membership

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Admission decides which servers outside the membership get a link, and with it the data. Such a server can catch up
// before it is added, or learn of a reconfiguration that it has missed.
type Admission struct {
	ReconfigEnabled bool // any server may follow, as in ZooKeeper
	// PeersKnowSecret is true if every peer proves that it knows the quorum secret. A certificate proves only its host,
	// because the CA may also sign those of clients.
	PeersKnowSecret bool
}

// Admit returns where to dial a non-member that asks for a link, if it may have one.
func (a *Admission) Admit(v View, h peermsg.Hello) (address string, admitted bool) {
	if a.ReconfigEnabled {
		return h.Address, true
	}
	if v.Source != FromStoredRules || h.File.Lines == "" {
		return "", false
	}
	if line, listed := v.lineInMembersFiles(h.Server); listed {
		return line.QuorumAddress(), true
	}
	return h.Address, a.PeersKnowSecret
}

// MayStayLinked reports whether a server that serves under the given leader keeps its link to a peer. A change of the
// voters needs the removed ones until it is over, and a removed leader is about to hand over.
func (a *Admission) MayStayLinked(v View, peer, leader wire.ServerID) bool {
	switch {
	case a.ReconfigEnabled, v.Source != FromStoredRules:
		return true
	case v.Quorum.Former != nil, peer == leader, slices.Contains(v.Quorum.AllServers(), peer):
		return true
	}
	_, listed := v.lineInMembersFiles(peer)
	return listed || a.PeersKnowSecret
}
