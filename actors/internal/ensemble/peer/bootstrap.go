package peer

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/ensemble/elector"
	"troupe/cluster/election"
	"troupe/cluster/origin"
	"troupe/wire"
)

// bootstrapState is the peer's state while its log is empty and the ensemble may have to bootstrap.
type bootstrapState struct {
	servesWithoutThisServer map[wire.ServerID]bool // unconnected servers whose stored membership lacks this server
	probing                 map[wire.ServerID]bool // servers with a client port probe in flight
	seekingZooKeeper        map[wire.ServerID]bool // servers with an election port probe in flight
	awaited                 []wire.ServerID        // the silent voters for which the election waits
}

func newBootstrapState() bootstrapState {
	return bootstrapState{servesWithoutThisServer: make(map[wire.ServerID]bool), probing: make(map[wire.ServerID]bool),
		seekingZooKeeper: make(map[wire.ServerID]bool)}
}

// onHello processes the history and cluster id in another server's Hello, to detect a split brain or existing data. It
// runs even if the link to that server is then refused.
func (p *Peer) onHello(c actor.Context, m *helloReceived) {
	if l := m.hello.SplitBrainInfo; l != nil {
		p.perform(c, p.node.OnPeerLineage(p.localState(), *l, false))
	}
	if ensemble, hasData := m.hello.DataClusterID(); hasData {
		p.notePeerData(c, m.peer, ensemble)
	}
}

func (p *Peer) onProbeAnswered(c actor.Context, m *probeAnswered) {
	local := p.localState()
	if p.node.ProbeFindsData(local, m.address, m.lineage) {
		_, isListed := m.lineage.CommittedAddresses[p.o.Self]
		p.servesWithoutThisServer[m.lineage.Server] = m.lineage.Serving && m.lineage.ConfigVersion != 0 && !isListed
		p.awaitPeer(c, m.lineage.Server, false)
	}
	p.perform(c, p.node.OnProbeResult(local, m.address, m.lineage))
}

// notePeerData records that another server has data with the given cluster id.
func (p *Peer) notePeerData(c actor.Context, id wire.ServerID, ensemble string) {
	older, effects := p.node.PeerHasData(ensemble)
	p.awaitPeer(c, id, older)
	p.perform(c, effects)
}

// awaitPeer makes the elector delay the bootstrap for an unreachable server that has, or may have, data.
func (p *Peer) awaitPeer(c actor.Context, id wire.ServerID, older bool) {
	if !p.reachable[id] {
		c.Send(p.elector, &elector.PeerProbeResult{Peer: id, Listening: true, HasData: true, HasOlderData: older})
	}
}

// mayBootstrap reports whether this server, empty or formerly standalone, could begin a new ensemble.
func (p *Peer) mayBootstrap() bool {
	return p.node.MayBootstrap() || p.position.Origin().Kind == origin.Standalone
}

// clientProbeTimeout bounds a probe of one server's client port.
const clientProbeTimeout = 5 * time.Second

// probeClientPorts probes the client ports of the voters that have sent no notification, while this server might
// bootstrap an ensemble. Such a voter may be running standalone with data.
func (p *Peer) probeClientPorts(c actor.Context) {
	p.gatherEvidence(c)
	if !p.mayBootstrap() || p.o.Ensemble == nil || !p.servers().IsVoter(p.o.Self) {
		return
	}
	self := c.Self()
	root := c.ActorSystem().Root
	for _, id := range p.servers().AllVoters() {
		if id == p.o.Self || p.node.LastNotification(id) != nil || p.probing[id] {
			continue
		}
		p.probing[id] = true
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), clientProbeTimeout)
			defer cancel()
			hasData, alone := p.o.Ensemble.PeerHasData(ctx, id)
			root.Send(self, &clientPortProbed{id, hasData, alone})
		}()
	}
}

func (p *Peer) onAsked(c actor.Context, m *clientPortProbed) {
	delete(p.probing, m.peer)
	switch {
	case !m.hasData || p.node.LastNotification(m.peer) != nil:
	case m.standalone:
		p.notePeerData(c, m.peer, "")
	default: // the data may belong to this ensemble, so wait for that server's handshake
		p.awaitPeer(c, m.peer, false)
	}
}

func (p *Peer) onWaiting(c actor.Context, m *elector.Waiting) {
	p.node.OnWaiting(election.Waiting(*m))
	p.awaited = nil
	if m.Cause == origin.SilentVoters {
		p.awaited = m.Servers
	}
	p.gatherEvidence(c)
}

// clientWithData returns the zero value unless such a client has come.
func (p *Peer) clientWithData() origin.Client {
	if p.o.ClientWithData != nil {
		if client := p.o.ClientWithData(); client != nil {
			return *client
		}
	}
	return origin.Client{}
}

// gatherEvidence tells the elector what lengthens or ends its wait for the silent voters.
func (p *Peer) gatherEvidence(c actor.Context) {
	if p.node.MayBootstrap() && p.clientWithData() != (origin.Client{}) {
		c.Send(p.elector, &elector.ClientSawData{})
	}
	if p.position.Origin().Kind != origin.Imported {
		return
	}
	if p.o.TookOver {
		c.Send(p.elector, &elector.TookOver{})
		return
	}
	self := c.Self()
	root := c.ActorSystem().Root
	for _, id := range p.awaited {
		if !p.seekingZooKeeper[id] {
			p.seekingZooKeeper[id] = true
			go func() { root.Send(self, &elector.ZooKeeperProbed{Peer: id, Runs: p.o.Ensemble.RunsZooKeeper(id)}) }()
		}
	}
}
