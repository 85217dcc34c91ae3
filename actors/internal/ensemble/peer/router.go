package peer

import (
	"errors"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/config"
	"troupe/actors/internal/ensemble/elector"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/protoactor"
	"troupe/cluster/handshake"
	"troupe/cluster/origin"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// router passes what arrives on the link to one server to the role or to the peer actor. Its methods run on the link's
// goroutines, so it shares only atomics with the peer.
type router struct {
	from     wire.ServerID
	root     *actor.RootContext
	peer     *actor.PID
	role     *atomic.Pointer[actor.PID] // Peer.route
	ensemble Ensemble
	hello    atomic.Pointer[peermsg.Hello] // that of the current connection
	// pendingDisconnects counts the link's disconnects that the peer has not handled yet.
	pendingDisconnects atomic.Int32
}

func (p *Peer) spawnLink(c actor.Context, id wire.ServerID) {
	r := &router{from: id, root: c.ActorSystem().Root, peer: c.Self(), role: &p.route, ensemble: p.o.Ensemble}
	o := p.o.Ensemble.LinkOptions(id)
	p.withLineage(&o)
	o.OnHello = func(_ actor.Context, h peermsg.Hello) { r.tellPeer(&helloReceived{id, h}) }
	o.OnRejectedAsNonMember = func(actor.Context) { r.tellPeer(&rejectedAsNonMember{id}) }
	o.OnReachable = func(_ actor.Context, open bool) { r.tellPeer(&portStatus{id, open}) }
	o.IsOptional = func() bool { return p.isOptional(id) }
	o.IsStandby = func() bool { return p.status.Load().FollowsAnotherThan(id) }
	o.Silences = p.silences
	o.OnSilenceChanged = func() { r.tellPeer(&silenceChanged{}) }
	o.OnUp = r.onUp
	o.OnDown = r.onDown
	o.OnBandwidthProbe = func(c actor.Context, passed bool) { c.Send(c.Parent(), &bandwidthProbed{passed}) }
	o.Deliver = r.route
	p.senders.Set(id, o.Network.Sender(id))
	p.links[id] = p.spawn(c, "link", func() actor.Actor { return link.New(o) })
}

// route decodes a message of the other server. It goes straight to the role, which saves a hop on every write. Votes, and
// whatever arrives between two roles, go through Peer.onPeerMessage. An error breaks the link.
func (r *router) route(packed []byte) error {
	m, err := peermsg.UnpackMessage(packed)
	if err != nil {
		return err
	}
	info, joins := m.(*peermsg.FollowerInfo)
	if joins {
		hello := r.hello.Load()
		info.Listed = handshake.ListedRule(*hello)
		info.HasStandaloneData = origin.FromHello(*hello).At(info.LogPosition).Kind == origin.Standalone
	}
	_, votes := m.(*peermsg.Notification)
	if joins || votes { // check again, because this server may have received data since the handshake
		if err := r.ensemble.CheckUnrelatedData(*r.hello.Load()); err != nil {
			return err
		}
	}
	if role := r.directRoute(); votes || role == nil {
		r.tellPeer(&messageReceived{r.from, m})
	} else {
		protoactor.SendInline(r.root, role, received(r.from, m))
	}
	return nil
}

// directRoute returns the role actor to which the link may deliver messages directly, or nil if they must go through the
// peer. They must while a disconnect is pending: a role that has just started learns of it from the peer, and must do
// so before it gets a message from the next connection.
func (r *router) directRoute() *actor.PID {
	if r.pendingDisconnects.Load() > 0 {
		return nil
	}
	return r.role.Load()
}

func (r *router) tellPeer(m any) { r.root.Send(r.peer, m) }

func (r *router) onUp(_ actor.Context, h peermsg.Hello) {
	r.hello.Store(&h)
	r.tellPeer(&linkUp{
		peer: r.from, hello: h, processID: h.ProcessID, isLeader: h.SplitBrainInfo != nil && h.SplitBrainInfo.Leading,
		checksACLs: config.PeerEnforcesACLs(h.SharedSettings), lineage: h.SplitBrainInfo,
	})
}

func (r *router) onDown(_ actor.Context, why error) {
	down := r.notifyLinkDown()
	down.shutDown = errors.Is(why, link.ErrGoodbye) || errors.Is(why, link.ErrClosed)
	r.tellPeer(down)
}

// notifyLinkDown tells the role that the link is down. The router does that rather than the peer, so that the role sees
// the disconnect before any message from the next connection.
func (r *router) notifyLinkDown() *linkDown {
	told := r.directRoute()
	r.pendingDisconnects.Add(1)
	if told != nil {
		r.root.Send(told, &role.PeerDisconnected{Peer: r.from})
	}
	return &linkDown{peer: r.from, notified: told, pendingDisconnects: &r.pendingDisconnects}
}

func received(from wire.ServerID, m peermsg.PeerMessage) *role.Received {
	return &role.Received{From: from, Message: m}
}

// onPeerMessage handles a message of another server, or passes it on to the elector or the role.
func (p *Peer) onPeerMessage(c actor.Context, m *messageReceived) {
	pass, answer := p.node.Received(m.from, m.message)
	if n, ok := m.message.(*peermsg.Notification); ok {
		c.Send(p.elector, &elector.Received{From: m.from, Notification: n})
		p.reviewSilence(c)
	}
	if answer != nil {
		p.send(answer.To, answer.Message)
	}
	if pass {
		c.Send(p.role, received(m.from, m.message))
	}
}
