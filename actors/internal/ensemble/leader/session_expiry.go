package leader

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/clients"
	"troupe/actors/telemetry/expiries"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// expiryQueue holds expired sessions that are not closed yet. They are closed in batches, whose size the tree actor
// chooses, so that a mass expiry with many ephemerals does not block clients' writes.
type expiryQueue struct {
	sessions      []wire.SessionID
	batchInFlight bool // a batch of session closes is in progress
}

// onExpiring handles the messages about sessions that expire.
func (l *Leader) onExpiring(c actor.Context, m any) {
	switch m := m.(type) {
	case *ExpireSessions:
		l.onExpire(c, m)
	case *responder.ExpiryBatch:
		l.onExpiryBatch(c, m)
	case *tree.Drained: // the previous batch of session closes has been applied
		l.expiring.batchInFlight = false
		l.closeNextExpired(c)
	}
}

// closeExpired proposes to close expired sessions.
func (l *Leader) closeExpired(c actor.Context, expired []wire.SessionID) {
	if len(expired) == 0 {
		return
	}
	clients.LogExpired(l.o.Events, &l.o.Logger, "session expired", expired, func(id wire.SessionID) sessions.Expired {
		e, _ := l.sessions.JustExpired(id)
		return e
	})
	for _, id := range expired {
		e, serverStayed := l.sessions.JustExpired(id)
		l.o.Expiries.Decided(id, expiries.Decision{Generation: e.Generation, Server: e.Server, TimeoutMillis: e.Timeout.Milliseconds(),
			ServerLeft: !serverStayed})
	}
	l.o.OnExpired(len(expired))
	l.expiring.sessions = append(l.expiring.sessions, expired...)
	l.closeNextExpired(c)
}

func (l *Leader) closeNextExpired(c actor.Context) {
	if x := &l.expiring; !x.batchInFlight && len(x.sessions) > 0 {
		x.batchInFlight = true
		c.Request(l.o.Tree, &responder.SizeExpiryBatch{Sessions: x.sessions})
	}
}

// onExpiryBatch proposes to close the next batch of expired sessions.
func (l *Leader) onExpiryBatch(c actor.Context, m *responder.ExpiryBatch) {
	x := &l.expiring
	next := x.sessions[:m.Sessions]
	x.sessions = x.sessions[m.Sessions:]
	l.submit(c, sessions.CloseSessionRecords(next))
	c.Send(l.o.Tree, &responder.AwaitZxid{Request: &tree.Drain{Actor: c.Self()}, Zxid: l.zab.LastProposed()})
}

func (l *Leader) onExpire(c actor.Context, m *ExpireSessions) {
	over := l.sessions.Expire(m.Session, m.MaxTimeout, l.tickInterval)
	l.closeExpired(c, over)
	c.Respond(&Expired{Sessions: over, NotReady: !l.sessions.IsInitialized()})
}
