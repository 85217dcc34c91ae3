package zab

import (
	"troupe/wire"
	"troupe/wire/peermsg"
)

// learnerSet holds the learners that have joined a leader.
type learnerSet struct {
	joins    map[wire.ServerID]peermsg.JoinAttemptID // each connected server's latest join attempt
	learners map[wire.ServerID]*learner
	order    []wire.ServerID // learners in join order; iterating over it keeps simulations deterministic

	learnerLost bool // a learner has disconnected since the last ProgressReport
}

func newLearnerSet() learnerSet {
	return learnerSet{joins: make(map[wire.ServerID]peermsg.JoinAttemptID), learners: make(map[wire.ServerID]*learner)}
}

// Each calls f for the learners that serve clients.
func (s *learnerSet) Each(f func(wire.ServerID, peermsg.JoinAttemptID)) {
	for _, id := range s.order {
		if n := s.learners[id]; n.stage == serving {
			f(id, n.join)
		}
	}
}

// IsServing reports whether learner id is serving clients, and join identifies its current attempt to follow the leader.
func (s *learnerSet) IsServing(id wire.ServerID, join peermsg.JoinAttemptID) bool {
	n := s.learners[id]
	return n != nil && n.join == join && n.stage == serving
}
