package peer

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/reason"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
)

// A member that has lost both its disk and its membership configuration restarts as an empty standalone server. It
// cannot know that it belongs to an ensemble, and its clients see an empty tree (split brain). So the other members
// probe its client port while it has no link to them, and warn the operator.

const (
	standaloneCheckInterval = 5 * time.Second
	standaloneLogInterval   = time.Minute // minimum interval between warnings about the same server
)

func (p *Peer) checkStandalone(c actor.Context) {
	if p.o.Ensemble == nil {
		return
	}
	sendAfter(c, coalesce.Round(standaloneCheckInterval), &checkStandalone{})
}

func (p *Peer) onCheckStandalone(c actor.Context) {
	if p.node.Stopped() {
		return
	}
	p.checkStandalone(c)
	if !p.node.IsServing() {
		return
	}
	self := c.Self()
	root := c.ActorSystem().Root
	for _, id := range p.servers().AllServers() {
		if id == p.o.Self || p.reachable[id] || p.isOptional(id) {
			continue
		}
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), clientProbeTimeout)
			defer cancel()
			root.Send(self, &standaloneChecked{id, p.o.Ensemble.RunsStandalone(ctx, id)})
		}()
	}
}

func (p *Peer) onAnswered(m *standaloneChecked) {
	logged, known := p.standaloneMembers[m.peer]
	switch {
	case p.reachable[m.peer]:
	case !m.standalone && known:
		delete(p.standaloneMembers, m.peer)
		p.o.Ensemble.EndStandaloneWarning(m.peer)
	case m.standalone && time.Since(logged) >= standaloneLogInterval:
		p.standaloneMembers[m.peer] = time.Now()
		what := reason.SplitBrain.New(fmt.Sprintf("server %d, which runs standalone", m.peer))
		p.o.Ensemble.SetPeerWarning(m.peer, what)
		event.Event{Type: event.SplitBrain.AsWarning(), Detail: what.Text}.Emit(p.o.Events, p.o.Logger).Int64("peer", int64(m.peer)).Msg(what.Text)
	}
}
