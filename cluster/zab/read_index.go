package zab

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// readIndex holds the requests that wait until a quorum has verified this server's leadership, like ReadIndex in Raft.
type readIndex struct {
	*tenure
	synchronizer *synchronizer
	pipeline     *pipeline
	reconfig     *reconfigurer
	rollover     *epochRollover

	round      uint64 // number of the latest heartbeat round that verifies the leadership
	inProgress bool   // the latest round still lacks a quorum of acknowledgements
	// Invariant: a round answers only requests that arrived before it started.
	inCurrentRound    []verifyRequest // answered by the current round
	awaitingNextRound []verifyRequest // requests that arrived during the current round, and wait for the next
}

// verifyRequest is a request that waits for a VerifyLeader round. It is a client's sync, with the zxid that it must
// observe, a ConfirmLeadership or, if requestContext is a *learner, the admission of a voter that may have lost its log.
type verifyRequest struct {
	requestContext any
	zxid           wire.Zxid
	isSync         bool
	sender         *learner // the learner that has sent the sync in its current join attempt, or nil
}

// onSync records the last proposed zxid as the sync point, and starts a round if it needs one. A sync queues behind
// stalled requests, whose writes it must observe. A leader that is stepping down drops requests, so it also leaves later
// syncs to the next leader.
func (r *readIndex) onSync(e Sync, out []Effect) []Effect {
	switch {
	case len(r.pipeline.stalled) > 0:
		r.pipeline.stalled = append(r.pipeline.stalled, e)
		return out
	case r.phase == steppingDown:
		return out
	}
	request := verifyRequest{requestContext: e.Token, zxid: r.pipeline.proposed, isSync: true}
	if n := r.learners[e.From]; n != nil && n.joinAttempt == e.JoinID {
		if r.isQuorumWithLeader(n) {
			return append(r.answerQueuedSyncs(n, out), SyncPoint{e.Token, request.zxid})
		}
		n.hasQueuedSyncs = true
		request.sender = n
	}
	r.awaitingNextRound = append(r.awaitingNextRound, request)
	return r.startRound(out)
}

// isQuorumWithLeader reports whether a learner's syncs need no round.
//
// A sync must observe the writes that were acknowledged before its client asked. Its sender still followed this leader
// after that, as a VerifyLeaderAck would show, and this server still leads. If the two are a quorum, no later leader was
// established when the client asked, however long the request has been delayed since. A role that has ended may still
// send a sync, but gets no more messages once its server takes part in an election.
//
// The sender proves nothing for the syncs of other servers, whose clients may have asked later.
func (r *readIndex) isQuorumWithLeader(sender *learner) bool {
	return sender.stage == stageServing && r.hasQuorum(true, func(n *learner) bool { return n == sender })
}

// answerQueuedSyncs answers the syncs that a learner sent before it became a quorum with the leader, such as an observer
// that has just been promoted. A later sync must not overtake them, because clients get their replies in this order.
func (r *readIndex) answerQueuedSyncs(sender *learner, out []Effect) []Effect {
	if !sender.hasQueuedSyncs {
		return out
	}
	sender.hasQueuedSyncs = false
	isFromSender := func(q verifyRequest) bool { return q.sender == sender }
	for _, q := range slices.Concat(r.inCurrentRound, r.awaitingNextRound) {
		if isFromSender(q) {
			out = append(out, SyncPoint{q.requestContext, q.zxid})
		}
	}
	r.inCurrentRound = slices.DeleteFunc(r.inCurrentRound, isFromSender)
	r.awaitingNextRound = slices.DeleteFunc(r.awaitingNextRound, isFromSender)
	return out
}

func (r *readIndex) onConfirmLeadership(e ConfirmLeadership, out []Effect) []Effect {
	r.awaitingNextRound = append(r.awaitingNextRound, verifyRequest{requestContext: e.Token})
	return r.startRound(out)
}

// startRound starts a VerifyLeader round if requests are waiting and no round is in progress.
func (r *readIndex) startRound(out []Effect) []Effect {
	established := r.phase == broadcasting || r.phase == steppingDown
	if r.inProgress || len(r.awaitingNextRound) == 0 || !established {
		return out
	}
	r.inProgress = true
	r.inCurrentRound = r.awaitingNextRound
	r.awaitingNextRound = nil
	r.round++
	for _, id := range r.joinOrder {
		if n := r.learners[id]; n.isVoter && n.stage == stageServing {
			out = append(out, Send{id, &peermsg.VerifyLeader{JoinAttemptID: n.joinAttempt, Round: r.round}})
		}
	}
	return r.finishRoundIfQuorum(out)
}

func (r *readIndex) onVerifyLeaderAck(n *learner, m *peermsg.VerifyLeaderAck, out []Effect) []Effect {
	n.confirmedRound = max(n.confirmedRound, m.Round)
	return r.reconfig.proposeChange(r.finishRoundIfQuorum(out))
}

// finishRoundIfQuorum completes the current round once a quorum has acknowledged it, and starts the next one.
func (r *readIndex) finishRoundIfQuorum(out []Effect) []Effect {
	if !r.inProgress || !r.hasQuorum(true, func(n *learner) bool { return n.stage == stageServing && n.confirmedRound == r.round }) {
		return out
	}
	asked := r.inCurrentRound
	r.inProgress = false
	r.inCurrentRound = nil
	for _, a := range asked {
		if n, is := a.requestContext.(*learner); is {
			out = r.synchronizer.onLeadershipConfirmed(n, out)
		} else {
			out = append(out, SyncPoint{a.requestContext, a.zxid})
		}
	}
	return r.startRound(r.rollover.finishIfQuorum(r.pipeline.advanceCommit(out)))
}

// continueRound continues a VerifyLeader round after the configuration has changed. It asks the voters that have not
// answered, including new ones, and checks whether the round already has a quorum.
func (r *readIndex) continueRound(out []Effect) []Effect {
	if !r.inProgress {
		return out
	}
	for _, id := range r.joinOrder {
		if n := r.learners[id]; n.isVoter && n.stage == stageServing && n.confirmedRound < r.round {
			out = append(out, Send{id, &peermsg.VerifyLeader{JoinAttemptID: n.joinAttempt, Round: r.round}})
		}
	}
	return r.finishRoundIfQuorum(out)
}
