package peer

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/actortest"
	"troupe/actors/internal/ensemble/role"
)

// TestPeer_LinkReportsDisconnectDirectlyToLeaderOrFollower: a link reports a disconnect directly to the role. If the
// report went through the peer, messages from the next connection could overtake it.
func TestPeer_LinkReportsDisconnectDirectlyToLeaderOrFollower(t *testing.T) {
	root := actor.NewActorSystem().Root
	got := make(chan any, 10)
	current := root.Spawn(actor.PropsFromFunc(func(c actor.Context) { got <- c.Message() }))
	p := New(Options{})
	newRouter := func() *router { return &router{from: 2, root: root, role: &p.route} }
	if d := newRouter().notifyLinkDown(); d.peer != 2 || d.notified != nil {
		t.Errorf("without a role: got %+v, want peer 2 and nobody to tell", d)
	}
	p.route.Store(current)
	if d := newRouter().notifyLinkDown(); d.notified != current {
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
	p := New(Options{})
	r := &router{from: 2, root: actor.NewActorSystem().Root, role: &p.route}
	p.elector = s.NewRecorder("the elector", nil).PID
	lost := r.notifyLinkDown()
	p.role = current.PID
	p.route.Store(p.role)
	if r.directRoute() != nil {
		t.Error("a join request can overtake the disconnect")
	}
	s.Start("peer", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			if m, ok := c.Message().(*linkDown); ok {
				p.onDown(c, m)
				c.Send(c.Parent(), r.directRoute())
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
