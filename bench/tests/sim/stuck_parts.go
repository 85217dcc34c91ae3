package sim

import (
	"slices"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/cluster/stall"
	"troupe/wire"
)

// In the scenario StuckPart, one part of one server stops at its next event, while the rest of that server runs on. A healthy
// server is restarted meanwhile. The checks know only what clients see: writes resume, and no session expires while its
// client is connected.

// part is a part of a server that can be stuck.
type part int

const (
	rolePart part = iota
	electorPart
	linksPart
	gatewayPart
	diskPart
	numParts
)

// actorKind returns the kind of actor that runs a part in a real server.
func (n *node) actorKind(p part) string {
	if p == rolePart && n.leader != nil {
		return "leader"
	}
	return [numParts]string{rolePart: "follower", electorPart: "elector", linksPart: "link", gatewayPart: "gateway", diskPart: "txlog"}[p]
}

const (
	stuckFrom, stuckUntil = 4 * time.Second, 24 * time.Second
	// maxWritePause is how long the healthy majority may go without a write.
	maxWritePause = 7 * time.Second
	// steadyWriteInterval is also how long the steady writer waits for a reply before it tries another server.
	steadyWriteInterval = 250 * time.Millisecond
)

// stuckPart is the state of a server with a stuck part.
type stuckPart struct {
	part           part
	held           []func() // the part's events, in order
	isolated       bool
	refusing       bool
	roleMayBeStale bool // see stall.Verdict
}

// isStuck reports whether a part of the server is stuck or slow. If so, the event is held until the part gets to it.
func (n *node) isStuck(p part, event func()) bool {
	if n.stuck == nil || n.stuck.part != p {
		return n.isSlow(p, event)
	}
	n.stuck.held = append(n.stuck.held, event)
	return true
}

// isRoleStuck is isStuck for an event that only the current role may get.
func (n *node) isRoleStuck(event func()) bool {
	mailbox := &n.mailboxes[rolePart]
	isPrompt := n.stuck == nil && mailbox.perEvent == 0 && len(mailbox.events) == 0
	if isPrompt || n.leader == nil && n.follower == nil {
		return false
	}
	role := n.roleID
	return n.isStuck(rolePart, func() {
		if n.roleID == role {
			event()
		}
	})
}

func (n *node) hasStuckLinks() bool { return n.stuck != nil && n.stuck.part == linksPart }

func (w *world) planStuckPart() {
	w.addHolders(8000, 12000)
	w.writeSteadily(nil, stuckUntil)
	w.at(stuckFrom, func() {
		victim := pick(w, w.nodes)
		if i := slices.IndexFunc(w.nodes, func(n *node) bool { return n.leader != nil }); i >= 0 && w.oneIn(2) {
			victim = w.nodes[i]
		}
		victim.stick(part(w.rnd.IntN(int(numParts))))
		healthy := pick(w, slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return n == victim }))
		restartAfter := pick(w, []time.Duration{0, time.Second, maxWritePause + time.Second})
		if restartAfter > maxWritePause {
			w.expectWrites(victim, maxWritePause)
		}
		w.after(restartAfter, func() {
			w.inject(fault{"restart beside a stuck server", time.Second, 0, crashFault}, healthy)
			w.expectWrites(victim, time.Second+maxWritePause)
		})
		w.at(stuckUntil, victim.resume)
	})
}

// writeSteadily runs a client that always has a write to make, until the given time. Without it, a pause in the writes would
// prove nothing: the other clients may all be readers, or be silent.
func (w *world) writeSteadily(c *client, until time.Duration) {
	if c == nil || c.finished {
		c = newClient(w, len(w.clients))
		c.windingDown = true // it takes no random actions
		c.acceptsReadOnly = false
		w.clients = append(w.clients, c)
	}
	switch {
	case c.conn == nil || !c.hasSession:
	case len(c.open) > 0:
		c.abandon()
	default:
		c.write(pick(w, w.history.registers))
	}
	if w.now < until {
		w.after(steadyWriteInterval, func() { w.writeSteadily(c, until) })
	}
}

// expectWrites checks that the ensemble takes writes after a delay.
func (w *world) expectWrites(victim *node, within time.Duration) {
	w.after(within, func() {
		if w.now-w.written > 2*time.Second {
			w.fail(Liveness, "no write since %v, while only the %s of %v is stuck: %s", w.written, victim.actorKind(victim.stuck.part), victim, w.describe())
		}
	})
}

// checkHolderWasTold is called when a session expires.
func (w *world) checkHolderWasTold(id wire.SessionID) {
	for _, c := range w.holders {
		isConnected := c.session == id && c.conn != nil && c.hasSession
		if isConnected && !c.finished && c.conn.node.stuck != nil {
			w.fail(SessionSemantics, "session %v expires while client %d is connected to the stuck %v", id, c.id, c.conn.node)
		}
	}
}

func (n *node) stick(p part) {
	n.w.result.Faults++
	n.w.summarize("fault: the %s of server %d is stuck", n.actorKind(p), n.id)
	n.tracef("FAULT: the %s is stuck", n.actorKind(p))
	n.stuck = &stuckPart{part: p}
	if p == linksPart {
		n.isStuck(p, func() {}) // the next heartbeat
	}
	if n.w.o.PlantedBug != IgnoreStuckParts {
		n.monitorStalls(stall.NewDetector(stall.Options{Timeout: stall.Timeout(n.w.params.peerTimeout), MinSessionTimeout: time.Second}))
	}
}

// monitorStalls drives the detector, as a real server's stall monitor does.
func (n *node) monitorStalls(d *stall.Detector) {
	if n.stuck == nil {
		return
	}
	linked := make(map[wire.ServerID]bool)
	for id, s := range n.streams {
		linked[id] = s != nil
	}
	s := stall.Sample{Now: n.now(), ProcessIdle: !n.w.oneIn(5), OthersAreQuorum: n.servers().Quorum().IsQuorum(linked)}
	if len(n.stuck.held) > 0 {
		s.AddBusy(n.actorKind(n.stuck.part), 0, 0)
	}
	v := d.Step(s)
	n.stuck.refusing = v.Unavailable
	n.stuck.roleMayBeStale = v.RoleMayBeStale
	n.isolate(v.Isolate)
	for _, c := range n.conns {
		if c.HasSession() && c.Timeout() <= v.DisconnectUpTo {
			c.close(&connection.CloseReason{Reason: stuckServer})
		}
	}
	n.w.after(v.NextSample, func() { n.monitorStalls(d) })
}

func (n *node) isolate(isolate bool) {
	if n.stuck.isolated == isolate {
		return
	}
	n.stuck.isolated = isolate
	n.tracef("is isolated: %v", isolate)
	change := -1
	if isolate {
		change = 1
		n.severAll()
	}
	n.w.eachLink(n, func(p *serverPair) {
		p.blocked[0] += change
		p.blocked[1] += change
	})
}

func (n *node) resume() {
	n.tracef("resumes")
	n.isolate(false)
	held := n.stuck.held
	n.stuck = nil
	for _, event := range held {
		event()
	}
	n.w.eachLink(n, (*serverPair).reconnect)
}
