// Package readonly is the actor of read-only mode. While the server has no leader, it replaces the leader or follower
// for clients that accept a read-only server. Their sessions are kept by sessions.ReadOnlySessions: a local session continues when
// there is a leader again, and any other ends.
//
//	session --Admit, Submit, Touch--> readonly --Attach, RefuseSession, Redirect, expired sessions--> tree
package readonly

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/clients"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// tickInterval is how often the actor looks for sessions that have expired.
const tickInterval = 2 * sessions.TouchForwardInterval

// Messages that the actor sends to itself.
type (
	// tick triggers the check for expired sessions.
	tick struct{}
)

// Options configure a Role.
type Options struct {
	Self          wire.ServerID
	Tree          *actor.PID
	LocalSessions *clients.LocalSessions // the local sessions, owned by this actor; nil if they are disabled
	WallMillis    int64                  // wall clock, milliseconds since 1970
}

// Role is the actor that owns client sessions in read-only mode.
type Role struct {
	o        Options
	sessions *sessions.ReadOnlySessions
	started  time.Time
	timer    *time.Timer
}

// New returns a Role actor.
func New(o Options) *Role {
	r := &Role{o: o, started: time.Now()}
	r.sessions = sessions.NewReadOnlySessions(o.Self, o.LocalSessions.Sessions(), tickInterval, r.now(), o.WallMillis)
	return r
}

// now returns the monotonic time used for session timeouts.
func (r *Role) now() time.Duration {
	if r.o.LocalSessions != nil {
		return r.o.LocalSessions.Now()
	}
	return time.Since(r.started)
}

// Receive implements actor.Actor.
func (r *Role) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *sessions.Admit:
		answer := r.sessions.Admit(m, r.now())
		r.o.LocalSessions.ReportMetrics()
		clients.SendToTree(c, r.o.Tree, answer)
	case *sessions.Touch:
		r.sessions.Touch(m.Session, r.now())
	case *sessions.Submit:
		r.sessions.Submit(m)
		r.o.LocalSessions.ReportMetrics()
	case *tree.GetStats:
		c.RequestWithCustomSender(r.o.Tree, &tree.GetStats{Lists: m.Lists, LocalSessionExpiry: r.o.LocalSessions.ExpiryTimes()}, c.Sender())
	case tick:
		over := r.sessions.Tick(r.now())
		r.o.LocalSessions.ReportMetrics()
		r.o.LocalSessions.ReportExpired(c, r.o.Tree, over)
		r.scheduleTick(c)
	case *actor.Started:
		r.scheduleTick(c)
	case *actor.Stopping:
		r.timer.Stop()
	}
}

func (r *Role) scheduleTick(c actor.Context) {
	self := c.Self()
	root := c.ActorSystem().Root
	r.timer = time.AfterFunc(tickInterval, func() { root.Send(self, tick{}) })
}
