package peer

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest"
	"troupe/actors/ensemble/role"
)

// TestPeer_LinkReportsDisconnectDirectlyToLeaderOrFollower: a link reports a disconnect directly to the role. If the
// report went through the peer, messages from the next connection could overtake it.
func TestPeer_LinkReportsDisconnectDirectlyToLeaderOrFollower(t *testing.T) {
	root := actor.NewActorSystem().Root
	got := make(chan any, 10)
	current := root.Spawn(actor.PropsFromFunc(func(c actor.Context) { got <- c.Message() }))
	p := New(Options{})
	if d := p.notifyLinkDown(root, 2, new(atomic.Int32)); d.peer != 2 || d.notified != nil {
		t.Errorf("without a role: got %+v, want peer 2 and nobody to tell", d)
	}
	p.route.Store(current)
	if d := p.notifyLinkDown(root, 2, new(atomic.Int32)); d.notified != current {
		t.Errorf("disconnect = %+v, want it sent to the current role", d)
	}
	for late := time.After(10 * time.Second); ; {
		select {
		case m := <-got:
			if lost, ok := m.(*role.PeerDisconnected); ok && lost.Peer == 2 {
				return
			}
		case <-late:
			t.Fatal("the role was not notified of the disconnect")
		}
	}
}

// TestPeer_LeaderOrFollowerSeesDisconnectBeforeReconnect: a link goes down before a role starts, and comes back before
// the peer has handled the disconnect. The role must learn of the disconnect first, or it would drop the server that
// has just joined.
func TestPeer_LeaderOrFollowerSeesDisconnectBeforeReconnect(t *testing.T) {
	s := actortest.New(t)
	current := s.NewRecorder("the role", nil)
	p, losses := New(Options{}), new(atomic.Int32)
	p.elector = s.NewRecorder("the elector", nil).PID
	lost := p.notifyLinkDown(actor.NewActorSystem().Root, 2, losses)
	p.role = current.PID
	p.route.Store(p.role)
	if p.directRoute(losses) != nil {
		t.Error("a join request can overtake the disconnect")
	}
	s.Start("peer", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			if m, ok := c.Message().(*linkDown); ok {
				p.onDown(c, m)
				c.Send(c.Parent(), p.directRoute(losses))
			}
		})
	})
	s.SendToActor(lost)
	if to := actortest.NextMessage[*actor.PID](s.Parent); to != p.role {
		t.Errorf("the link delivers to %v, want the role %v", to, p.role)
	}
	if m := actortest.NextMessage[*role.PeerDisconnected](current); m.Peer != 2 {
		t.Errorf("role got %+v, want the disconnect of peer 2", m)
	}
}
