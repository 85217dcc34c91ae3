package zab

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// readIndex holds the requests that wait until a quorum has verified this server's leadership, like ReadIndex in Raft.
//
// Rounds overlap, so a request waits for one round trip, however many others are in progress. An acknowledgement also counts
// for all earlier rounds: it shows that its sender still followed this leader after they had started.
type readIndex struct {
	*tenure
	synchronizer *synchronizer
	pipeline     *pipeline
	reconfig     *reconfigurer
	rollover     *epochRollover

	round uint64 // number of the latest heartbeat round that verifies the leadership
	// Invariant: a round answers only requests that arrived before it started.
	waiting []verifyRequest // in the order of their arrival
}

// verifyRequest is a request that waits for a VerifyLeader round. It is a client's sync, with the zxid that it must
// observe, a ConfirmLeadership or, if requestContext is a *learner, the admission of a voter that may have lost its log.
type verifyRequest struct {
	requestContext any
	zxid           wire.Zxid
	isSync         bool
	round          uint64   // the first round that started after the request had arrived; 0 until then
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
	return r.verify(request, out)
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
	for _, q := range r.waiting {
		if isFromSender(q) {
			out = append(out, SyncPoint{q.requestContext, q.zxid})
		}
	}
	r.waiting = slices.DeleteFunc(r.waiting, isFromSender)
	return out
}

// verify queues a request. If others are waiting, its round starts at the next Flush, so that a burst of requests shares one.
func (r *readIndex) verify(q verifyRequest, out []Effect) []Effect {
	r.waiting = append(r.waiting, q)
	if len(r.waiting) > 1 {
		return out
	}
	return r.startRound(out)
}

// inProgress reports whether a request waits for a round that has started.
func (r *readIndex) inProgress() bool { return len(r.waiting) > 0 && r.waiting[0].round != 0 }

// startRound starts a VerifyLeader round for the requests that have none yet.
func (r *readIndex) startRound(out []Effect) []Effect {
	established := r.phase == broadcasting || r.phase == steppingDown
	if len(r.waiting) == 0 || r.waiting[len(r.waiting)-1].round != 0 || !established {
		return out
	}
	r.round++
	for i := len(r.waiting) - 1; i >= 0 && r.waiting[i].round == 0; i-- {
		r.waiting[i].round = r.round
	}
	return r.continueRound(out)
}

func (r *readIndex) onVerifyLeaderAck(n *learner, m *peermsg.VerifyLeaderAck, out []Effect) []Effect {
	n.confirmedRound = max(n.confirmedRound, m.Round)
	if n.hasSkippedRound && r.inProgress() {
		out = r.ask(n, out)
	}
	return r.reconfig.proposeChange(r.answerVerified(out))
}

// answerVerified answers the requests whose round, or a later one, a quorum has acknowledged.
func (r *readIndex) answerVerified(out []Effect) []Effect {
	var verified uint64
	for r.inProgress() {
		q := r.waiting[0]
		if q.round > verified && !r.hasQuorum(true, func(n *learner) bool { return n.stage == stageServing && n.confirmedRound >= q.round }) {
			break
		}
		verified = q.round
		r.waiting = dropFirst(r.waiting)
		if n, is := q.requestContext.(*learner); is {
			out = r.synchronizer.onLeadershipConfirmed(n, out)
		} else {
			out = append(out, SyncPoint{q.requestContext, q.zxid})
		}
	}
	if verified == 0 {
		return out
	}
	return r.rollover.finishIfQuorum(r.pipeline.advanceCommit(out))
}

// continueRound asks the voters that have not acknowledged the latest round, and answers the requests that already have a
// quorum. A change of the configuration can affect both.
func (r *readIndex) continueRound(out []Effect) []Effect {
	if !r.inProgress() {
		return out
	}
	for _, id := range r.joinOrder {
		out = r.ask(r.learners[id], out)
	}
	return r.answerVerified(out)
}

// maxRoundLag is how many verified rounds a voter may have left unacknowledged, and still get overlapping rounds.
const maxRoundLag = 16

// ask asks a voter to acknowledge the latest round, unless it has done so. A round must be in progress.
//
// A voter that lags behind the quorum gets one round at a time. The faster voters set the pace, and 3,000 rounds a second
// would fill a link of 2 Mbit/s, so that the voter's proposals wait, and the queue on this server grows.
func (r *readIndex) ask(n *learner, out []Effect) []Effect {
	if !n.isVoter || n.stage != stageServing || n.confirmedRound >= r.round {
		return out
	}
	lags := n.confirmedRound+maxRoundLag+1 < r.waiting[0].round
	hasBacklog := n.link.Delay > 0 // the rounds then bypass the backlog and do not lag, but still add to it
	n.hasSkippedRound = (lags || hasBacklog) && n.confirmedRound < n.askedRound
	if n.hasSkippedRound {
		return out
	}
	n.askedRound = r.round
	return append(out, Send{n.id, &peermsg.VerifyLeader{JoinAttemptID: n.joinAttempt, Round: r.round}})
}
