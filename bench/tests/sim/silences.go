package sim

import (
	"slices"
	"time"

	"troupe/wire"
)

// The scenario Silences has the default timeouts, and one silence after another. In each, some servers exchange no packets
// with the others. A server may be down meanwhile, and the leader may lose its power. A firewall may forget the
// connections, with or without a silence.
//
// The checks know only who could reach whom. If the servers that reach each other include no quorum without the leader, no
// election can help. If they do, they must have a leader within failoverLimit.

// resumeLimit is how soon after the network the links deliver again.
const resumeLimit = time.Second

// outage is one silence.
type outage struct {
	began, lasts time.Duration
	leader       *node
	down         *node         // nil if all servers run
	group        map[*node]int // servers reach each other if they are in the same group
	roles        map[*node]int // the roleID of each server before
}

func (w *world) configureSilences() {
	w.configureInterruptions()
	w.params.faultsUntil = 22 * time.Second
	w.params.thinkTime = 100 * time.Millisecond
	w.params.lastCounter = 0
	w.params.trimsLogs = false // a snapshot would restart a server
}

func (w *world) planSilences() {
	for _, c := range w.clients {
		if c.id%2 == 0 {
			c.timeout = int32(patientTimeout.Milliseconds())
		}
	}
	w.at(w.params.faultsFrom, w.nextSilence)
}

// settledLeader returns the leader if all running servers serve under it, and all their links deliver.
func (w *world) settledLeader() (leader *node) {
	for _, p := range w.pairs {
		if p.nodes[0].alive && p.nodes[1].alive && (p.stream == nil || !p.stream.delivers()) {
			return nil
		}
	}
	for _, n := range w.nodes {
		if n.alive && !n.serving {
			return nil
		}
		if n.leader != nil {
			leader = n
		}
	}
	return leader
}

// whenSettled calls f once the ensemble has been settled for long enough to have forgotten the last silence.
func (w *world) whenSettled(f func(leader *node)) {
	w.healed = max(w.healed, w.now+2*w.params.peerTimeout)
	leader := w.settledLeader()
	if leader == nil {
		w.after(tickInterval, func() { w.whenSettled(f) })
		return
	}
	w.after(2*w.params.peerTimeout, func() {
		if w.settledLeader() != leader {
			w.whenSettled(f)
			return
		}
		f(leader)
	})
}

func (w *world) nextSilence() {
	if w.now > w.params.faultsUntil {
		return
	}
	w.whenSettled(func(leader *node) {
		down := pick(w, w.nodes)
		if down == leader || w.oneIn(2) {
			w.beginSilence(leader, nil)
			return
		}
		down.crash(false)
		w.whenSettled(func(leader *node) { w.beginSilence(leader, down) })
	})
}

func (w *world) beginSilence(leader, down *node) {
	o := &outage{began: w.now, lasts: w.randBetween(time.Second, w.params.syncTimeout-time.Second), leader: leader, down: down,
		group: make(map[*node]int), roles: make(map[*node]int)}
	kind := w.rnd.IntN(4)
	for i, n := range w.nodes {
		o.roles[n] = n.roleID
		switch {
		case kind == 0, kind == 1 && w.oneIn(2), kind == 2 && n == leader:
			o.group[n] = 1 + i // alone
		case kind == 3:
			o.group[n] = w.rnd.IntN(2)
		}
	}
	outlastsSyncLimit := w.oneIn(8)
	if outlastsSyncLimit {
		o.lasts = w.params.syncTimeout + 3*time.Second
		w.after(w.params.syncTimeout+2*w.params.peerTimeout+time.Second/2, func() { w.checkClientsHaveMoved(o) })
	}
	onlyForgets := !outlastsSyncLimit && w.params.forgetsConnections && w.oneIn(3)
	if onlyForgets {
		o.lasts = time.Millisecond
	}
	w.result.Faults++
	w.tracef("FAULT silence of kind %d for %v", kind, o.lasts)
	w.summarize("fault: a silence of kind %d for %v", kind, o.lasts.Round(time.Millisecond))
	for _, p := range w.pairs {
		if o.group[p.nodes[0]] != o.group[p.nodes[1]] {
			p.block(0, o.lasts)
			p.block(1, o.lasts)
		}
	}
	w.outage = o
	w.healed = max(w.healed, w.now+o.lasts+w.params.syncTimeout)
	switch {
	case onlyForgets:
		w.after(o.lasts, func() { w.endSilence(o, true) })
	case w.mayElectWithout(o):
		if limit := w.failoverLimit(); o.lasts > limit {
			w.after(limit, func() { w.checkFailedOver(o) })
		}
		w.after(o.lasts, func() { w.endSilence(o, false) })
	case kind == 0 && down == nil && !outlastsSyncLimit && w.oneIn(2):
		w.loseLeaderDuring(o)
	default:
		w.after(o.lasts, func() { w.endSilence(o, !outlastsSyncLimit) })
	}
}

// loseLeaderDuring cuts the leader's power. The others must replace it soon after they hear each other again.
func (w *world) loseLeaderDuring(o *outage) {
	w.after(w.randUpTo(o.lasts), func() { o.leader.crash(true) })
	o.down = o.leader
	limit := o.lasts + 2*resumeLimit // until they hear each other, and until the leader would have been heard
	w.after(limit+w.failoverLimit(), func() {
		w.checkFailedOver(o)
		w.endSilence(o, false)
	})
}

func (w *world) endSilence(o *outage, mustKeepLeader bool) {
	w.outage = nil
	if mustKeepLeader {
		const standbyTimeout = 1500 * time.Millisecond // a link on standby notices a dead connection later
		w.after(max(resumeLimit, standbyTimeout-o.lasts), w.checkLinksDeliver)
	}
	w.whenSettled(func(*node) {
		if mustKeepLeader {
			w.checkRolesKept(o)
		}
		if o.down != nil {
			o.down.boot()
		}
		w.healed = w.now
		w.nextSilence()
	})
}

// hasQuorumAround reports whether a server's group is a quorum during an outage.
func (w *world) hasQuorumAround(o *outage, n *node) bool {
	reached := make(map[wire.ServerID]bool)
	for _, other := range w.nodes {
		reached[other.id] = other != o.down && o.group[other] == o.group[n]
	}
	return w.current.Quorum().IsQuorum(reached)
}

func (w *world) mayElectWithout(o *outage) bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return o.group[n] != o.group[o.leader] && w.hasQuorumAround(o, n) })
}

// failoverLimit is how long a quorum may take to replace a silent leader, with the simulator's late ticks.
func (w *world) failoverLimit() time.Duration {
	p := &w.params
	return p.peerTimeout + 800*time.Millisecond + 40*p.networkLatency + 20*p.fsyncLatency
}

func (w *world) checkFailedOver(o *outage) {
	w.result.Failovers++
	if !slices.ContainsFunc(w.nodes, func(n *node) bool { return n != o.leader && n.leader != nil && n.serving }) {
		w.fail(PromptFailover, "%v after %v has fallen silent, a quorum has not replaced it: %s", w.now-o.began, o.leader, w.describe())
	}
}

func (w *world) checkLinksDeliver() {
	for _, p := range w.pairs {
		if p.stream != nil && !p.stream.delivers() {
			w.fail(Liveness, "the link between %v and %v has not resumed after a silence", p.nodes[0], p.nodes[1])
		}
	}
}

// checkRolesKept checks that the leader has stayed, and without any quorum every other server's role too.
func (w *world) checkRolesKept(o *outage) {
	w.result.SilencesOutlasted++
	for _, n := range w.nodes {
		mayHaveRejoined := n != o.leader && w.hasQuorumAround(o, o.leader)
		if n != o.down && n.roleID != o.roles[n] && !mayHaveRejoined {
			w.fail(NoNeedlessElection, "%v has left its role for a silence of %v, in which no other leader was possible", n, o.lasts)
		}
	}
}

// checkClientsHaveMoved checks that the servers without a quorum have made their clients wait only once.
func (w *world) checkClientsHaveMoved(o *outage) {
	for _, n := range w.nodes {
		waits := slices.ContainsFunc(n.conns, func(c *conn) bool { return c.HasSession() && !c.readOnly })
		if waits && !w.hasQuorumAround(o, n) {
			w.fail(PromptFailover, "%v still has clients %v after it was cut off", n, w.now-o.began)
		}
	}
}

// checkExpiredWithQuorum is called when a leader expires a session.
func (w *world) checkExpiredWithQuorum(n *node, id wire.SessionID) {
	const lateTicks = 6 * tickInterval
	if o := w.outage; o != nil && n == o.leader && w.now-o.began > w.params.peerTimeout+lateTicks && !w.hasQuorumAround(o, n) {
		w.fail(SessionSemantics, "%v expires session %v, although it has heard no quorum for %v", n, id, w.now-o.began)
	}
}
