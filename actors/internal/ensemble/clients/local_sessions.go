package clients

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/responder"
	"troupe/actors/inject"
	"troupe/actors/telemetry/event"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// LocalSessions are the sessions that only this server knows. Invariant: one actor owns them at a time: the leader or
// follower while it serves, the read-only role while there is no leader, and the peer in between. It is nil if local
// sessions are disabled.
type LocalSessions struct {
	LocalOptions
	local   *sessions.Local
	started time.Time
}

// LocalOptions configure LocalSessions.
type LocalOptions struct {
	Self            wire.ServerID
	TickTime        time.Duration
	SessionPassword func(wire.SessionID) []byte // derives a session's password from its id; may be nil
	ReportCount     func(sessions int)          // called by ReportMetrics with the number of sessions
	OnExpired       func(sessions int)          // called with the number of sessions that have expired together
	Logger          zerolog.Logger
	Events          *event.Bus
}

// NewLocalSessions returns an empty set of local sessions.
func NewLocalSessions(o LocalOptions) *LocalSessions {
	// An upper bound on the interval at which any role checks for expired sessions.
	every := max(ExpiryCheckInterval(o.TickTime), 2*sessions.TouchForwardInterval)
	h := &LocalSessions{LocalOptions: o, local: sessions.NewLocal(o.Self, every, 0, inject.Wall().UnixMilli()), started: time.Now()}
	h.local.Password = o.SessionPassword
	return h
}

// Now returns the monotonic time that is used for the timeouts of local sessions.
func (s *LocalSessions) Now() time.Duration {
	if s == nil {
		return 0
	}
	return time.Since(s.started)
}

// Sessions returns the underlying session table. The owning actor must call ReportMetrics after changing it.
func (s *LocalSessions) Sessions() *sessions.Local {
	if s == nil {
		return nil
	}
	return s.local
}

// MarkGlobal notes that the ensemble has created these sessions. Those that were local are global from now on.
func (s *LocalSessions) MarkGlobal(ids []wire.SessionID) { s.local.MarkGlobal(ids) }

// ReportMetrics publishes the number of sessions to the metrics.
func (s *LocalSessions) ReportMetrics() {
	if s != nil {
		s.ReportCount(s.local.Len())
	}
}

// ExpiryTimes returns when each session expires if its client stays silent, in Unix milliseconds.
func (s *LocalSessions) ExpiryTimes() map[wire.SessionID]int64 {
	if s == nil {
		return nil
	}
	return s.local.ExpiryTimes(s.Now(), inject.Wall().UnixMilli())
}

// ReportExpired reports expired local sessions to the tree, the log and the metrics.
func (s *LocalSessions) ReportExpired(c actor.Context, to *actor.PID, expired []wire.SessionID) {
	for _, id := range expired {
		c.Send(to, &responder.ExpireLocalSession{Session: id})
	}
	if s != nil && len(expired) > 0 {
		LogExpired(s.Events, &s.Logger, "local session expired", expired, s.local.JustExpired)
		s.OnExpired(len(expired))
	}
}
