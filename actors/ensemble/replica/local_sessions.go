package replica

import (
	"troupe/actors/internal/ensemble/clients"
	"troupe/wire"
)

// newLocalSessions returns a new table for this server's local sessions, or nil if local sessions are disabled.
func (r *Replica) newLocalSessions(self wire.ServerID) *clients.LocalSessions {
	cfg := r.o.Config
	m := r.o.Metrics
	if !cfg.UsesLocalSessions() {
		return nil
	}
	return clients.NewLocalSessions(clients.LocalOptions{Self: self, TickTime: cfg.TickTime, SessionPassword: passwords(cfg), Logger: r.o.Log,
		Events:      r.o.Events,
		ReportCount: func(n int) { m.Ensemble.LocalSessions.Store(int64(n)) },
		OnExpired:   func(n int) { m.SessionsExpired.Add(int64(n)) }})
}
