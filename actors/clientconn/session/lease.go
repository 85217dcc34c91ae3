package session

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/sessions"
)

// Lease returns the lease of the client's session, or nil. Any goroutine may call it.
func (s *Session) Lease() *sessions.Lease { return s.conn.Lease() }

// mayReply reports whether the session's lease allows a reply. If not, it has closed the connection.
func (s *Session) mayReply(c actor.Context) bool {
	if s.conn.Lease() == nil {
		return true
	}
	do, allowed := s.conn.BeforeReply(time.Now(), nil)
	s.performActions(c, do)
	return allowed
}
