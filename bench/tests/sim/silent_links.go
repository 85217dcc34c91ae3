package sim

import (
	"maps"
	"math"
	"slices"
	"time"

	"troupe/cluster/silence"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// As in package link, each end of a stream has a silence.Tracker, which it feeds with the other end's heartbeats, and each server's
// silence.Monitor decides when its streams end. A stream that was blocked resumes after TCP's backoff, or on a new connection.

// linkWatch is the state of a process that observes its links.
type linkWatch struct {
	monitor   *silence.Monitor
	linkClock time.Duration // stands still while the process is paused
	// overlooksUntil is the time before which the server does not observe its links.
	overlooksUntil time.Duration
	cutOffAt       time.Duration // for the checker: when the server was last cut off; 0 if it has heard a quorum since
}

// streamEnd is what one side knows of a stream.
type streamEnd struct {
	tracker        silence.Tracker
	heartbeats     []silence.Heartbeat // on their way to this side
	received       uint64
	cutOffUntil    time.Duration // see reportsCutOff
	isSilent       bool
	backoffs       int  // retransmissions to this side that are not due yet
	isClosedByPeer bool // this side learns of that once packets reach it
	isReconnecting bool
}

func (n *node) silenceOptions() silence.Options {
	p := &n.w.params
	o := silence.Options{Self: n.id, PeerTimeout: p.peerTimeout}
	if n.w.o.PlantedBug != CloseLinksWithoutQuorum {
		o.MaxSilence = p.syncTimeout
	}
	return o
}

func (n *node) startLinkWatch() {
	o := n.silenceOptions()
	n.linkWatch = linkWatch{monitor: silence.New(o)}
	n.clientWait.MaxWait = o.MaxSilence
}

// track begins to observe a stream that has come up.
func (n *node) track(s *stream) {
	s.ends[s.pair.side(n)].tracker = silence.NewTracker(n.silenceOptions(), n.linkClock)
}

// overlookSilence delays the server's observations by d, as an overloaded machine delays the links' timers.
func (n *node) overlookSilence(d time.Duration) { n.overlooksUntil = max(n.overlooksUntil, n.w.now+d) }

// watchLinks runs at every heartbeat.
func (n *node) watchLinks() {
	n.after(heartbeatInterval, n.watchLinks)
	if n.hasStuckLinks() || n.w.now < n.overlooksUntil {
		return
	}
	peers := slices.Sorted(maps.Keys(n.streams))
	for _, id := range peers {
		if s := n.streams[id]; s != nil {
			s.takeHeartbeats(s.pair.side(n))
		}
	}
	n.linkClock += heartbeatInterval
	for _, id := range peers {
		if s := n.streams[id]; s != nil {
			n.observeLink(id, s)
		}
		if !n.alive { // the end of its role has completed a shutdown
			return
		}
	}
	n.reviewSilence()
	n.reviewClientWait()
}

func (n *node) observeLink(id wire.ServerID, s *stream) {
	side := s.pair.side(n)
	end := &s.ends[side]
	if end.isClosedByPeer && s.pair.blocked[side] == 0 && !s.isDead {
		n.onLinkDown(id)
		return
	}
	standsBy := n.machine.Status().FollowsAnotherThan(id)
	seen := end.tracker.Observe(n.linkClock, standsBy, 2*n.w.params.networkLatency)
	end.isSilent = seen.IsSilent()
	if !n.monitor.Observe(id, seen) {
		s.closeAt(side)
		n.onLinkDown(id)
		return
	}
	due := end.tracker.OnTick(n.linkClock, standsBy, n.monitor.NeedsReplies())
	if due.Heartbeat {
		s.sendHeartbeat(side, due.WantsReply)
	}
	if hasDialed := s.ids[side] < s.ids[1-side]; due.Reconnect && hasDialed {
		n.continueOnNewConnection(s)
	}
}

// sendHeartbeat takes no time, to save events. The heartbeats that measure a backlog are separate: see sendHeartbeats.
func (s *stream) sendHeartbeat(from int, wantsReply bool) {
	if s.broken {
		return
	}
	n := s.pair.nodes[from]
	end := &s.ends[from]
	h := silence.Heartbeat{Received: end.received, SilentMillis: uint64(end.tracker.HeardAgo(n.linkClock).Milliseconds()),
		WantsReply: wantsReply, IsCutOff: n.monitor.State().IsCutOff}
	s.ends[1-from].heartbeats = append(s.ends[1-from].heartbeats, h)
	s.takeHeartbeats(1 - from)
}

// reportsCutOff keeps the end of a cut-off behind the messages that were sent before it, as a real link does. Otherwise a leader
// that steps down would seem to have its quorum back until its Leave arrives.
func (s *stream) reportsCutOff(side int, h silence.Heartbeat) bool {
	const notEnded = time.Duration(math.MaxInt64)
	end := &s.ends[side]
	now := s.pair.w.now
	if h.IsCutOff {
		end.cutOffUntil = notEnded
	} else if end.cutOffUntil == notEnded {
		end.cutOffUntil = s.pair.lastDeliveryAt[side]
		if now < end.cutOffUntil && s.pair.nodes[1-side].leader == nil {
			s.pair.nodes[side].tracef("gets the messages of %d before the end of its cut-off", s.ids[1-side])
		}
	}
	return now < end.cutOffUntil
}

// takeHeartbeats lets one side handle the heartbeats that it can receive now.
func (s *stream) takeHeartbeats(side int) {
	n := s.pair.nodes[side]
	end := &s.ends[side]
	if len(end.heartbeats) == 0 || s.broken || s.isHeld(side) || !n.handlesLinks() || n.streams[s.ids[1-side]] != s {
		return
	}
	wantsReply := false
	for _, h := range end.heartbeats {
		end.received++
		h.IsCutOff = s.reportsCutOff(side, h)
		end.tracker.OnHeartbeat(h)
		wantsReply = wantsReply || h.WantsReply
	}
	end.heartbeats = end.heartbeats[:0]
	end.tracker.OnHeard(n.linkClock)
	if wantsReply {
		s.sendHeartbeat(side, false)
	}
}

func (n *node) handlesLinks() bool { return n.acceptsConnections() && !n.hasStuckLinks() }

// continueOnNewConnection makes one attempt, which succeeds if the peer can be reached and still knows the stream.
func (n *node) continueOnNewConnection(s *stream) {
	side := s.pair.side(n)
	end := &s.ends[side]
	peer := s.pair.nodes[1-side]
	isReachable := func() bool { return s.pair.blocked == [2]int{} && peer.acceptsConnections() }
	if end.isReconnecting || !isReachable() {
		return
	}
	end.isReconnecting = true
	const roundTrips = 3
	n.after(roundTrips*2*n.w.params.networkLatency, func() {
		end.isReconnecting = false
		switch {
		case !isReachable():
		case s.broken:
			end.tracker.OnReplaced(n.linkClock)
		default:
			n.tracef("continues its link to %v on a new connection", peer)
			end.tracker.OnReconnected(n.linkClock)
			s.replaceConnection()
		}
	})
}

func (s *stream) replaceConnection() {
	if s.isDead {
		s.pair.w.result.DeadConnections++
	}
	s.isDead = false
	s.connections++
	for side := range s.ends {
		s.ends[side].backoffs = 0
	}
	s.releaseHeld(0)
	s.releaseHeld(1)
}

// delivers reports whether both directions of a stream work.
func (s *stream) delivers() bool { return !s.broken && !s.isHeld(0) && !s.isHeld(1) }

func (s *stream) isHeld(side int) bool {
	return s.isDead || s.isStalled[side] || s.pair.blocked[side] > 0 || s.ends[side].backoffs > 0
}

// closeAt breaks a stream at one side.
func (s *stream) closeAt(side int) {
	if s.broken {
		return
	}
	s.broken = true
	s.heldMessages = [2][]peermsg.PeerMessage{}
	s.ends[1-side].isClosedByPeer = true
	s.pair.stream = nil
	s.pair.reconnect()
}

// resume delivers the messages that a block of some length has held back, at TCP's next retransmission, if that arrives.
func (s *stream) resume(side int, blockedFor time.Duration) {
	w := s.pair.w
	if w.params.forgetsConnections {
		s.isDead = true
		return
	}
	connection := s.connections
	s.ends[side].backoffs++
	w.after(w.randUpTo(blockedFor), func() {
		if s.connections != connection {
			return
		}
		s.ends[side].backoffs--
		if !s.isHeld(side) {
			s.releaseHeld(side)
		}
	})
}

func (s *stream) releaseHeld(side int) {
	if s.isStalled[side] {
		return
	}
	held := s.heldMessages[side]
	s.heldMessages[side] = nil
	for _, m := range held {
		s.deliver(side, m)
	}
	s.takeHeartbeats(side)
}

// reviewSilence does what the peer actor does after each event.
func (n *node) reviewSilence() {
	role := n.machine.SilenceRole(n.servers())
	if n.w.o.PlantedBug == KeepSilentLeader && role.Leader != n.id {
		role.Config.Voters = []wire.ServerID{role.Leader}
	}
	n.monitor.SetRole(role)
	if !n.machine.OnSilence(n.monitor.State()) {
		return
	}
	isCutOff := n.machine.IsCutOff()
	n.tracef("is cut off: %v", isCutOff)
	n.cutOffAt = 0
	if isCutOff {
		n.cutOffAt = n.w.now
		n.w.result.CutOffs++
	}
	for _, c := range n.conns {
		c.tellCutOff(isCutOff, n.w.now)
	}
}

func (c *conn) tellCutOff(isCutOff bool, at time.Duration) {
	if c.node.isStuck(gatewayPart, func() { c.tellCutOff(isCutOff, at) }) {
		return
	}
	c.schedule(&c.fromServer, c.node.w.randUpTo(maxActorDelay), func() {
		c.isCutOff = isCutOff
		c.cutOffAt = at
		c.performEffects(c.SetCutOff(isCutOff, c.clock(), nil))
	})
}
