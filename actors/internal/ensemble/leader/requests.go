package leader

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/inject"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// onReceived handles a message from another server. Requests forwarded for that server's clients go to the write
// scheduler or the session state machine. Protocol messages go to the Zab state machine.
func (l *Leader) onReceived(c actor.Context, m *role.Received) {
	switch q := m.Message.(type) {
	case *peermsg.SubmitRequest:
		l.scheduleWrite(c, queuedRequest{m.From, q}, q.Requests)
		return
	case *peermsg.SyncRequest:
		l.scheduleSync(c, queuedRequest{m.From, q})
		return
	case *peermsg.OpenSessionRequest, *peermsg.TouchSessions, *peermsg.SessionMovedNotice:
		l.onRequest(c, m.From, q)
		return
	case *peermsg.ApplyLatency:
		l.writes.LearnerApplied(m.From, time.Duration(q.Nanos), l.now())
		return
	case *peermsg.SnapshotCredit:
		l.onCredit(m.From, q)
	}
	l.step(c, zab.Received{From: m.From, Message: m.Message, Now: l.now()})
}

// onRequest handles a request that a server sends on behalf of its clients.
func (l *Leader) onRequest(c actor.Context, from wire.ServerID, m peermsg.PeerMessage) {
	var room [4]sessions.Effect
	l.performSessions(c, l.sessions.Received(from, m, l.now(), room[:0]))
}

// onTouch handles the activity of one of this server's own clients, whose lease needs a quorum like any other.
func (l *Leader) onTouch(c actor.Context, m *sessions.Touch) {
	if l.clients.Touch(m.Session) {
		return
	}
	l.sessions.Touch(m.Session, l.now())
	if l.clients.AwaitRenewal(m) && !l.renewalTimer { // the next tick may be too late
		l.renewalTimer = true
		l.sendAfter(c, sessions.TouchForwardInterval, renewalDue{})
	}
}

func (l *Leader) renewLeases(c actor.Context) {
	if q := l.clients.RenewalRequest(time.Now()); q != nil {
		l.onRequest(c, l.o.Zab.Self, q)
	}
}

// performSessions performs the effects that the session state machine (sessions.Leader) has returned.
func (l *Leader) performSessions(c actor.Context, effects []sessions.Effect) {
	for _, f := range effects {
		switch f := f.(type) {
		case sessions.Propose:
			l.submit(c, f.Requests)
		case sessions.Expire:
			l.closeExpired(c, f.Sessions)
		case sessions.VerifyLeader:
			l.step(c, f.ZabEvent())
		case sessions.Send:
			if f.To == l.o.Zab.Self {
				l.clients.ForwardAnswer(c, f.Message)
			} else {
				l.outbox.Send(c, f.To, f.Message)
			}
		}
	}
}

func (l *Leader) submit(c actor.Context, records []schema.Record) {
	l.sessions.Sequences.Filter(records)
	l.step(c, zab.Submit{Requests: records, NowMillis: inject.ServerTime(c).UnixMilli()})
}

// onSyncPoint answers a sync request with the last zxid that had been proposed when the request arrived.
func (l *Leader) onSyncPoint(c actor.Context, f zab.SyncPoint) {
	if t, ok := f.Token.(*sessions.PendingRequest); ok {
		l.performSessions(c, l.sessions.OnLeaderVerified(t, f.Zxid, l.now(), nil))
		return
	}
	c.Send(l.o.Tree, &responder.AwaitZxid{Request: f.Token, Zxid: f.Zxid})
}
