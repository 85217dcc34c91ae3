package sim

import (
	"time"

	"troupe/cluster/backlog"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Like a real link, a stream carries frames and heartbeats in one queue for each direction, and a server knows of these
// queues only what its backlog.Estimator tells it. To save events, that begins when the stream first meets a limit.

const (
	heartbeatInterval = 125 * time.Millisecond
	heartbeatBytes    = 24
	// sideConnectionTime is how long it takes to open a second connection through a congested port.
	sideConnectionTime = 250 * time.Millisecond
)

// transmitter is one direction of a stream.
type transmitter struct {
	queue  []frame               // the first one is being transmitted
	urgent []peermsg.PeerMessage // the urgent messages in the queue that have not been copied

	// The sender's state.
	estimator backlog.Estimator
	estimate  backlog.Estimate

	// The receiver's state.
	receivedFrames, receivedBytes uint64
}

type frame struct {
	bytes     int
	onArrival func()
}

// transmit sends a message to one side, as fast as the bandwidth allows.
func (s *stream) transmit(side int, m peermsg.PeerMessage) {
	if _, limited := s.pair.routeTo(side).share(); limited && !s.hasHeartbeats {
		s.hasHeartbeats = true
		s.sendHeartbeats(0)
		s.sendHeartbeats(1)
	}
	if !s.hasHeartbeats {
		s.propagate(side, m)
		return
	}
	w := s.pair.w
	t := &s.transmitters[side]
	size := len(w.peerPacker.PackMessage(nil, m)) * w.params.messageWeight
	for ; size > backlog.MaxFrameBytes; size -= backlog.MaxFrameBytes {
		s.sendFrame(side, backlog.MaxFrameBytes, func() {})
	}
	s.sendFrame(side, size, func() {
		if len(t.urgent) > 0 && t.urgent[0] == m {
			t.urgent = t.urgent[1:]
		}
		s.propagate(side, m)
	})
	if peermsg.IsUrgent(m) && s.hasBypass() {
		t.urgent = append(t.urgent, m)
		s.expedite(side)
	}
}

func (s *stream) hasBypass() bool {
	return !s.pair.w.params.bypassFails && s.pair.nodes[0].hasLeases() && s.pair.nodes[1].hasLeases()
}

// expedite sends copies of the urgent messages ahead, if the sender sees a backlog.
func (s *stream) expedite(side int) {
	t := &s.transmitters[side]
	if t.estimate.Delay == 0 {
		return
	}
	for _, m := range t.urgent {
		s.propagate(side, s.pair.w.roundTrip(m))
	}
	t.urgent = nil
}

func (s *stream) sendFrame(side, bytes int, onArrival func()) {
	t := &s.transmitters[side]
	t.estimator.OnSent(bytes)
	t.queue = append(t.queue, frame{bytes, onArrival})
	if len(t.queue) == 1 {
		s.transmitNext(side)
	}
}

func (s *stream) transmitNext(side int) {
	t := &s.transmitters[side]
	f := t.queue[0]
	onSegment := func(bytes int) bool {
		t.receivedBytes += uint64(bytes)
		return !s.broken
	}
	s.pair.w.transfer(s.pair.routeTo(side), f.bytes, onSegment, func() {
		t.queue = t.queue[1:]
		t.receivedFrames++
		f.onArrival()
		if len(t.queue) > 0 {
			s.transmitNext(side)
		}
	})
}

// sendHeartbeats periodically tells one side how many of its frames have arrived, and updates the other side's estimate.
func (s *stream) sendHeartbeats(side int) {
	if s.broken {
		return
	}
	w := s.pair.w
	sender := s.pair.nodes[1-side]
	out := &s.transmitters[side]
	in := &s.transmitters[1-side]
	confirmed := in.receivedFrames
	s.sendFrame(side, heartbeatBytes, func() {
		if s.pair.blocked[side] == 0 {
			w.after(w.params.networkLatency, func() { in.estimator.OnConfirmed(confirmed) })
		}
	})
	out.estimate = out.estimator.Tick(sender.now(), heartbeatInterval, in.receivedBytes)
	s.expedite(side)
	sender.after(heartbeatInterval, func() { s.sendHeartbeats(side) })
}

// reportBacklogs tells a leader how its links are doing.
func (n *node) reportBacklogs() {
	if n.leader == nil || !n.hasLeases() {
		return
	}
	for _, id := range n.leader.Learners() {
		var e backlog.Estimate
		if s := n.streams[id]; s != nil && !s.broken {
			e = s.transmitters[1-s.pair.side(n)].estimate
		}
		if s := n.streams[id]; s != nil && s.ends[s.pair.side(n)].isSilent {
			e = backlog.Estimate{IsSilent: n.w.o.PlantedBug != ExpireSessionsWithoutQuorum}
		}
		n.leader.Step(zab.LinkBacklog{Peer: id, Estimate: e}, nil) // it has no effects
	}
}

func (n *node) resetLink(to wire.ServerID) {
	if s := n.streams[to]; s != nil {
		if s.transmitters[1-s.pair.side(n)].estimate.Delay < time.Second {
			n.tracef("resets its link to %d before that shows a delay", to)
		}
		var seen [2]time.Duration
		seen[1-s.pair.side(n)] = n.w.randUpTo(n.w.params.peerTimeout)
		s.sever(seen)
	}
}

// probeLinks carries out a leader's probe, whose bytes compete with all other traffic.
func (n *node) probeLinks(f zab.ProbeLinks) {
	w := n.w
	role := n.roleID
	result := zab.LinksProbed{From: f.From}
	over := false
	report := func() {
		if over {
			return
		}
		over = true
		n.tracef("has probed %+v, and reached %v", f, result.Reached)
		n.after(sideConnectionTime, func() {
			if n.roleID == role {
				n.stepRole(result)
			}
		})
	}
	w.after(zab.ProbeTime, report)
	asked := n.streams[f.From]
	if asked == nil || asked.broken || w.o.PlantedBug == KeepSlowLeader {
		return
	}
	if w.o.PlantedBug == ReplaceAnySlowLeader {
		f.Bytes = 1
	}
	from := asked.pair.nodes[1-asked.pair.side(n)]
	from.onBandwidthProbe(false)
	for _, id := range f.To {
		s := from.streams[id]
		if s == nil {
			continue
		}
		to := s.pair.nodes[1-s.pair.side(from)]
		to.onBandwidthProbe(false)
		w.transferLarge(s.pair, s.pair.side(to), f.Bytes, func(int) bool { return !over && !s.broken }, func() {
			from.onBandwidthProbe(true)
			to.onBandwidthProbe(true)
			result.Reached = append(result.Reached, id)
			if len(result.Reached) == len(f.To) {
				report()
			}
		})
	}
}

func (n *node) onBandwidthProbe(passed bool) {
	if n.machine != nil {
		n.machine.OnBandwidthProbe(passed)
	}
}
