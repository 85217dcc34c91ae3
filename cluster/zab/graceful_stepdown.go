package zab

import (
	"cmp"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// A retiring leader drops the writes that reach it. A server of this release resubmits them to the next leader, but one of
// release 0.11.0 or earlier disconnects their clients. So before a planned step-down, the leader has those servers hold new
// writes for the next leader, and keeps proposing until all have confirmed that they forward no more. Cluster versions do not
// tell the releases apart, so all learners are asked, and those that resubmit confirm at once. Safety does not depend on the
// pause: until it retires, the leader is an ordinary leader, and a held write has never been sent.
//
// The pause leaves no trace in the log, so it does not wait for a cluster version: the leader asks every learner whose
// release understands PauseWrites. A learner of an earlier release keeps forwarding writes until the leader retires.
//
// Invariant: a pause is never cancelled. The leader retires within pauseTimeout, and the pause ends with each server's
// role.

// pauseTimeout is how long a leader waits for all servers to confirm the pause.
const pauseTimeout = 500 * time.Millisecond

// PauseClients announces the pause to the driver, which answers with ClientsPaused.
type PauseClients struct{}

func (PauseClients) effect() {}

// ClientsPaused says that the driver has submitted or forwarded the writes that it had before the pause.
type ClientsPaused struct{}

func (ClientsPaused) event() {}

// stepDownPause is the state of the pause that precedes a planned step-down.
type stepDownPause struct {
	started    bool
	deadline   time.Duration
	selfPaused bool   // this server's driver has sent ClientsPaused
	timedOut   bool   // the leader has stepped down before all servers confirmed the pause
	lastRound  uint64 // the heartbeat round that confirms delivery of the last commit; 0 before it starts
}

// pauseState says how far a learner has got with pausing its clients' writes before the leader steps down.
type pauseState int

const (
	notPaused pauseState = iota
	pauseRequested
	pauseConfirmed
)

// PausesWrites reports whether a server that supports cluster versions up to maxVersion takes part in the pause.
func PausesWrites(maxVersion uint8) bool {
	return maxVersion >= peermsg.MinClusterVersion(&peermsg.PauseWrites{})
}

// startHandover begins a planned step-down. Without a serving learner there is no next leader to hold writes for, and
// the leader retires at once.
func (t *tenure) startHandover(out []Effect) []Effect {
	switch {
	case t.handover.started:
		return out
	case len(t.servingServers()) == 1 || !PausesWrites(t.o.ClusterVersion):
		t.beginStepDown()
		return out
	}
	t.handover = stepDownPause{started: true, deadline: t.now + pauseTimeout}
	return append(out, PauseClients{}, FlushWithin{Delay: pauseTimeout, Timer: PauseTimer})
}

// noteStepDown records why the leader is about to step down, unless it has decided that already.
func (t *tenure) noteStepDown(cause peermsg.LeaveCause) {
	t.stepDownCause = cmp.Or(t.stepDownCause, cause, peermsg.LeaveHandover)
}

// beginStepDown stops accepting requests. The role ends once everything proposed is committed.
func (t *tenure) beginStepDown() {
	t.phase = steppingDown
	t.stepDownBeganAt = t.now
}

// continueHandover asks the serving learners to pause, including any that have joined meanwhile. It retires once all
// servers have confirmed and their requests have been proposed, or the deadline has passed.
func (l *Leader) continueHandover(out []Effect) []Effect {
	if !l.handover.started || l.phase != broadcasting {
		return out
	}
	confirmed := l.handover.selfPaused && len(l.pipeline.stalled) == 0
	for _, id := range l.joinOrder {
		n := l.learners[id]
		if n.stage != stageServing || !PausesWrites(n.info.ClusterVersion) {
			continue
		}
		if n.pause == notPaused {
			n.pause = pauseRequested
			out = append(out, Send{id, &peermsg.PauseWrites{JoinAttemptID: n.joinAttempt}})
		}
		confirmed = confirmed && n.pause == pauseConfirmed
	}
	if !confirmed && l.now < l.handover.deadline {
		return out
	}
	l.beginStepDown()
	l.handover.timedOut = !confirmed
	return append(out, FlushWithin{Timer: PauseTimer}) // the pending batch may have been waiting for more requests
}

// confirmLastCommit reports whether every serving learner has received the last commit, without which it cannot answer
// its clients. Having sent the commit is not enough, because a server that exits discards what its links have buffered.
// The learners have acknowledged all records, so their links have no backlog that a VerifyLeader could overtake, and the answer
// to one proves that the commit has arrived.
func (l *Leader) confirmLastCommit(out []Effect) (_ []Effect, confirmed bool) {
	if l.handover.lastRound == 0 {
		l.readIndex.round++
		l.handover.lastRound = l.readIndex.round
		l.Each(func(id wire.ServerID, join peermsg.JoinAttemptID) {
			out = append(out, Send{id, &peermsg.VerifyLeader{JoinAttemptID: join, Round: l.handover.lastRound}})
		})
	}
	for _, n := range l.learners {
		if n.stage == stageServing && n.confirmedRound < l.handover.lastRound {
			return out, false
		}
	}
	return out, true
}
