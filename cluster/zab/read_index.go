package zab

import (
	"troupe/wire"
	"troupe/wire/peermsg"
)

// readIndex holds the requests that wait until a quorum has verified this server's leadership, like ReadIndex in Raft.
type readIndex struct {
	*tenure
	sync     *synchronizer
	pipeline *pipeline
	reconfig *reconfigurer
	rollover *rollover

	round      uint64 // number of the latest heartbeat round that verifies the leadership
	inProgress bool   // the latest round still lacks a quorum of acknowledgements
	// Invariant: a round answers only requests that arrived before it started.
	current []verifyRequest // answered by the current round
	waiting []verifyRequest // requests that arrived during the current round, and wait for the next
}

// verifyRequest is a request that waits for a VerifyLeader round. It is either a client's sync, with the zxid that it must
// observe, or, if ticket is a *learner, the admission of a voter that may have lost its log.
type verifyRequest struct {
	ticket any
	zxid   wire.Zxid
}

// onSync records the last proposed zxid as the sync point and starts a round. A sync queues behind stalled requests,
// whose writes it must observe. A leader that is stepping down drops requests, so it also leaves later syncs to the
// next leader.
func (r *readIndex) onSync(e Sync, out []Effect) []Effect {
	switch {
	case len(r.pipeline.stalled) > 0:
		r.pipeline.stalled = append(r.pipeline.stalled, e)
		return out
	case r.phase == retiring:
		return out
	}
	r.waiting = append(r.waiting, verifyRequest{e.Token, r.pipeline.proposed})
	return r.startRound(out)
}

// startRound starts a VerifyLeader round if requests are waiting and no round is in progress.
func (r *readIndex) startRound(out []Effect) []Effect {
	if r.inProgress || len(r.waiting) == 0 || r.phase != broadcasting && r.phase != retiring {
		return out
	}
	r.inProgress, r.current, r.waiting = true, r.waiting, nil
	r.round++
	for _, id := range r.order {
		if n := r.learners[id]; n.voter && n.stage == serving {
			out = append(out, Send{id, &peermsg.VerifyLeader{JoinAttemptID: n.join, Round: r.round}})
		}
	}
	return r.finishRoundIfQuorum(out)
}

func (r *readIndex) onVerifyLeaderAck(n *learner, m *peermsg.VerifyLeaderAck, out []Effect) []Effect {
	n.confirmed = max(n.confirmed, m.Round)
	return r.reconfig.proposeChange(r.finishRoundIfQuorum(out))
}

// finishRoundIfQuorum completes the current round once a quorum has acknowledged it, and starts the next one.
func (r *readIndex) finishRoundIfQuorum(out []Effect) []Effect {
	if !r.inProgress || !r.hasQuorum(true, func(n *learner) bool { return n.stage == serving && n.confirmed == r.round }) {
		return out
	}
	asked := r.current
	r.inProgress, r.current = false, nil
	for _, a := range asked {
		if n, is := a.ticket.(*learner); is {
			out = r.sync.onLeadershipConfirmed(n, out)
		} else {
			out = append(out, SyncPoint{a.ticket, a.zxid})
		}
	}
	return r.startRound(r.rollover.finishIfQuorum(r.pipeline.advance(out)))
}

// continueRound continues a VerifyLeader round after the configuration has changed. It asks the voters that have not
// answered, including new ones, and checks whether the round already has a quorum.
func (r *readIndex) continueRound(out []Effect) []Effect {
	if !r.inProgress {
		return out
	}
	for _, id := range r.order {
		if n := r.learners[id]; n.voter && n.stage == serving && n.confirmed < r.round {
			out = append(out, Send{id, &peermsg.VerifyLeader{JoinAttemptID: n.join, Round: r.round}})
		}
	}
	return r.finishRoundIfQuorum(out)
}
