package sim

import (
	"fmt"

	"troupe/cluster/fair"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// scheduledWrites is the leader's fair.WriteScheduler in a run that schedules writes fairly.
type scheduledWrites struct {
	*fair.WriteScheduler[forwardedRequest]
	term    int  // the leadership (node.roleID) for which the scheduler was created
	polling bool // a report of applied writes to the scheduler is already scheduled
}

// forwardedRequest is a client's write or sync that has reached the leader, from any server.
type forwardedRequest struct {
	from    wire.ServerID
	message peermsg.PeerMessage
}

// schedule passes a client's request to the leader's session tracker, at once or when the fair scheduler admits it.
// Writes get random costs and client identities, because the real costs of the simulated load would never make the
// scheduler queue anything.
func (n *node) schedule(r forwardedRequest) {
	if !n.w.o.FairWriteScheduling {
		n.performSessionEffects(n.sessions.Received(r.from, r.message, n.now(), nil))
		return
	}
	if n.scheduler == nil || n.scheduler.term != n.roleID {
		n.scheduler = &scheduledWrites{WriteScheduler: fair.NewWriteScheduler[forwardedRequest](), term: n.roleID}
	}
	s, admitted := n.scheduler, true
	switch q := r.message.(type) {
	case *peermsg.SubmitRequest:
		client := []wire.ID{{Scheme: "ip", ID: fmt.Sprint("10.0.0.", n.w.rnd.IntN(3))}}
		w := fair.Write{Origin: r.from, Session: q.Requests[0].Session, Auth: client, Cost: 1 << n.w.rnd.IntN(12), Contended: true}
		admitted = s.Submit(w, r, &fair.Policy{}, n.now())
	case *peermsg.SyncRequest:
		admitted = sessions.HasNoPendingWrites(q) || s.Barrier(r.from, r)
	}
	if admitted {
		n.proceed(s, r)
	} else {
		n.w.result.QueuedWrites++
	}
	n.proceedQueued(s)
}

func (n *node) proceed(s *scheduledWrites, r forwardedRequest) {
	before := n.leader.LastProposed()
	n.performSessionEffects(n.sessions.Received(r.from, r.message, n.now(), nil))
	if n.roleID == s.term && n.leader.LastProposed() != before {
		s.OnProposed(n.leader.LastProposed())
	} else {
		s.OnProposed(0)
	}
}

// proceedQueued proposes the writes that the scheduler admits, and reports the applied zxid to the scheduler after a
// short delay.
func (n *node) proceedQueued(s *scheduledWrites) {
	for n.roleID == s.term {
		r, ok := s.Next(n.now())
		if !ok {
			break
		}
		n.proceed(s, r)
	}
	if s.polling || !s.HasWritesInFlight() {
		return
	}
	s.polling = true
	n.after(maxActorDelay+n.actorDelay(), func() { n.reportApplied(s) })
}

// reportApplied is an event of the leader, and so waits in its mailbox like the writes that it releases.
func (n *node) reportApplied(s *scheduledWrites) {
	if n.roleID != s.term || n.isRoleStuck(func() { n.reportApplied(s) }) {
		return
	}
	s.polling = false
	s.OnApplied(n.tree.AppliedZxid(), n.now())
	n.proceedQueued(s)
}
