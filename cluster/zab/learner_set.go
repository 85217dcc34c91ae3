package zab

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// learnerSet holds the learners that have joined a leader.
type learnerSet struct {
	joinAttempts map[wire.ServerID]peermsg.JoinAttemptID // each connected server's latest join attempt
	learners     map[wire.ServerID]*learner
	joinOrder    []wire.ServerID // learners in join order; iterating over it keeps simulations deterministic

	reportDue bool // the membership, or a server's state or faults, have changed since the last ProgressReport
}

func newLearnerSet() learnerSet {
	return learnerSet{joinAttempts: make(map[wire.ServerID]peermsg.JoinAttemptID), learners: make(map[wire.ServerID]*learner)}
}

// Learners returns the servers that have joined, whether they serve or not.
func (s *learnerSet) Learners() []wire.ServerID { return slices.Clone(s.joinOrder) }

// Each calls f for the learners that serve clients.
func (s *learnerSet) Each(f func(wire.ServerID, peermsg.JoinAttemptID)) {
	for _, id := range s.joinOrder {
		if n := s.learners[id]; n.stage == stageServing {
			f(id, n.joinAttempt)
		}
	}
}

// IsServing reports whether learner id is serving clients, and join identifies its current attempt to follow the leader.
func (s *learnerSet) IsServing(id wire.ServerID, join peermsg.JoinAttemptID) bool {
	n := s.learners[id]
	return n != nil && n.joinAttempt == join && n.stage == stageServing
}
