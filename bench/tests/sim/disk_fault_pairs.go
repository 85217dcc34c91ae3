package sim

import (
	"slices"
	"time"

	"troupe/cluster/health"
	lifecycle "troupe/cluster/node"
	"troupe/cluster/repair"
	"troupe/wire"
)

// The scenarios in this file damage so many disks that the intact ones are no quorum. They begin when the random faults
// have ended, and an operator acts on what the servers report.

// quietPeriod is the time after the last random fault in which the ensemble recovers.
const quietPeriod = 3 * time.Second

// planDamageWhileRunning damages the disks of running servers, which are slow to repair them. Meanwhile the operator
// restarts a server if the ensemble's health calls that safe. In some runs an empty server needs a snapshot instead.
func (w *world) planDamageWhileRunning() {
	at := w.params.faultsUntil + quietPeriod
	w.at(at, func() {
		leader := w.servingLeader()
		if leader == nil {
			return
		}
		others := slices.DeleteFunc(w.shuffledNodes(), func(n *node) bool { return n == leader || !n.serving })
		if len(others) < len(w.nodes)-1 {
			return
		}
		victims := others[:len(w.nodes)/2]
		if w.oneIn(3) {
			victims = others[:len(w.nodes)/2-1]
			w.wipe(others[len(others)-1])
		}
		leader.rewriteLog()
		for _, n := range append([]*node{leader}, victims...) {
			n.damageWhileRunning(w.randBetween(2*time.Second, 4*time.Second))
		}
		w.after(w.randBetween(time.Second, 5*time.Second), func() { w.restartIfSafe(pick(w, w.nodes)) })
	})
	w.healed = at + 7*time.Second
}

// rewriteLog trims the whole log, so that a learner that is behind needs a snapshot.
func (n *node) rewriteLog() {
	if d := n.disk; len(d.queue) == 0 {
		d.damage = &damage{latent: true}
		n.rewriteFromMemory(d.damage)
		d.damage = nil
	}
}

func (w *world) servingLeader() *node {
	if i := slices.IndexFunc(w.nodes, func(n *node) bool { return n.leader != nil && n.serving }); i >= 0 {
		return w.nodes[i]
	}
	return nil
}

// restartIfSafe stops a server for a second, if the leader's health report allows that.
func (w *world) restartIfSafe(n *node) {
	leader := w.servingLeader()
	if leader == nil {
		return
	}
	stats, rule := leader.leader.Stats(), leader.servers().Quorum()
	view := health.View{Self: leader.id, Leader: leader.id, Quorum: rule, Progress: stats.Progress, HasProgressReport: true,
		Faults: stats.Faults, OwnDiskFault: leader.diskFault()}
	for _, id := range nodeIDs(w.nodes) {
		view.Members = append(view.Members, health.Member{ID: id, Voter: true})
	}
	if health.Assess(view).CanStop(n.id) != nil {
		w.result.UnsafeStopsRefused++
		return
	}
	w.summarize("health calls it safe to stop server %d", n.id)
	w.stop(n)
	w.after(time.Second, n.boot)
	couldRestart := make(map[wire.ServerID]bool)
	for _, o := range w.nodes {
		couldRestart[o.id] = o.alive && o.disk.damage == nil && o.disk.logIntact
	}
	if !rule.IsQuorum(couldRestart) {
		w.fail(SafeToStop, "without server %d, the voters that could vote after a restart are no quorum: %v", n.id, couldRestart)
	}
}

// planDamagedMajority stops all servers, damages the disks of most or all of them, and starts them again.
func (w *world) planDamagedMajority() {
	at := w.params.faultsUntil + quietPeriod
	order := w.shuffledNodes()
	if w.oneIn(2) { // an intact server may lack the latest writes
		w.at(at-time.Second, func() { w.stop(order[len(order)-1]) })
	}
	w.at(at, func() {
		w.stopAll(order...)
		majority := len(order)/2 + 1
		for _, n := range order[:majority+w.rnd.IntN(len(order)-majority+1)] {
			n.damageWhileStopped()
		}
		w.resetChecksTo(order...) // all that any server can still read must survive
		w.bootSoon(order...)
	})
	w.at(at+2*time.Second, w.followRepairAdvice)
	w.healed = at + 12*time.Second
}

// planRolledBackPeers damages the only server that has the latest writes. The other two were rolled back to older copies
// of their disks, and have used the same epoch again for more writes.
func (w *world) planRolledBackPeers() {
	order := w.shuffledNodes()
	last, peers := order[0], order[1:]
	at := w.params.faultsUntil + quietPeriod
	saved := make([]disk, len(peers))
	w.at(at, func() {
		w.stopAll(order...)
		for i, n := range peers {
			saved[i] = n.disk.clone()
		}
		w.bootSoon(order...)
	})
	w.at(at+1500*time.Millisecond, func() {
		w.stopAll(order...)
		last.damageWhileStopped()
		last.disk.damage.local.NeedsOperator = true
		for i, n := range peers {
			*n.disk = saved[i]
			n.disk.crash() // a simulated crash resets the disk's in-memory view to the copied log
		}
		w.resetChecksTo(peers...)
		last.diverged = true
		isolationFault(w, last, 6*time.Second)
		w.bootSoon(peers...)
	})
	w.at(at+9*time.Second, w.followRepairAdvice)
	w.healed = at + 12*time.Second
}

// followRepairAdvice runs 'troupe repair' on every server that waits for its repair, in random order, and again with
// --accept-data-loss if the refusal names that flag. It does not mind which server the message names. It repeats that
// until no server waits.
func (w *world) followRepairAdvice() {
	waiting := slices.DeleteFunc(w.shuffledNodes(), func(n *node) bool { return n.disk.damage == nil })
	if len(waiting) == 0 {
		w.after(time.Second, w.followDataLossAdvice)
		return
	}
	// Without the other servers' answers, the message says to start them, which the operator does first.
	n := waiting[0]
	decision := n.decideRepair(repair.Manual)
	if decision.Action == repair.Wait && decision.Obstacle != repair.PeersNotReady && len(decision.Survey.IDs(repair.Unreachable)) == 0 {
		decision = n.decideRepair(repair.AcceptDataLoss)
	}
	if decision.Action != repair.Wait {
		w.result.OperatorRepairs++
		n.applyRepair(decision)
	}
	w.healed = max(w.healed, w.now+2*time.Second)
	w.after(w.randUpTo(time.Second), w.followRepairAdvice)
}

// followDataLossAdvice trusts the empty voters if a server's status asks for that. It can, after the repair of a
// majority that could recover nothing.
func (w *world) followDataLossAdvice() {
	for _, n := range w.nodes {
		if !n.alive || n.serving {
			continue
		}
		if d := n.diagnose(); d.UnavailableCause == lifecycle.QuorumDataLost && w.trustEmpty(n, d) {
			w.healed = max(w.healed, w.now+2*time.Second)
			return
		}
	}
}
