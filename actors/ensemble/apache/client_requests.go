package apache

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/apache"
	"troupe/cluster/sessions"
)

// forward sends a session's request to the old leader. After the takeover it goes to this ensemble's own leader or
// follower, which the session may not know yet.
func (f *Follower) forward(c actor.Context, m any) {
	_, isTouch := m.(*sessions.Touch)
	switch {
	case f.newRole != nil:
		c.Send(f.newRole, m)
		return
	case isTouch && f.leaderConn != nil: // it needs no answer, so it does not delay a rejoin
	case f.cutoverDone || f.rejoining:
		f.buffered = append(f.buffered, m)
		return
	}
	switch m := m.(type) {
	case *sessions.Submit:
		f.step(c, apache.Submit{Requests: m.Requests})
	case *sessions.Admit:
		f.step(c, apache.OpenSession{Admit: m})
	case *sessions.Touch:
		f.step(c, apache.TouchSession{Session: m.Session})
		m.Lease.Renew(m.At, time.Now()) // ZooKeeper's leader acknowledges no touch, so the lease covers only this server
	default:
		f.step(c, apache.Sync{Request: m})
	}
}

func (f *Follower) onNewRole(c actor.Context, m *RoleStarted) {
	f.newRole = m.Role
	for _, h := range f.buffered {
		c.Send(f.newRole, h)
	}
	f.buffered = nil
}
