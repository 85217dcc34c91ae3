package sim

import (
	"time"

	"troupe/cluster/handshake"
	"troupe/cluster/origin"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// serverPair is the link between two servers. At any time it has one stream or none.
type serverPair struct {
	w               *world
	nodes           [2]*node
	blocked         [2]int // number of active faults that block messages to each side
	blockedSince    [2]time.Duration
	stream          *stream
	lastDeliveryAt  [2]time.Duration // delivery time of the last event to each side, which later ones must not overtake
	connecting      bool
	towards         [2]bottleneck    // the direction towards each side
	dropsLargeUntil [2]time.Duration // until when large packets to each side are lost
}

// stream is a TCP connection between two servers. Messages arrive in order until it breaks. The two sides may see it
// open and close at different times, but always in order with the messages.
type stream struct {
	pair          *serverPair
	ids           [2]wire.ServerID // the servers' ids when it was opened
	processes     [2]uint64
	hellos        [2]peermsg.Hello
	broken        bool
	lostAfter     [2]time.Duration         // once it is broken, nothing arrives at each server after this time
	heldMessages  [2][]peermsg.PeerMessage // messages held back while a side is blocked
	transmitters  [2]transmitter           // towards each side
	ends          [2]streamEnd
	hasHeartbeats bool
	isDead        bool    // its present connection will never deliver again
	isStalled     [2]bool // a large packet to each side is being retransmitted in vain, also on a new connection
	connections   int     // how often it has continued on a new connection
}

// side returns a server's index in the pair.
func (p *serverPair) side(n *node) int {
	if p.nodes[0] == n {
		return 0
	}
	return 1
}

// send sends a message over the sender's current stream. The message is lost if that stream is broken.
func (w *world) send(from *node, to wire.ServerID, m peermsg.PeerMessage) {
	s := from.streams[to]
	if s == nil || s.broken {
		return
	}
	if w.oneIn(4) {
		m = w.roundTrip(m)
	}
	if info, joins := m.(*peermsg.FollowerInfo); joins { // a real link fills in these fields from the peer's handshake (Hello)
		stamped := *info
		stamped.Listed = handshake.ListedRule(s.hellos[s.pair.side(from)])
		stamped.HasStandaloneData = origin.FromHello(s.hellos[s.pair.side(from)]).At(info.LogPosition).Kind == origin.Standalone
		m = &stamped
	}
	s.transmit(1-s.pair.side(from), m)
}

// propagate carries a message that has been transmitted, unless a fault blocks it.
func (s *stream) propagate(side int, m peermsg.PeerMessage) {
	if s.pair.w.now < s.pair.dropsLargeUntil[side] && len(s.pair.w.peerPacker.PackMessage(nil, m)) > largePacketBytes {
		s.isStalled[side] = true
	}
	if s.isHeld(side) || len(s.heldMessages[side]) > 0 {
		s.heldMessages[side] = append(s.heldMessages[side], m)
		return
	}
	s.deliver(side, m)
}

// deliver schedules the delivery of a message, after all earlier ones.
func (s *stream) deliver(side int, m peermsg.PeerMessage) {
	w := s.pair.w
	at := max(s.pair.lastDeliveryAt[side], w.now+w.params.networkLatency/4+w.randUpTo(w.params.networkLatency))
	if w.oneIn(50) {
		at += w.randUpTo(20 * w.params.networkLatency)
	}
	s.pair.lastDeliveryAt[side] = at
	to, from := s.pair.nodes[side], s.ids[1-side]
	inc := to.incarnation
	w.at(at, func() {
		if to.incarnation != inc || s.broken && w.now > s.lostAfter[side] {
			return
		}
		to.onHeartbeatsArrived(from, m)
		to.runUnlessPaused(inc, func() {
			if to.streams[from] == s {
				to.onPeerMessage(from, m)
			}
		})
	})
}

// sever breaks a connection between two servers. Side i notices the break after the delay seen[i].
func (s *stream) sever(seen [2]time.Duration) {
	if s.broken {
		return
	}
	w, p := s.pair.w, s.pair
	s.broken, p.stream, s.heldMessages = true, nil, [2][]peermsg.PeerMessage{}
	for side, n := range p.nodes {
		s.lostAfter[side] = w.now + w.randUpTo(seen[side])
		at := max(p.lastDeliveryAt[side], w.now+seen[side])
		p.lastDeliveryAt[side] = at
		inc, peer := n.incarnation, s.ids[1-side]
		w.at(at, func() {
			n.runUnlessPaused(inc, func() {
				if n.streams[peer] == s {
					n.onLinkDown(peer)
				}
			})
		})
	}
	p.reconnect()
}

// reconnect schedules a connection attempt, unless the servers are connected.
func (p *serverPair) reconnect() {
	if p.connecting || p.stream != nil {
		return
	}
	p.connecting = true
	p.w.at(max(p.w.now, p.lastDeliveryAt[0], p.lastDeliveryAt[1])+p.w.randBetween(time.Millisecond, 30*time.Millisecond), p.connect)
}

// connect opens a stream if the servers can reach and accept each other. Otherwise reconnect is called again when that
// may have changed.
func (p *serverPair) connect() {
	w := p.w
	p.connecting = false
	if p.stream != nil || p.blocked[0]+p.blocked[1] > 0 || !p.nodes[0].acceptsConnections() || !p.nodes[1].acceptsConnections() ||
		!w.quorumsIntersect(p.nodes[0], p.nodes[1]) || !w.mayLink(p.nodes[0], p.nodes[1]) {
		return
	}
	if p.nodes[0].hasStuckLinks() || p.nodes[1].hasStuckLinks() {
		return
	}
	isNeeded := p.nodes[0].needsLink(p.nodes[1]) || p.nodes[1].needsLink(p.nodes[0])
	if !isNeeded || !handshakeSucceeds(p.nodes[0], p.nodes[1]) {
		w.after(time.Second, p.reconnect)
		return
	}
	s := &stream{pair: p, ids: [2]wire.ServerID{p.nodes[0].id, p.nodes[1].id}, processes: [2]uint64{p.nodes[0].processID(), p.nodes[1].processID()}}
	s.hellos = [2]peermsg.Hello{p.nodes[0].quorumHello(), p.nodes[1].quorumHello()}
	p.stream = s
	for side, n := range p.nodes {
		at := max(p.lastDeliveryAt[side], w.now+w.randUpTo(w.params.networkLatency))
		p.lastDeliveryAt[side] = at
		inc, peer := n.incarnation, p.nodes[1-side].id
		w.at(at, func() {
			n.runUnlessPaused(inc, func() { n.onLinkUp(peer, s) })
		})
	}
}

// needsLink reports whether a server dials another.
func (n *node) needsLink(to *node) bool {
	if !n.isRunningMember() {
		return true
	}
	position := n.position()
	return n.machine.NeedsLink(position.LatestConfig(), to.id)
}

// block holds back all messages to one side of the link for d. The servers decide whether that ends the link.
func (p *serverPair) block(side int, d time.Duration) {
	w := p.w
	if p.blocked[side] == 0 {
		p.blockedSince[side] = w.now
	}
	p.blocked[side]++
	w.after(d, func() {
		p.blocked[side]--
		if p.blocked[side] > 0 {
			return
		}
		if s := p.stream; s != nil {
			s.resume(side, w.now-p.blockedSince[side])
		}
		p.reconnect()
	})
}

// eachLink calls f for the link between n and each other server.
func (w *world) eachLink(n *node, f func(*serverPair)) {
	for _, p := range w.pairs {
		if p.nodes[0] == n || p.nodes[1] == n {
			f(p)
		}
	}
}

// roundTrip encodes and decodes a message, as a real link does.
func (w *world) roundTrip(m peermsg.PeerMessage) peermsg.PeerMessage {
	got, err := peermsg.UnpackMessage(w.peerPacker.PackMessage(nil, m))
	if err != nil {
		w.fail(NoPanicOrDecodeError, "%T: %v", m, err)
		return m
	}
	return got
}
