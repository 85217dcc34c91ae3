package election

import (
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A server that was measured to be slow (StartElection.Slow) becomes a candidate only if no other server can lead. It
// needs no timer for that, because the notifications show whose log a quorum can follow.
//
// For example, server 3 of three is slow, and the leader, server 2, crashes. If the logs of servers 1 and 3 end at the same
// zxid, server 3 votes for server 1. If the log of server 3 is longer, it becomes a candidate as soon as server 1 has
// announced its position.

// standIfNeeded makes a slow server a candidate for the rest of this election, if the voters have no other. It never
// withdraws, because two slow servers would do so for each other without end.
func (e *Elector) standIfNeeded() {
	if !e.slow || e.ineligible || e.ownNotification.State != peermsg.Looking || !e.reachesQuorum() {
		return
	}
	for id, n := range e.peers {
		awaited := e.config.IsVoter(id) && isAboutToVote(n)
		if awaited || e.couldLead(id) {
			return
		}
	}
	e.slow = false
}

// abstains reports whether a slow server withholds its vote, which would elect a leader that fails in discovery. A server
// that reaches no quorum cannot tell, and the candidate may need its vote.
func (e *Elector) abstains() bool {
	return e.slow && e.reachesQuorum() && !e.couldLead(e.ownNotification.Leader)
}

// isAboutToVote reports whether a peer has just connected, or has yet to notice that its leader is gone.
func isAboutToVote(n *peermsg.Notification) bool {
	return n == nil || n.State == peermsg.Following
}

// couldLead reports whether a peer is a candidate, and a quorum of the servers in this election has no record that it lacks.
func (e *Elector) couldLead(id wire.ServerID) bool {
	candidate := e.peers[id]
	if candidate == nil || !candidate.Electable || candidate.State != peermsg.Looking {
		return false
	}
	canFollow := func(n *peermsg.Notification) bool {
		if n == nil || n.LostLog {
			return false
		}
		takesPart := n.State == peermsg.Looking || n.Leader == id
		return takesPart && quorum.ComparePositions(n.LogPosition, candidate.LogPosition) <= 0
	}
	followers := map[wire.ServerID]bool{e.self: canFollow(&e.ownNotification)}
	for peer, n := range e.peers {
		followers[peer] = canFollow(n)
	}
	return e.quorum.IsQuorum(followers)
}
