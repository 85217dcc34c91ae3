package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// fault is a kind of temporary failure.
type fault struct {
	name        string
	maxDuration time.Duration
	aftermath   time.Duration // how much longer the fault's consequences may last
	inject      func(w *world, n *node, d time.Duration)
}

// shortStall is a process pause that is too short for the other servers to notice.
var shortStall = fault{"stall", 950 * time.Millisecond, 0, func(_ *world, n *node, d time.Duration) { n.pause(d) }}

// faults are the kinds of random faults. Listing a kind twice doubles its frequency.
var faults = []fault{
	{"crash", 2 * time.Second, 0, crashFault},
	{"crash", 300 * time.Millisecond, 0, crashFault},
	{"power cut", 2 * time.Second, 0, powerLossFault},
	{"power loss on all servers", time.Second, 0, powerCutOfAll},
	{"pause", 3 * time.Second, 0, func(_ *world, n *node, d time.Duration) { n.pause(d) }},
	shortStall,
	{"cut", 0, 0, linkCutFault},
	{"isolation", 3 * time.Second, 0, isolationFault},
	{"isolation", 3 * time.Second, 0, isolationFault},
	{"deaf", 3 * time.Second, 0, blockInbound},
	{"mute", 3 * time.Second, 0, blockOutbound},
	{"one-way", 3 * time.Second, 0, oneWayFault},
	{"split", 3 * time.Second, 0, partitionFault},
	{"bridge", 3 * time.Second, 0, bridgeFault},
	{"slow disk", 2 * time.Second, 0, slowDiskFault},
	{"slow downlink", 4 * time.Second, time.Second, slowDownlinkFault},
	{"slow uplink", 4 * time.Second, time.Second, slowUplinkFault},
	{"slow actor", 4 * time.Second, time.Second, slowActorFault},
	{"desertion", 1200 * time.Millisecond, time.Second, abandonPendingWrite},
	{"retirement", time.Second, time.Second, gracefulRestart},
}

// planFaults plans random faults. Half of them hit the leader.
func (w *world) planFaults() {
	for range 8 + w.rnd.IntN(12) {
		w.at(w.randBetween(w.params.faultsFrom, w.params.faultsUntil), func() {
			n := pick(w, w.nodes)
			if w.oneIn(2) {
				for _, l := range w.nodes {
					if l.leader != nil {
						n = l
					}
				}
			}
			w.inject(pick(w, faults), n)
		})
	}
}

func (w *world) inject(f fault, n *node) {
	w.result.Faults++
	d := w.randUpTo(f.maxDuration)
	if w.oneIn(3) {
		d /= 20
	}
	if w.tracing() {
		w.tracef("FAULT %s of %d for %v", f.name, n.id, d)
	}
	w.summarize("fault: %s of server %d for %v", f.name, n.id, d.Round(time.Millisecond))
	w.healed = max(w.healed, w.now+d+f.aftermath)
	f.inject(w, n, d)
}

// maybeCrash is a crash point: it may crash the server shortly after a critical step.
func (w *world) maybeCrash(n *node) {
	if w.params.crashOdds == 0 || w.now < w.params.faultsFrom || w.now > w.params.faultsUntil || !w.oneIn(w.params.crashOdds) {
		return
	}
	lag, disk := w.params.networkLatency, w.params.fsyncLatency
	n.after(w.randUpTo(pick(w, []time.Duration{5 * disk, lag + disk, 3 * (lag + disk)})), func() {
		w.inject(fault{"crash at a crash point", time.Second, 0, crashFault}, n)
	})
}

func crashFault(w *world, n *node, d time.Duration) { n.crashFor(d, false) }

func powerLossFault(w *world, n *node, d time.Duration) { n.crashFor(d, true) }

func (n *node) crashFor(d time.Duration, power bool) {
	if n.alive {
		n.crash(power)
		n.w.after(d, n.boot)
	}
}

func powerCutOfAll(w *world, _ *node, d time.Duration) {
	for _, n := range w.nodes {
		n.crashFor(w.randUpTo(d), true)
	}
}

func linkCutFault(w *world, n *node, _ time.Duration) {
	w.eachLink(n, func(p *serverPair) {
		if p.stream != nil && w.oneIn(2) {
			p.stream.sever([2]time.Duration{w.randUpTo(300 * time.Millisecond), w.randUpTo(300 * time.Millisecond)})
		}
	})
}

// muteAndCrash drops a server's outgoing messages and then crashes it, so that only its own log has its last records.
func muteAndCrash(w *world, n *node, d time.Duration) {
	blockOutbound(w, n, d)
	n.after(w.randUpTo(200*time.Millisecond), func() { n.crashFor(d, false) })
}

func isolationFault(w *world, n *node, d time.Duration) {
	if w.oneIn(2) {
		n.overlookSilence(w.randUpTo(w.params.peerTimeout))
	}
	w.eachLink(n, func(p *serverPair) {
		p.block(p.side(n), d)
		p.block(1-p.side(n), d)
	})
}

// partitionUnnoticed partitions a server. The others notice in time and elect another leader, while this server notices
// late.
func partitionUnnoticed(w *world, n *node, d time.Duration) {
	w.eachLink(n, func(p *serverPair) { w.cutUnnoticed(p, n, d) })
}

// cutUnnoticed cuts one link, which server n notices later than its peer.
func (w *world) cutUnnoticed(p *serverPair, n *node, d time.Duration) {
	n.overlookSilence(w.params.peerTimeout)
	p.block(0, 2*w.params.peerTimeout+d)
	p.block(1, 2*w.params.peerTimeout+d)
}

func blockInbound(w *world, n *node, d time.Duration) {
	w.eachLink(n, func(p *serverPair) { p.block(p.side(n), d) })
}

func blockOutbound(w *world, n *node, d time.Duration) {
	w.eachLink(n, func(p *serverPair) { p.block(1-p.side(n), d) })
}

func oneWayFault(w *world, n *node, d time.Duration) {
	pick(w, w.pairs).block(w.rnd.IntN(2), d)
}

// partitionFault partitions the servers into two random groups.
func partitionFault(w *world, _ *node, d time.Duration) { bridgeFault(w, nil, d) }

// bridgeFault partitions the servers into two random groups, while server n can still reach both groups.
func bridgeFault(w *world, n *node, d time.Duration) {
	side := make([]bool, len(w.nodes)+1)
	for i := range side {
		side[i] = w.oneIn(2)
	}
	for _, p := range w.pairs {
		if a, b := p.nodes[0], p.nodes[1]; a != n && b != n && side[a.slot] != side[b.slot] {
			p.block(0, d)
			p.block(1, d)
		}
	}
}

func slowDiskFault(w *world, n *node, d time.Duration) {
	n.disk.maxFsyncJitter = w.randUpTo(200 * time.Millisecond)
	w.after(d, func() { n.disk.maxFsyncJitter = 0 })
}

// gracefulRestart shuts a server down gracefully, and starts it again after d plus one second.
func gracefulRestart(w *world, n *node, d time.Duration) {
	if !n.alive || n.pauseCount > 0 || n.machine.ShuttingDown() {
		return
	}
	inc := n.incarnation
	n.shutDown()
	w.after(d+time.Second, func() {
		if n.incarnation == inc && n.alive { // the shutdown has timed out
			n.crash(false)
		}
		n.boot()
	})
}

// abandonPendingWrite moves a client to the leader right after it has sent a write to a follower that is partitioned
// from the leader. Then the leader crashes.
func abandonPendingWrite(w *world, n *node, d time.Duration) {
	c := pick(w, w.clients)
	if n.leader == nil || c.conn == nil || c.conn.node == n || !c.hasSession || c.onlyReads {
		return
	}
	p := w.pairOf(n, c.conn.node)
	p.block(0, d)
	p.block(1, d)
	c.conn.extraLatency = d + 500*time.Millisecond
	c.write(pick(w, w.history.registers))
	c.abandon()
	c.connect(n)
	n.after(d/2+w.randUpTo(d/2), func() { n.crashFor(w.randUpTo(time.Second), false) })
}

// phase is the stage of a run.
type phase int

const (
	phaseRunning phase = iota
	phaseEnding
	done
)

// heal waits until all faults have ended, and then starts the final checks.
func (w *world) heal() {
	if w.now < w.healed {
		w.at(w.healed, w.heal)
		return
	}
	if w.o.Scenario.editsFiles() && w.replaceFiles() {
		w.at(w.healed, w.heal)
		return
	}
	if w.apache != nil && slices.ContainsFunc(w.nodes, (*node).awaitsCutover) {
		w.after(time.Second, w.heal)
		return
	}
	if w.o.Scenario == SelfManagedScaling && !w.membershipConverged() {
		w.after(tickInterval, w.heal)
		return
	}
	w.tracef("all faults are over")
	w.healed = w.now
	w.ready()
	w.after(2*time.Second, w.endWorkload)
}

// recoveryTimeout is the maximum time from the end of the last fault until all servers are serving.
const recoveryTimeout = 6 * time.Second

// ready waits until all servers serve.
func (w *world) ready() {
	w.result.RecoveryTime = w.now - w.healed
	for _, n := range w.nodes {
		if !n.serving && w.result.DigestMismatchHalts == 0 {
			if w.result.RecoveryTime > recoveryTimeout+60*w.params.networkLatency {
				w.fail(Liveness, "not all servers serve %v after the last fault: %s", w.result.RecoveryTime, w.describe())
			}
			w.after(20*time.Millisecond, w.ready)
			return
		}
	}
}

// endWorkload ends the clients' workload. Some close their sessions, some vanish, and some keep their sessions alive.
func (w *world) endWorkload() {
	w.finish = phaseEnding
	for i, c := range w.clients {
		c.windingDown = true
		switch i % 3 {
		case 0:
			c.quitting = true
		case 1:
			c.finished = true
			c.conn = nil
			c.session = 0
		}
	}
	w.after(200*time.Millisecond, w.converge)
}

// converge ends the run once the servers and sessions have converged.
func (w *world) converge() {
	if why := w.notConverged(); why == "" || w.result.DigestMismatchHalts > 0 {
		w.finish = done
		w.checkEnd()
		return
	}
	w.after(100*time.Millisecond, w.converge)
}

// notConverged returns what has not converged yet, or "".
func (w *world) notConverged() string {
	var leader *node
	for _, n := range w.nodes {
		if !n.serving {
			return fmt.Sprintf("%v does not serve", n)
		}
		if n.leader != nil {
			leader = n
		}
	}
	if leader == nil {
		return "nobody leads"
	}
	for _, n := range w.nodes {
		if n.tree.AppliedZxid() != leader.leader.LastProposed() || n.tree.Digest() != leader.tree.Digest() {
			return fmt.Sprintf("%v is at zxid %v with digest %x, the leader at zxid %v with digest %x", n, n.tree.AppliedZxid(), n.tree.Digest(),
				leader.tree.AppliedZxid(), leader.tree.Digest())
		}
	}
	live, local := 0, 0
	for _, c := range w.clients {
		if c.finished {
			continue
		}
		if w.locals.isLive(c) {
			local++
		} else {
			live++
		}
		if c.quitting || c.session == 0 || !w.locals.isLive(c) && !leader.tree.HasSession(c.session) {
			return fmt.Sprintf("client %d has no session, or has not closed it", c.id)
		}
	}
	if have := leader.tree.Counts().Sessions - w.markerSessions(leader.tree); have != live {
		return fmt.Sprintf("%d sessions for %d live clients", have, live)
	}
	for _, n := range w.nodes {
		if n.localSessions != nil {
			local -= n.localSessions.Len()
		}
	}
	if local != 0 {
		return fmt.Sprintf("%d local sessions are missing (negative: surplus)", local)
	}
	return ""
}

// checkEnd checks the tree at the end of the run.
func (w *world) checkEnd() {
	if w.result.DigestMismatchHalts > 0 {
		return
	}
	w.checkFilesInEffect()
	t := w.nodes[0].tree
	ephemerals := 0
	t.Sessions(func(_ wire.SessionID, _ schema.Session, k int) { ephemerals += k })
	if t.Counts().Ephemerals != ephemerals {
		w.fail(SessionSemantics, "the tree has %d ephemerals, but the live sessions own %d", t.Counts().Ephemerals, ephemerals)
	}
	for _, r := range w.history.registers {
		version := int32(-1)
		if z, _ := t.Lookup(r.path); z != nil {
			version = z.Version
		}
		if version < r.done {
			w.fail(Linearizability, "%s ends at version %d, but a client has seen version %d", r.path, version, r.done)
		}
	}
}

// describe returns the states of all servers, for the message of a failure.
func (w *world) describe() string {
	var s strings.Builder
	s.WriteString(w.notConverged())
	for _, n := range w.nodes {
		if n.tree == nil {
			continue // this server was never started
		}
		fmt.Fprintf(&s, "; %v: alive %v, leads %v, follows %v, leader %d, serving %v, applied %v, elector %+v", n, n.alive, n.leader != nil,
			n.follower != nil, n.leaderID, n.serving, n.tree.AppliedZxid(), n.elector.State())
	}
	return s.String()
}
