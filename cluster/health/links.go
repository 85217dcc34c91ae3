package health

import (
	"slices"

	"troupe/wire"
)

// unlinkedPeers returns the servers to which a member has no connection, whichever of the two has told the leader so.
func (v View) unlinkedPeers(id wire.ServerID) (peers []wire.ServerID) {
	if v.Leader == wire.Nobody || !v.isFresh() {
		return nil
	}
	for _, l := range v.Faults.Links {
		switch id {
		case l.Server:
			peers = append(peers, l.Peer)
		case l.Peer:
			peers = append(peers, l.Server)
		}
	}
	slices.Sort(peers)
	return slices.Compact(peers)
}

// linkProblems describes the broken links between voters. Observers take no part in elections.
func (r Report) linkProblems() (problems []string) {
	voters := r.VoterIDs()
	for _, m := range r.Members {
		for _, peer := range m.Unlinked {
			if m.Voter && m.ID < peer && slices.Contains(voters, peer) {
				problems = append(problems, unlinkedMessage(m.ID, peer).Text)
			}
		}
	}
	return problems
}

func unlinkedMessage(a, b wire.ServerID) Message {
	return NewMessage("members_unlinked", "servers %d and %d are not connected to each other, and could not elect a leader together: "+
		"their logs have the cause, such as a firewall, a certificate or the quorum secret", a, b)
}

func nonMemberMessage(id wire.ServerID) Message {
	return NewMessage("non_member", "server %d follows the leader, but is not a member: add it with 'troupe ensemble add', or stop it", id)
}
