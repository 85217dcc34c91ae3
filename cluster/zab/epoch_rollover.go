package zab

import (
	"fmt"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// epochRollover moves the leader to the next epoch without an election, before the zxid counter overflows.
type epochRollover struct {
	*tenure
	pipeline *pipeline

	firstZxid      wire.Zxid  // zxid of the first record of this epoch, if a rollover began it
	nextEpoch      wire.Epoch // the next epoch during a rollover, otherwise 0
	acceptedStored bool       // this server has durably accepted the rollover epoch
}

// start asks the serving learners to accept the next epoch, before the zxid counter overflows.
func (r *epochRollover) start(out []Effect) []Effect {
	r.nextEpoch = r.epoch + 1
	r.acceptedStored = false
	out = append(out, SetAcceptedEpoch{r.nextEpoch})
	for _, id := range r.joinOrder {
		n := r.learners[id]
		n.acceptedNext = false
		if n.stage == stageServing {
			out = append(out, Send{id, &peermsg.EpochRollover{JoinAttemptID: n.joinAttempt, Epoch: r.nextEpoch}})
		}
	}
	return out
}

func (r *epochRollover) onAck(n *learner, m *peermsg.AckEpochRollover, out []Effect) []Effect {
	switch {
	case r.nextEpoch == 0 || m.Epoch != r.nextEpoch:
		return out
	case !m.OK && !n.isVoter:
		return out
	case !m.OK:
		return r.end(RoleEnded{Cause: peermsg.LeaveSuperseded,
			Reason: fmt.Sprintf("server %d has not accepted epoch %d", n.id, r.nextEpoch)}, out)
	}
	if n.stage == stageServing {
		n.acceptedNext = true
	}
	return r.finishIfQuorum(out)
}

// finishIfQuorum begins the next epoch once a quorum has accepted it. The epoch's first record is only a marker, and no
// client sees its zxid.
func (r *epochRollover) finishIfQuorum(out []Effect) []Effect {
	if r.phase != broadcasting || r.nextEpoch == 0 || r.config.Next != nil || !r.hasQuorum(r.acceptedStored, func(n *learner) bool { return n.acceptedNext }) {
		return out
	}
	out = r.pipeline.seal(out)
	r.epoch = r.nextEpoch
	r.nextEpoch = 0
	out = r.extendHistory(out)
	r.pipeline.pendingBatch = &Batch{}
	r.firstZxid = wire.MakeZxid(r.epoch, 0)
	r.pipeline.add(schema.Record{Op: wire.OpNewEpoch}, r.firstZxid)
	return append(r.pipeline.releaseStalled(out), Serve{r.epoch})
}
