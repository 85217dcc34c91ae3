package session

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
)

// onEphemeralsChecked treats a refusal like a failed authentication. It is delayed, because libraries reconnect at once, and
// a series of refusals lets the session expire: see refused_logins.go.
func (s *Session) onEphemeralsChecked(c actor.Context, m *responder.EphemeralsChecked, do []connection.Effect) []connection.Effect {
	if m.UngrantedPath == "" {
		s.o.refusedLogins.forget(s.conn.Session())
		return s.conn.OnEphemeralsChecked(m, do)
	}
	s.noteRefusedLogin()
	self, root := c.Self(), c.ActorSystem().Root
	time.AfterFunc(s.authDelay(), func() { root.Send(self, &resumeRefused{m}) })
	return do
}
