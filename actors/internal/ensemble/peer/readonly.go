package peer

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/inject"
	"troupe/actors/internal/ensemble/readonly"
)

// ReadOnlyOptions configures read-only mode, in which a server without a leader serves clients that accept a read-only server.
type ReadOnlyOptions struct {
	LeaderlessDelay time.Duration // time without a leader before read-only mode starts; 0 disables the mode
	OnStart         func()        // called when the server begins to serve reads
}

// Messages to the parent, the replica actor.
type (
	// ServingReadOnly says that Role serves read-only clients until there is a leader.
	ServingReadOnly struct{ Role *actor.PID }
)

// enterReadOnly enters read-only mode if this server has been without a leader for LeaderlessDelay.
func (p *Peer) enterReadOnly(c actor.Context) {
	if !p.node.EnterReadOnly(time.Since(p.unavailableSince)) {
		return
	}
	o := readonly.Options{Self: p.o.Self, Tree: p.o.Follower.Tree, LocalSessions: p.o.LocalSessions, WallMillis: inject.ServerTime(c).UnixMilli()}
	p.readOnly = p.spawn(c, "reader", func() actor.Actor { return readonly.New(o) })
	p.o.ReadOnlyOptions.OnStart()
	p.o.Logger.Warn().Str("code", "read_only").Dur("for_ms", time.Since(p.unavailableSince)).Msg("this server has no leader, and has entered read-only mode")
	c.Send(c.Parent(), &ServingReadOnly{Role: p.readOnly})
}

// leaveReadOnly leaves read-only mode when no leader or follower role takes over. It sends Suspended, which makes the
// gateway close the read-only connections, just as it does when a leader is elected.
func (p *Peer) leaveReadOnly(c actor.Context) {
	if p.readOnly != nil {
		c.Stop(p.readOnly)
	}
	p.suspend(c)
}

func (p *Peer) onTerminated(c actor.Context, m *actor.Terminated) {
	if p.readOnly != nil && m.Who.Equal(p.readOnly) {
		p.readOnly = nil
		p.perform(c, p.node.OnReadOnlyRoleStopped())
	}
}
