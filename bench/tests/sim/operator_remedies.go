package sim

import (
	"cmp"
	"slices"
	"time"

	"troupe/cluster/bootstrap"
	lifecycle "troupe/cluster/node"
	"troupe/cluster/origin"
)

// The simulated operator reads the status of one unavailable server at a time, and follows the advice in it. Each
// function here carries out the advice that package reason prints for one cause of unavailability.

const (
	maxRemedies = 24
	remedyTime  = 6 * time.Second // how long the operator waits after each repair step
)

// followAdvice follows the servers' advice until every running server serves in one ensemble. It fails the run once the
// remaining attempts are used up.
func (w *world) followAdvice(left int) {
	waiting := slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return !n.alive || n.serving })
	switch {
	case len(waiting) == 0 && !w.hasSplitBrain():
		w.checkRemedied()
		return
	case left == 0:
		w.fail(RepairAdviceRestoresService, "the remedies do not restore service: %s", w.describeAll())
		return
	case w.o.Seed%2 == 1 && w.stopSharedAddressClone(): // its followers keep their data, so a quorum has to choose a history
		w.result.OperatorRepairs++
	case w.correctForeignAddresses() || w.endSplitBrain() || w.stopSharedAddressClone():
		w.result.OperatorRepairs++
	default:
		w.followOneRemedy(waiting, left)
	}
	w.after(remedyTime, func() { w.followAdvice(left - 1) })
}

// followOneRemedy carries out the remedy of one unavailable server. In half of the runs it does so on every server that
// shows the same cause, as an operator's script would.
func (w *world) followOneRemedy(waiting []*node, turn int) {
	causes, processes := make(map[*node]any), make(map[*node]uint64)
	for _, n := range waiting {
		causes[n], processes[n] = n.unavailabilityCause(), n.processID()
	}
	var remedied any
	for i := range waiting { // skip servers whose remedy has to be applied to another server
		n := waiting[(i+turn)%len(waiting)]
		if remedied != nil && (w.o.Seed/2%2 == 0 || causes[n] != remedied || n.processID() != processes[n]) {
			continue
		}
		if state := n.state(); n.followRemedy() {
			remedied = causes[n]
			w.result.OperatorRepairs++
			w.tracef("REMEDY: %s", state)
			w.summarize("the operator follows the advice: %s", state)
		}
	}
}

// unavailabilityCause returns why a server is unavailable: a bootstrap.WaitCause or a lifecycle.UnavailableCause.
func (n *node) unavailabilityCause() any {
	if n.bootstrapper != nil {
		return n.waitCause.Cause
	}
	return n.diagnose().UnavailableCause
}

// correctForeignAddresses restarts the servers whose configuration has an address of the bystander, without it. It reports
// whether there were any.
func (w *world) correctForeignAddresses() (some bool) {
	for _, n := range w.nodes {
		if n.alive && w.listsBystander(n) {
			w.stop(n)
			w.configure(n)
			n.boot()
			some = true
		}
	}
	return some
}

// endSplitBrain stops the side of a reported split brain that should not run, and makes its servers join the other side.
// It reports whether there was a split brain.
func (w *world) endSplitBrain() bool {
	if !w.hasSplitBrain() {
		return false
	}
	// The operator knows which machines are copies, and which side has the ensemble's data.
	merit := func(leader *node) (score int) {
		for _, n := range leader.servingGroup() {
			if !n.isClone && !w.damaged[n] {
				score += 10
			}
			if !n.isClone {
				score++
			}
		}
		if w.missingEarlyWrite(leader) == "" {
			score += 100
		}
		return score
	}
	leaders := w.leaders(false)
	keep := slices.MaxFunc(leaders, func(a, b *node) int { return merit(a) - merit(b) })
	var discard []*node
	for _, leader := range leaders {
		if leader != keep || w.o.PlantedBug == RemedyDiscardsData {
			discard = append(discard, leader.servingGroup()...)
		}
	}
	w.tracef("REMEDY: keep the group of %s", keep.address())
	w.summarize("the operator keeps the group of %s, and stops the others", keep.address())
	// The emptied servers get the server.N lines of the side that stays. With their own, a majority would bootstrap again.
	wouldBootstrap := !keep.selfManaged && len(discard) > len(w.voters)/2
	if wouldBootstrap && keep.isClone {
		w.listedAt = keep.listedAt
	}
	for _, n := range discard {
		w.moveDataAndRejoin(n, false)
		if wouldBootstrap && !n.isClone && keep.addresses()[n.id] != n.address() {
			w.stop(n)
			n.decommissioned = true
		}
	}
	return true
}

func (n *node) diagnose() lifecycle.Diagnosis {
	p := n.position()
	return n.machine.Diagnose(&p)
}

// followRemedy follows the repair advice in an unavailable server's status, and reports whether there was anything to
// do.
func (n *node) followRemedy() bool {
	w := n.w
	if n.bootstrapper != nil {
		return n.followBootstrapRemedy()
	}
	switch d := n.diagnose(); d.UnavailableCause {
	case lifecycle.Fenced:
		w.moveDataAndRejoin(n, false)
	case lifecycle.DuplicateID:
		n.stopCopy()
	case lifecycle.NoQuorum, lifecycle.LeaderUnreachable:
		return w.startOthers() || n.resolveRefusal()
	case lifecycle.NotMember:
		return w.startOthers() || n.resolveRefusal() || n.leaveOrRejoin()
	case lifecycle.StaleConfig:
		return w.startOthers() || n.needsRecovery() || n.resolveRefusal() || n.restartIfLost(d.Address)
	case lifecycle.QuorumDataLost:
		return w.startOthers() || w.trustEmpty(n, d)
	case lifecycle.FormerQuorumLost:
		w.stop(n)
		w.configure(n)
		n.boot()
	case lifecycle.StandaloneDataDiffers:
		for _, o := range w.nodes[:w.plan.Servers] {
			if o != n {
				w.moveDataAndRejoin(o, false)
			}
		}
	case lifecycle.Removed:
		return n.leaveOrRejoin()
	case lifecycle.StandaloneDataRejected:
		w.moveDataAndRejoin(n, false)
	case lifecycle.LogsDiverged, lifecycle.DigestMismatch:
		if !w.startOthers() {
			w.moveDataAndRejoin(n, true)
		}
	default:
		awaitsSilent := d.Wait.Cause == origin.SilentWithData || d.Wait.Cause == origin.ImportNeedsAll || d.Wait.Cause == origin.ClientSawData
		if awaitsSilent && w.startOthers() {
			return true
		}
		// Whatever the cause of the unavailability, the server may also report a split brain.
		return n.onlyObserversHaveData(d) || n.conflict != nil && n.resolveRefusal()
	}
	return true
}

// leaveOrRejoin follows the advice to a server that is not a member.
func (n *node) leaveOrRejoin() bool {
	if n.selfManaged {
		n.w.moveDataAndRejoin(n, false)
	} else {
		n.w.stop(n)
		n.decommissioned = true
	}
	return true
}

func (n *node) followBootstrapRemedy() bool {
	w := n.w
	switch n.waitCause.Cause {
	case bootstrap.PeersUnreachable:
		return w.startOthers() || n.stopLeftoverCaller() || n.forgetStopped()
	case bootstrap.JoinPending:
		return w.startOthers() || n.giveUpTakenID()
	case bootstrap.MembersUnreachable:
		return w.startOthers() || n.correctSeeds() || w.publishMembers() || w.startOver()
	case bootstrap.Leaderless, bootstrap.PromisedPeersMissing:
		return w.startOthers() || n.restartTrusted()
	case bootstrap.HasStandaloneData, bootstrap.RestoreConflict:
		w.moveDataAndRejoin(n, false)
	case bootstrap.PeerHasData:
		if !n.info.HasData {
			return false
		}
		w.moveDataAndRejoin(n, false)
	case bootstrap.UnexpectedServerCount, bootstrap.EnsembleSizeMismatch, bootstrap.OwnAddressUnknown:
		w.startOthers()
		for _, o := range w.nodes {
			if o.alive && o.bootstrapper != nil {
				w.configure(o)
				o.size = len(w.dnsRecords)
				o.restart()
			}
		}
	case bootstrap.OnlyObserverHasData:
		w.result.UnsimulatedRepairs, w.finish = 1, done // the observer's data have to be exported, which the simulator cannot do
	default:
		return false
	}
	return true
}

// giveUpTakenID empties a server that has left its ensemble, and whose id a member of the one that it asks to join has.
func (n *node) giveUpTakenID() bool {
	leader := n.w.nodeAt(n.waitCause.Addresses[0])
	if !n.disk.memberState.HasLeft || n.waitCause.Detail == "" || leader == nil {
		return false
	}
	id := n.disk.memberState.ServerID
	isServing := slices.ContainsFunc(leader.servingGroup(), func(o *node) bool { return o.id == id })
	isVoter := leader.serving && leader.servers().IsVoter(id)
	if !isServing && !isVoter {
		return false
	}
	n.w.moveDataAndRejoin(n, false)
	return true
}

// stopCopy stops the copies among the processes with this server's id, and restarts this server unless it is one.
func (n *node) stopCopy() {
	w := n.w
	other := w.nodeAt(cmp.Or(n.winner, n.diagnose().Address))
	switch {
	case n.isClone:
		w.stop(n)
	case other != nil && other.isClone:
		w.stop(other)
		n.restart()
	case other != nil && other.isRunningMember() && other.id == n.id: // a rolled-back leader has assigned the id twice
		w.moveDataAndRejoin(n, false)
	default:
		n.restart()
	}
}

// startOthers starts the servers that were scaled down, and reports whether there were any.
func (w *world) startOthers() (some bool) {
	for _, n := range w.nodes {
		if !n.alive && n.tree != nil && !n.isClone && !n.decommissioned {
			some = true
			if !slices.Contains(w.dnsRecords, n.address()) {
				w.dnsRecords = append(slices.Clip(w.dnsRecords), n.address())
			}
			n.boot()
		}
	}
	return some
}

// stopLeftoverCaller stops a copy that probes this server, and announces an address at which it does not run. It reports
// whether there was one.
func (n *node) stopLeftoverCaller() bool {
	for _, o := range n.w.nodes {
		if o.alive && o.isClone && o.believedAddress != o.address() && slices.Contains(n.waitCause.Addresses, o.believedAddress) {
			n.w.stop(o)
			return true
		}
	}
	return false
}

// forgetStopped removes the stopped servers from DNS, and restarts this server so that it forgets which members have
// probed it. It reports whether the server was waiting for a stopped one.
func (n *node) forgetStopped() bool {
	stopped := func(address string) bool { o := n.w.nodeAt(address); return o == nil || !o.alive }
	if !slices.ContainsFunc(n.waitCause.Addresses, stopped) {
		return false
	}
	n.w.dnsRecords = slices.DeleteFunc(slices.Clone(n.w.dnsRecords), stopped)
	n.restart()
	return true
}

// correctSeeds restarts a server with the DNS name of all servers as its ensemble.servers, and reports whether it had
// other seeds.
func (n *node) correctSeeds() bool {
	if n.seeds == nil {
		return false
	}
	n.w.configure(n)
	n.restart()
	return true
}

// publishMembers adds the serving members that DNS lacks, and reports whether there were any.
func (w *world) publishMembers() (some bool) {
	for _, n := range w.nodes {
		if n.serving && !n.isClone && !slices.Contains(w.dnsRecords, n.address()) {
			w.dnsRecords, some = append(slices.Clip(w.dnsRecords), n.address()), true
		}
	}
	return some
}

// restartIfLost restarts a server whose membership is stale, if the peer that had the newer membership no longer runs
// at the given address.
func (n *node) restartIfLost(address string) bool {
	if o := n.w.nodeAt(address); o != nil && o.alive {
		return false
	}
	n.restart()
	return true
}

// onlyObserversHaveData ends the run if all voters are empty and this observer is not. The remedy is a recovery,
// which has runs of its own: see RecoveryPlan.
func (n *node) onlyObserversHaveData(d lifecycle.Diagnosis) bool {
	if d.Wait.Cause != origin.OnlyObserver {
		return false
	}
	n.w.result.UnsimulatedRepairs, n.w.finish = 1, done
	return true
}

// needsRecovery ends the run if this server has a stale configuration, and only an observer has the later one. The remedy
// is a recovery too.
func (n *node) needsRecovery() bool {
	for _, o := range n.w.nodes {
		if o == n || !o.isRunningMember() || o.servers().IsVoter(o.id) || !o.servers().IsVoter(n.id) {
			continue
		}
		newest := o.lineage()
		hasConfig := func(v *node) bool {
			return v != n && v.isRunningMember() && o.servers().IsVoter(v.id) && v.disk.ensemble == o.disk.ensemble &&
				v.lineage().LastZxid >= newest.ConfigVersion
		}
		if !slices.ContainsFunc(n.w.nodes, hasConfig) {
			n.w.result.UnsimulatedRepairs, n.w.finish = 1, done
			return true
		}
	}
	return false
}

// startOver moves the data of all servers aside if no member is left, so that they bootstrap a new ensemble.
func (w *world) startOver() bool {
	if slices.ContainsFunc(w.nodes, func(n *node) bool { return n.isRunningMember() && !n.isClone }) {
		return false
	}
	for _, n := range w.nodes {
		if n.alive {
			w.moveDataAndRejoin(n, false)
		}
	}
	return true
}

// resolveRefusal repairs a server that its peers refuse to connect to. A cloned server is stopped. A server whose data
// differ from the serving ensemble's moves its data aside and rejoins.
func (n *node) resolveRefusal() bool {
	w := n.w
	clone := slices.IndexFunc(w.nodes, func(o *node) bool { return o.isClone && o.alive && o.id == n.id })
	switch {
	case clone >= 0:
		w.stop(w.nodes[clone])
	case n.conflict != nil && (n.conflict.Serving || n.conflict.IsSoleVoter), n.refusedBy != nil && n.refusedBy.alive && n.refusedBy.isRunningMember():
		w.moveDataAndRejoin(n, false)
	case n.refusedAsDuplicate(): // for a duplicate server id, the advice is to empty the data directories
		w.stop(n)
		n.disk.wipe()
		w.configure(n)
		n.boot()
	default:
		return n.correctDiscovery()
	}
	return true
}

// refusedAsDuplicate reports whether a member that this server dials is already linked to another process with this
// server's id. That happens when a leader restored from a volume snapshot assigns an id a second time.
func (n *node) refusedAsDuplicate() bool {
	for id, address := range n.addresses() {
		if o := n.w.nodeAt(address); n.selfManaged && o != nil && o != n && o.isRunningMember() && o.id == id &&
			o.streams[n.id] != nil && n.streams[id] == nil {
			return true
		}
	}
	return false
}

// correctDiscovery makes ensemble.servers resolve to all servers again, and reports whether anything changed.
func (n *node) correctDiscovery() bool {
	w := n.w
	if !n.selfManaged || n.isClone || n.seeds == nil && slices.Contains(w.dnsRecords, n.address()) {
		return false
	}
	if !slices.Contains(w.dnsRecords, n.address()) {
		w.dnsRecords = append(slices.Clip(w.dnsRecords), n.address())
	}
	n.seeds = nil
	n.restart()
	return true
}

// trustEmpty restarts the voters that a diagnosis lists as empty, with trustEmptyServers.
func (w *world) trustEmpty(n *node, d lifecycle.Diagnosis) (some bool) {
	addresses := n.addresses()
	for _, id := range d.EmptyVoters {
		if o := w.nodeAt(addresses[id]); o != nil {
			some = o.restartTrusted() || some
		}
	}
	return some
}

func (n *node) restartTrusted() bool {
	if n.trustsEmptyServers {
		return false
	}
	n.w.stop(n)
	n.trustsEmptyServers = true
	n.boot()
	return true
}

// moveDataAndRejoin moves a server's data to a safe place, and starts it with the ensemble's configuration. A clone stays stopped.
func (w *world) moveDataAndRejoin(n *node, trusted bool) {
	w.stop(n)
	w.quarantined = append(w.quarantined, *n.disk)
	n.disk.wipe()
	for _, o := range w.nodes { // an operator discards one side of a conflict, never both
		if o.refusedBy == n {
			o.refusedBy = nil
		}
	}
	if !n.isClone {
		w.configure(n)
		n.trustsEmptyServers = trusted
		n.boot()
	}
}
