package sim

import (
	"slices"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Each direction of a link has a bandwidth, which is unlimited until a fault lowers it. Simulated messages have some dozens of
// bytes, so some hundred bytes a second stand for a congested link.

const (
	// bypassDelay is how long an urgent message waits behind a backlog before a real link copies it.
	bypassDelay = 250 * time.Millisecond
	// maxTransmitTime keeps one large message from outlasting its fault.
	maxTransmitTime = time.Second
)

// transmitter is the queue of one direction of a stream.
type transmitter struct {
	queue       []*queuedMessage // the first one is being transmitted
	transmitted uint64           // bytes
}

type queuedMessage struct {
	message  peermsg.PeerMessage
	queuedAt time.Duration
	sent     bool
}

// transmit sends a message to one side, as fast as the bandwidth allows.
func (s *stream) transmit(side int, m peermsg.PeerMessage) {
	w, t := s.pair.w, &s.transmitters[side]
	if s.pair.bytesPerSecond[side] == 0 && len(t.queue) == 0 {
		s.propagate(side, m)
		return
	}
	q := &queuedMessage{message: m, queuedAt: w.now}
	t.queue = append(t.queue, q)
	if len(t.queue) == 1 {
		s.transmitNext(side)
	}
	if peermsg.IsUrgent(m) && s.hasBypass() {
		w.after(bypassDelay, func() {
			if !q.sent && !s.broken {
				s.propagate(side, w.roundTrip(m))
			}
		})
	}
}

func (s *stream) hasBypass() bool {
	return !s.pair.w.params.bypassFails && s.pair.nodes[0].hasLeases() && s.pair.nodes[1].hasLeases()
}

func (s *stream) transmitNext(side int) {
	w, t := s.pair.w, &s.transmitters[side]
	q := t.queue[0]
	size := len(w.peerPacker.PackMessage(nil, q.message))
	var takes time.Duration
	if rate := s.pair.bytesPerSecond[side]; rate > 0 {
		takes = min(time.Duration(size)*time.Second/time.Duration(rate), maxTransmitTime)
	}
	w.after(takes, func() {
		if s.broken {
			return
		}
		q.sent = true
		t.queue = t.queue[1:]
		t.transmitted += uint64(size)
		s.propagate(side, q.message)
		if len(t.queue) > 0 {
			s.transmitNext(side)
		}
	})
}

// throttle limits what one side of a link receives for d.
func (p *serverPair) throttle(side, bytesPerSecond int, d time.Duration) {
	p.bytesPerSecond[side] = bytesPerSecond
	p.w.after(d, func() { p.bytesPerSecond[side] = 0 })
}

func (w *world) drawBandwidth() int { return pick(w, []int{100, 300, 1000, 3000}) }

func slowDownlinkFault(w *world, n *node, d time.Duration) {
	rate := w.drawBandwidth()
	w.eachLink(n, func(p *serverPair) { p.throttle(p.side(n), rate, d) })
}

func slowUplinkFault(w *world, n *node, d time.Duration) {
	rate := w.drawBandwidth()
	w.eachLink(n, func(p *serverPair) { p.throttle(1-p.side(n), rate, d) })
}

// reportBacklogs tells a leader how its links are doing.
func (n *node) reportBacklogs() {
	if n.leader == nil || !n.hasLeases() {
		return
	}
	for _, id := range n.leader.Learners() {
		report := zab.LinkBacklog{Peer: id}
		if s := n.streams[id]; s != nil && !s.broken {
			t := &s.transmitters[1-s.pair.side(n)]
			report.TransferredBytes = t.transmitted
			if len(t.queue) > 0 {
				report.Delay = max(n.w.now-t.queue[0].queuedAt-tickInterval, 0)
			}
		}
		n.leader.Step(report, nil) // it has no effects
	}
}

func (n *node) resetLink(to wire.ServerID) {
	if s := n.streams[to]; s != nil {
		var seen [2]time.Duration
		seen[1-s.pair.side(n)] = n.w.randUpTo(n.w.params.peerTimeout)
		s.sever(seen)
	}
}

// probeLinks carries out a leader's probe, which only a link without a limit passes.
func (n *node) probeLinks(f zab.ProbeLinks) {
	result := zab.LinksProbed{From: f.From}
	if asked := n.streams[f.From]; asked != nil && !asked.broken && n.w.o.PlantedBug != KeepSlowLeader {
		from := asked.pair.nodes[1-asked.pair.side(n)]
		result.Reached = slices.DeleteFunc(slices.Clone(f.To), func(id wire.ServerID) bool {
			s := from.streams[id]
			isSlow := s != nil && s.pair.bytesPerSecond[1-s.pair.side(from)] > 0 && n.w.o.PlantedBug != ReplaceAnySlowLeader
			return s == nil || s.broken || isSlow
		})
	}
	takes := bypassDelay
	if len(result.Reached) < len(f.To) {
		takes += zab.ProbeTime
	}
	role := n.roleID
	n.after(takes, func() {
		if n.roleID == role {
			n.stepRole(result)
		}
	})
}
