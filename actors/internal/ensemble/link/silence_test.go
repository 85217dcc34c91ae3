package link

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/wait"
	"troupe/cluster/backlog"
	"troupe/cluster/quorum"
	"troupe/cluster/silence"
	"troupe/wire"
)

// followWithoutTheThird makes a server of a pair keep its silent link for ten timeouts, as if server 1 led, and server 3 were down.
func (s *testServer) followWithoutTheThird(peer wire.ServerID) *Silences {
	return s.keepSilentLink(peer, 10)
}

func (s *testServer) keepSilentLink(peer wire.ServerID, timeouts time.Duration) (silences *Silences) {
	s.inside(peer, func(_ actor.Context, l *Link) {
		silences = NewSilences(silence.Options{Self: s.id, PeerTimeout: l.o.PeerTimeout, MaxSilence: timeouts * l.o.PeerTimeout})
		silences.SetRole(silence.Role{Leader: 1, Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}})
		l.o.Silences = silences
	})
	return silences
}

func TestSilence_LinkOutlastsAPausedPeerThatTheQuorumNeeds(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{stepped: true})
	silences := a.followWithoutTheThird(2)
	b.followWithoutTheThird(1)
	b.inside(1, func(_ actor.Context, l *Link) { l.peerConn.dropFrames(true) })
	for range 5 * silence.TicksPerTimeout {
		a.tick(2)
	}
	if got := a.net.Backlog(2); !silences.IsCutOff() || a.net.IsHeard(2) || got != (backlog.Estimate{IsSilent: true}) {
		t.Errorf("cut off %v, heard %v, backlog %+v; want a silent link without a backlog", silences.IsCutOff(), a.net.IsHeard(2), got)
	}
	b.inside(1, func(_ actor.Context, l *Link) { l.peerConn.dropFrames(false) })
	b.tickAndSettle(a)
	a.tickAndSettle(b)
	if silences.IsCutOff() || !a.net.IsHeard(2) || len(a.links[2].downs)+len(b.links[1].downs) > 0 {
		t.Error("the link has not resumed")
	}
	exchange(t, a, b)
}

// disableReconnecting leaves a link like that of the server with the higher id, which has no connection to continue.
func (s *testServer) disableReconnecting(peer wire.ServerID) {
	s.inside(peer, func(_ actor.Context, l *Link) { l.dialed = nil })
}

// dropFrames drops the frames before they get a number.
func (p *peerConn) dropFrames(drop bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.out.up = !drop
}

func TestSilence_LinkEndsAfterTheLimit(t *testing.T) {
	t.Parallel()
	const want = 10*silence.TicksPerTimeout + 1
	f, a, b := pair(t, setup{stepped: true})
	a.followWithoutTheThird(2)
	b.keepSilentLink(1, 100) // it learns from the heartbeats that it is not heard, and must not close first
	f.blackhole(2, 1, true)
	ticks := 0
	for ; len(a.links[2].downs) == 0 && ticks < 2*want; ticks++ {
		a.tick(2)
	}
	if ticks != want {
		t.Errorf("the link ends at tick %d, want %d", ticks, want)
	}
}

func TestSilence_RestartedPeerReplacesItsLinkWithoutATick(t *testing.T) {
	t.Parallel()
	f, a, b := pair(t, setup{stepped: true})
	a.followWithoutTheThird(2)
	a.disableReconnecting(2)
	b.dead.Store(true)
	f.freeze()
	b.inside(1, func(_ actor.Context, l *Link) { l.peerConn.dropFrames(true) })
	for range 2 * silence.TicksPerTimeout {
		a.tick(2)
	}
	restarted := f.start(t, 2, []wire.ServerID{1}, setup{timeout: time.Minute})
	awaitLinkUp(t, a, restarted)
}

func TestSilence_PeerThatHasMovedBehindNATReplacesItsLink(t *testing.T) {
	t.Parallel()
	f, a, b := pair(t, setup{stepped: true})
	a.keepSilentLink(2, 100_000)
	a.disableReconnecting(2)
	b.dead.Store(true)
	f.freeze()
	b.inside(1, func(_ actor.Context, l *Link) { l.peerConn.dropFrames(true) })
	o := from(map[wire.ServerID]string{2: "127.0.0.6"})
	o.timeout = time.Minute
	moved := f.start(t, 2, []wire.ServerID{1}, o)
	wait.Until(t, "the silent link ends", func() bool {
		a.tick(2)
		return len(a.links[2].downs) > 0
	})
	awaitLinkUp(t, a, moved)
}
