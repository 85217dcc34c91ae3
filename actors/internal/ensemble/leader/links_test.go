package leader

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/wait"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/backlog"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// congestedLinks are links that all have a long backlog.
type congestedLinks struct{ measured, discarded chan wire.ServerID }

func (c congestedLinks) Backlog(to wire.ServerID) backlog.Estimate {
	select {
	case c.measured <- to:
	default:
	}
	return backlog.Estimate{Delay: time.Minute}
}

func (c congestedLinks) DiscardBacklog(to wire.ServerID) { c.discarded <- to }

func (congestedLinks) ProbeLinks(zab.ProbeLinks) ([]wire.ServerID, error) { return nil, nil }

func TestLeader_HearsOfABacklogAndDiscardsItAtItsEnd(t *testing.T) {
	const observer = 4
	links := congestedLinks{make(chan wire.ServerID, 1), make(chan wire.ServerID, 1)}
	h := actortest.New(t)
	senders, _ := h.FakePeerSenders(observer)
	o := Options{Links: links, Senders: senders, TickTime: 40 * time.Millisecond, Zab: zab.Options{Self: 1, QuorumTimeout: time.Hour},
		Position: zab.Position{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, LogIntact: true},
		OnStats:  func(zab.LeaderStats) {}, SampleMemory: func() zab.MemoryUsage { return zab.MemoryUsage{} }}
	h.Start("leader", func() actor.Actor { return New(o) })
	h.SendToActor(&role.Received{From: observer, Message: &peermsg.FollowerInfo{JoinAttemptID: 1}})
	wait.Receive(t, links.measured)
	h.SendToActor(&role.Shutdown{})
	if got := wait.Receive(t, links.discarded); got != observer {
		t.Errorf("the link to server %d is reset, want that to server %d", got, observer)
	}
}
