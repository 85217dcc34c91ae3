package peer

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/ensemble/link"
	"troupe/cluster/health"
	"troupe/wire"
)

// A link that this server does not need (node.Machine.NeedsLink) is optional. The other server may need it all the same:
// it may know of a promotion. So an optional link is started when the other server asks for it, and
// ends when it goes down, or when both servers call it optional.

// isOptional may be called by any goroutine.
func (p *Peer) isOptional(id wire.ServerID) bool {
	_, optional := p.optionalLinks.Load(id)
	return optional
}

// reviewOptionalLinks starts the links that have become necessary, and ends those that have become optional.
func (p *Peer) reviewOptionalLinks(c actor.Context) {
	if p.node.Stopped() {
		return
	}
	config := p.servers()
	for _, id := range config.AllServers() {
		switch needed := p.node.NeedsLink(config, id); {
		case id == p.o.Self:
		case needed && p.isOptional(id):
			p.optionalLinks.Delete(id)
			if p.links[id] == nil && !p.lacksAddress(id) {
				p.spawnLink(c, id)
			}
		case !needed && !p.isOptional(id):
			p.optionalLinks.Store(id, true)
			p.endOptionalLink(c, id)
		}
	}
}

// endOptionalLink takes a link down. If the other server needs it, that server asks for it again.
func (p *Peer) endOptionalLink(c actor.Context, id wire.ServerID) {
	if l := p.links[id]; l != nil && p.reachable[id] {
		c.Send(l, &link.Disconnect{Reason: "observers need no link to each other"})
	}
	p.dropUnneededLink(c, id)
}

func (p *Peer) onLinkRequested(c actor.Context, id wire.ServerID) {
	if p.links[id] == nil && p.isOptional(id) && !p.node.Stopped() {
		p.spawnLink(c, id)
		sendAfter(c, requestedLinkTimeout, &requestedLinkDue{id})
	}
}

// dropUnneededLink stops a link that is down, if it is optional or leads to a non-member.
func (p *Peer) dropUnneededLink(c actor.Context, id wire.ServerID) {
	isMember := slices.Contains(p.servers().AllServers(), id)
	isNeeded := isMember && !p.isOptional(id)
	if isNeeded || p.reachable[id] {
		return
	}
	if l := p.links[id]; l != nil {
		c.Stop(l)
		delete(p.links, id)
		p.senders.Set(id, nil)
	} else if !p.isOptional(id) {
		return // it was dropped before, and the network may have admitted that server again
	}
	if isMember {
		// No handshake would clear the warning, unless the server observes only until the ensemble has grown.
		if static := p.servers().Static; static == nil || !static.File.IsVoter(id) {
			p.o.Ensemble.SetPeerWarning(id, health.Reason{})
		}
		return
	}
	p.optionalLinks.Delete(id)
	p.o.Ensemble.ForgetAddress(id)
}
