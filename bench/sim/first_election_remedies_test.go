package sim

import (
	"maps"
	"slices"

	"troupe/cluster/handshake"
	lifecycle "troupe/cluster/node"
	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// The operator of a first election reads the status of each server that does not serve, and does what package reason prints
// for the first one that asks for something. The operator knows which machine is lost, and which data are worth most.

const (
	maxFirstElectionRemedies = 6
	// maxWaitWithoutAdvice allows for the failed attempts to synchronize after which a status names their cause.
	maxWaitWithoutAdvice = 8 * initTimeout
)

func (r *firstElectionRun) followAdvice() {
	w := r.w
	waiting := slices.DeleteFunc(r.running(), func(n *node) bool { return n.serving })
	if !r.awaitPromise(waiting) && (slices.ContainsFunc(waiting, r.resolveConflict) || slices.ContainsFunc(waiting, r.endWait)) {
		r.remedies++
		r.lastChange = w.now
	}
	if r.remedies > maxFirstElectionRemedies || w.now > r.lastChange+maxWaitWithoutAdvice {
		w.fail(RepairAdviceRestoresService, "the remedies do not restore service: %s", w.describeAll())
	}
}

// awaitPromise reports whether a server promises to go on by itself, and fails the run if it does so for too long. The time
// counts from the first such status, and not from the last remedy: the wait begins again when its quorum breaks up.
func (r *firstElectionRun) awaitPromise(waiting []*node) bool {
	w := r.w
	i := slices.IndexFunc(waiting, func(n *node) bool { return n.diagnose().Wait.Cause == origin.SilentVoters })
	switch {
	case i < 0 || r.hasRefusals():
		r.promisedSince = 0
		return false
	case r.promisedSince == 0:
		r.promisedSince = w.now
	case w.now >= r.promisedSince+remedyTime:
		w.fail(RepairAdviceRestoresService, "%v still promises to go on by itself: %s", waiting[i], w.describeAll())
	}
	return true
}

func (r *firstElectionRun) hasRefusals() bool {
	return slices.ContainsFunc(r.running(), func(n *node) bool { return len(r.refusals(n)) > 0 })
}

// refusals returns the running servers with which n cannot link. Its status then has the reason of the one that refuses.
func (r *firstElectionRun) refusals(n *node) []*node {
	return slices.DeleteFunc(r.running(), func(o *node) bool {
		forbids := lifecycle.CompareLineage(n.lineage(), o.lineage()).ForbidsConnection()
		return o == n || n.streams[o.id] != nil || !forbids && !n.rejectsPeer(o) && !o.rejectsPeer(n)
	})
}

// resolveConflict recovers a disk that a pending recovery has left out, or else empties the side that is worth less.
func (r *firstElectionRun) resolveConflict(n *node) bool {
	others := r.refusals(n)
	if len(others) == 0 {
		return false
	}
	o := others[0]
	if n.checkPeer(o) == handshake.RecoveryConflict && n.awaitsFirstElection() != o.awaitsFirstElection() {
		leftOut := n
		if n.awaitsFirstElection() {
			leftOut = o
		}
		if !leftOut.serving && leftOut.canRecover() {
			return r.recoverAll([]*node{leftOut})
		}
	}
	worth := func(n *node) int {
		last, _ := n.disk.log.last()
		return len(n.disk.writes(last)) + 1000*len(slices.DeleteFunc(n.servingGroup(), func(o *node) bool { return !o.serving }))
	}
	if worth(o) < worth(n) {
		n = o
	}
	r.discard(n)
	return true
}

func (n *node) awaitsFirstElection() bool { return n.disk.recovery != nil && n.disk.imported }

// canRecover reports whether 'troupe ensemble recover' accepts a disk.
func (n *node) canRecover() bool {
	return !n.disk.imported || n.disk.recovery != nil || n.disk.restore.ID != ""
}

// giveUp exempts a server's writes from the check, because a remedy has told the operator that they are lost.
func (r *firstElectionRun) giveUp(n *node) {
	last, _ := n.disk.log.last()
	maps.Copy(r.givenUp, n.disk.writes(last))
}

// discard moves a server's data aside.
func (r *firstElectionRun) discard(n *node) {
	r.w.tracef("REMEDY: move the data of %v aside: %s", n, r.w.describeAll())
	r.w.stop(n)
	r.giveUp(n)
	n.disk.wipe()
	n.boot()
}

// restart stops servers, changes them, and starts them.
func (r *firstElectionRun) restart(servers []*node, what string, change func(*node)) bool {
	r.w.tracef("REMEDY: %s %v: %s", what, servers, r.w.describeAll())
	for _, n := range servers {
		r.w.stop(n)
	}
	for _, n := range servers {
		change(n)
		n.boot()
	}
	return len(servers) > 0
}

// recoverAll recovers disks. The command says that an older copy may cost writes, and a disk that has gone on without a
// voter has warned that it may be one.
func (r *firstElectionRun) recoverAll(servers []*node) bool {
	for _, n := range servers {
		for _, id := range n.disk.absentVoters {
			r.giveUp(r.w.nodes[id])
		}
	}
	return r.restart(servers, "recover", func(n *node) { n.recover(true) })
}

// withoutLostServer deletes the line of the lost server in every file, and recovers the others.
func (r *firstElectionRun) withoutLostServer() bool {
	var file quorum.Config
	for _, n := range r.w.nodes[:r.w.plan.Servers] {
		if n.decommissioned {
			r.giveUp(n)
		} else {
			file.Voters = append(file.Voters, n.id)
		}
	}
	for _, n := range r.running() {
		n.file = file
	}
	return r.recoverAll(r.running())
}

// endWait applies the remedy for a server's wait, and reports whether the status has one.
func (r *firstElectionRun) endWait(n *node) bool {
	d := n.diagnose()
	those := func(test func(*node) bool) []*node {
		return slices.DeleteFunc(r.running(), func(o *node) bool { return !test(o) })
	}
	withData := those(func(o *node) bool { return !o.disk.isEmpty() })
	namesLost := func(ids []wire.ServerID) bool {
		return len(ids) > 0 && !slices.ContainsFunc(ids, func(id wire.ServerID) bool { return !r.w.nodes[id].decommissioned })
	}
	trust := func(o *node) { o.trustsEmptyServers = true }
	switch {
	case d.Wait.Cause == origin.SilentWithData && namesLost(d.Wait.Servers):
		return r.restart(those(func(o *node) bool { return o.diagnose().Wait.Cause == origin.SilentWithData }), "restart", func(*node) {})
	case d.UnavailableCause == lifecycle.StandaloneDataDiffers && namesLost([]wire.ServerID{d.Peer}): // the choice is made
		r.giveUp(r.w.nodes[d.Peer])
		return r.restart(r.running(), "restart", func(*node) {})
	case d.Wait.Cause == origin.ImportNeedsAll && namesLost(d.Wait.Servers):
		return r.restart(those(func(o *node) bool { return slices.Contains(d.EmptyVoters, o.id) }), "trust", trust)
	case d.Wait.Cause == origin.MustJoin && len(withData) == 0:
		for _, o := range r.w.nodes {
			r.giveUp(o)
		}
		return r.restart(r.running(), "undo", func(o *node) { o.disk.awaitsRecovery = false })
	case d.UnavailableCause == lifecycle.JoinOnly && len(withData) == 0 && !n.trustsEmptyServers:
		return r.restart([]*node{n}, "trust", trust)
	case d.UnavailableCause == lifecycle.RecoveryAwaitsVoters && namesLost(d.Unreachable),
		d.UnavailableCause == lifecycle.NoQuorum && namesLost(d.Unreachable):
		return r.withoutLostServer()
	case (d.UnavailableCause == lifecycle.QuorumDataLost || d.UnavailableCause == lifecycle.FormerQuorumLost) && len(withData) == 0:
		return r.restart(r.running(), "move the data aside", func(o *node) { o.disk.wipe() })
	case d.UnavailableCause == lifecycle.QuorumDataLost, d.UnavailableCause == lifecycle.FormerQuorumLost:
		// If all are recovered, the command says so and changes nothing. Their own statuses have the next step.
		return slices.ContainsFunc(withData, func(o *node) bool { return !o.awaitsFirstElection() }) && r.recoverAll(withData)
	case d.UnavailableCause == lifecycle.LogsDiverged:
		n.trustsEmptyServers = true
		fallthrough
	case d.UnavailableCause == lifecycle.StandaloneDataRejected:
		r.discard(n)
		return true
	}
	return false
}
