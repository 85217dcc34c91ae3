package link

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/wait"
	"troupe/cluster/silence"
	"troupe/wire"
)

func (s *testServer) setStandby(peer wire.ServerID, standby bool) {
	s.inside(peer, func(_ actor.Context, l *Link) { l.o.IsStandby = func() bool { return standby } })
}

// tickAndSettle advances one server's clock, and waits until its heartbeat and any reply have been handled.
func (s *testServer) tickAndSettle(peer *testServer) {
	s.tick(peer.id)
	for _, way := range [][2]*testServer{{s, peer}, {peer, s}} {
		from, to := way[0], way[1]
		in := to.inbound(from.id)
		if in == nil {
			s.t.Fatal("the link is down")
		}
		wait.Until(s.t, "all frames have arrived", func() bool {
			in.mu.Lock()
			defer in.mu.Unlock()
			return in.received.Load() == from.net.peers.get(to.id).framesSent()
		})
		to.inside(from.id, func(actor.Context, *Link) {})
	}
}

func TestStandby_SendsFewerHeartbeats(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{stepped: true})
	a.setStandby(2, true)
	b.setStandby(1, true)
	for range 24 {
		a.tickAndSettle(b)
		b.tickAndSettle(a)
	}
	if got := a.net.peers.get(2).framesSent(); got != 6 {
		t.Errorf("%d heartbeats in 24 ticks, want 6", got)
	}
}

func TestStandby_KeepsTheLinkToAPeerWithAShorterTimeout(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{stepped: true})
	b.setStandby(1, true)
	for range 3 * silence.TicksPerTimeout { // all within one tick of server 2
		a.tickAndSettle(b)
	}
	if len(a.links[2].downs) > 0 {
		t.Errorf("the link went down: %v", <-a.links[2].downs)
	}
}

func TestStandby_ExtendsTheTimeoutOnlyUntilAnElection(t *testing.T) {
	t.Parallel()
	for electionAt, want := range map[int]int{5: 9, 10: 10, 99: 12} {
		f, a, _ := pair(t, setup{stepped: true})
		f.blackhole(2, 1, true)
		ticks := 0
		for len(a.links[2].downs) == 0 && ticks < 20 {
			ticks++
			a.setStandby(2, ticks < electionAt)
			a.tick(2)
		}
		if ticks != want {
			t.Errorf("with an election at tick %d, the link times out at tick %d, want %d", electionAt, ticks, want)
		}
	}
}
