package membership

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Admission decides which servers outside the membership get a link, and with it the data. Such a server can catch up
// before it is added, or learn of a reconfiguration that it has missed. It is not safe for concurrent use.
type Admission struct {
	ReconfigEnabled bool // any server may follow, as in ZooKeeper
	// PeersKnowSecret is true if every peer proves that it knows the quorum secret. A certificate proves only its host,
	// because the CA may also sign those of clients.
	PeersKnowSecret bool
	Former          Membership // see Start.Last

	// newcomers are the servers that were admitted for the secret, while they were empty. Once such a server has the
	// data, nothing else tells it from a removed one: both list themselves, and have stored rules that do not.
	newcomers []wire.ServerID
}

// maxNewcomers limits Admission.newcomers. The oldest is dropped first.
const maxNewcomers = 64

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
	// A server whose file names no former peer does not dial them. If one calls, this disk is no copy on another machine.
	if line, listed := a.Former.Server(h.Server); listed && v.Quorum.IsVoter(h.Server) && h.File.HasStoredRules {
		return line.QuorumAddress(), true
	}
	if !a.PeersKnowSecret {
		return "", false
	}
	isEmpty := h.StoredData.LastZxid == 0 && !h.File.HasStoredRules
	if isEmpty && !slices.Contains(a.newcomers, h.Server) {
		a.newcomers = append(a.newcomers[max(0, len(a.newcomers)+1-maxNewcomers):], h.Server)
	}
	// A voter asks as a non-member if this server has not learned its address yet.
	return h.Address, slices.Contains(a.newcomers, h.Server) || v.Quorum.IsVoter(h.Server)
}

// OnViewChanged forgets the newcomers that have become voters, so that a later edit can remove them.
func (a *Admission) OnViewChanged(v View) {
	a.newcomers = slices.DeleteFunc(a.newcomers, func(id wire.ServerID) bool { return v.Quorum.IsVoter(id) })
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
	return listed || slices.Contains(a.newcomers, peer)
}
