package sim

import (
	"maps"
	"slices"
	"time"

	"troupe/cluster/silence"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Each server observes its links at every heartbeat, and its silence.Monitor decides when they end. The two ends of a
// stream decide separately, and a stream that was blocked resumes only after TCP's backoff.

// standbyHeartbeats is how many heartbeats two followers save on their link, plus one.
const standbyHeartbeats = 4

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
	silence        time.Duration
	isSilent       bool
	backoffs       int  // retransmissions to this side that are not due yet
	isClosedByPeer bool // this side learns of that once packets reach it
}

func (n *node) startLinkWatch() {
	p := &n.w.params
	o := silence.Options{Self: n.id, PeerTimeout: p.peerTimeout}
	if n.w.o.PlantedBug != CloseLinksWithoutQuorum {
		o.MaxSilence = p.syncTimeout
	}
	n.linkWatch = linkWatch{monitor: silence.New(o)}
	n.clientWait.MaxWait = o.MaxSilence
}

// overlookSilence delays the server's observations by d, as an overloaded machine delays the links' timers.
func (n *node) overlookSilence(d time.Duration) { n.overlooksUntil = max(n.overlooksUntil, n.w.now+d) }

// watchLinks runs at every heartbeat.
func (n *node) watchLinks() {
	n.after(heartbeatInterval, n.watchLinks)
	if n.hasStuckLinks() || n.w.now < n.overlooksUntil {
		return
	}
	n.linkClock += heartbeatInterval
	for _, id := range slices.Sorted(maps.Keys(n.streams)) {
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
	peer := s.pair.nodes[1-side]
	if end.isClosedByPeer && s.pair.blocked[side] == 0 {
		n.onLinkDown(id)
		return
	}
	standsBy := n.machine.Status().FollowsAnotherThan(id)
	skipsHeartbeat := standsBy && !n.monitor.NeedsReplies() && end.silence < standbyHeartbeats*heartbeatInterval
	if s.delivers() && peer.acceptsConnections() && !skipsHeartbeat {
		end.silence = 0
	}
	end.silence += heartbeatInterval
	seen := silence.Link{Now: n.linkClock, Silence: end.silence, Timeout: n.w.params.peerTimeout,
		Reconnects: n.w.params.maxRetransmitPause > 0, PeerIsCutOff: peer.monitor.State().IsCutOff}
	if standsBy {
		seen.Timeout += (standbyHeartbeats - 1) * heartbeatInterval
	}
	end.isSilent = seen.IsSilent()
	if !n.monitor.Observe(id, seen) {
		s.closeAt(side)
		n.onLinkDown(id)
	}
}

// delivers reports whether both directions of a stream work.
func (s *stream) delivers() bool { return !s.broken && !s.isHeld(0) && !s.isHeld(1) }

func (s *stream) isHeld(side int) bool { return s.pair.blocked[side] > 0 || s.ends[side].backoffs > 0 }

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

// resume delivers the messages that a block of some length has held back, at TCP's next retransmission.
func (s *stream) resume(side int, blockedFor time.Duration) {
	w := s.pair.w
	pause := blockedFor
	if limit := w.params.maxRetransmitPause; limit > 0 {
		pause = min(pause, limit)
	}
	s.ends[side].backoffs++
	w.after(w.randUpTo(pause), func() {
		s.ends[side].backoffs--
		if !s.isHeld(side) {
			s.releaseHeld(side)
		}
	})
}

func (s *stream) releaseHeld(side int) {
	held := s.heldMessages[side]
	s.heldMessages[side] = nil
	for _, m := range held {
		s.deliver(side, m)
	}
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
