package leader

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/fair"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// queuedRequest is a client's write or sync, from any server, as queued in fair.WriteScheduler. The rest of the leader treats
// time spent in that queue like network delay.
type queuedRequest struct {
	from    wire.ServerID
	message any
}

// onSubmit handles writes of this server's own clients.
func (l *Leader) onSubmit(c actor.Context, m *sessions.Submit) {
	m.Requests = l.clients.FilterWrites(m.Requests)
	l.scheduleWrite(c, queuedRequest{l.o.Zab.Self, m}, m.Requests)
}

// scheduleWrite proposes a connection's writes at once, or queues them until the fair scheduler selects their client.
func (l *Leader) scheduleWrite(c actor.Context, r queuedRequest, records []schema.Record) {
	if len(records) == 0 {
		return
	}
	last := &records[len(records)-1] // the first record may be a createSession, which has no auth identities
	w := fair.Write{Origin: r.from, Session: last.Session, Auth: last.Auth, Cost: fair.WriteCost(records), Contended: l.admission.IsContended()}
	if l.writes.Submit(w, r, l.admission.Policy(), l.now()) {
		l.dispatchRequest(c, r)
	}
	l.proceedQueued(c)
}

// scheduleSync processes a sync once the writes queued before it have been proposed. A sync that does not depend on
// those writes is processed at once.
func (l *Leader) scheduleSync(c actor.Context, r queuedRequest) {
	q, forwarded := r.message.(*peermsg.SyncRequest)
	noPendingWrites := forwarded && sessions.HasNoPendingWrites(q)
	if noPendingWrites || responder.CanOvertakeWrites(r.message) || l.writes.Barrier(r.from, r) {
		l.dispatchRequest(c, r)
	}
}

// flushWrites proposes all queued writes, and queues no later ones, because this server is about to stop accepting any.
func (l *Leader) flushWrites(c actor.Context) {
	l.writes.DisableLimit()
	l.proceedQueued(c)
}

func (l *Leader) proceedQueued(c actor.Context) {
	for l.writes.HasQueued() {
		r, ok := l.writes.Next(l.now())
		if !ok {
			return
		}
		l.dispatchRequest(c, r)
	}
}

func (l *Leader) dispatchRequest(c actor.Context, r queuedRequest) {
	before := l.zab.LastProposed()
	switch m := r.message.(type) {
	case *sessions.Submit:
		l.submit(c, l.sessions.FilterWrites(m.Requests, l.now()))
	case peermsg.PeerMessage:
		l.onRequest(c, r.from, m)
	default:
		l.step(c, zab.Sync{Token: m})
	}
	if last := l.zab.LastProposed(); last != before {
		l.writes.OnProposed(last)
		l.step(c, zab.Forwarded{From: r.from})
	} else {
		l.writes.OnProposed(0)
	}
}
