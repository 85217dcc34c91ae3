package sim

import (
	"slices"
	"time"

	"troupe/cluster/repair"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// The simulated disk holds records, not bytes, so damage is modelled as package persistence reports it. A flipped bit,
// a zeroed block or a missing file makes the data unreadable. A truncation, a zeroed tail or an old file version leaves
// a readable log that ends below its high watermark. Package cluster/repair decides what follows, as in a real server.

// damage describes the corruption of a disk. A server cannot start from a damaged disk.
type damage struct {
	latent bool             // the server is still running, and its scrub has found the damage
	local  repair.LocalData // what the files show; set once the server has stopped
	last   deliveredRecord  // the last committed record that the disk had before the damage
}

const repairInterval = 500 * time.Millisecond

// planDamage corrupts the disks of a minority. The other servers may lack the latest writes, or be down for a while.
func (w *world) planDamage() {
	order := w.shuffledNodes()
	k := (len(order) - 1) / 2
	victims, behind, away := order[:k], order[k:2*k], order[2*k]
	at := w.randBetween(2*time.Second, w.params.faultsUntil)
	if w.oneIn(2) { // stop some servers first, so that only one intact server gets the next writes
		w.at(at, func() { w.stopAll(behind...) })
	}
	at += w.randBetween(time.Second, 2*time.Second)
	w.at(at, func() {
		if w.oneIn(2) {
			w.stop(away)
		}
		for _, n := range victims {
			if n.alive && w.oneIn(4) {
				n.damageWhileRunning(w.randUpTo(repairInterval))
			} else {
				n.damageWhileStopped()
			}
		}
		w.bootSoon(order[:2*k]...)
	})
	at += w.randBetween(time.Second, 4*time.Second)
	w.at(at, away.boot)
	w.healed = max(w.healed, at+2*repairInterval)
}

func (w *world) shuffledNodes() []*node {
	order := slices.Clone(w.nodes)
	w.rnd.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	return order
}

func (w *world) stopAll(all ...*node) {
	for _, n := range all {
		w.stop(n)
	}
}

func (w *world) bootSoon(all ...*node) {
	for _, n := range all {
		w.after(w.randUpTo(300*time.Millisecond), n.boot)
	}
}

// damageWhileStopped stops a server, and gives its disk a random fault.
func (n *node) damageWhileStopped() {
	w, d := n.w, n.disk
	w.stop(n)
	last, _ := d.log.last()
	d.damage = &damage{local: repair.LocalData{Self: n.id, Config: n.file, ClusterID: d.ensemble, History: n.diskState().History,
		CommittedZxid: min(d.committed, last), LastZxid: last, Empty: last == 0}}
	for _, l := range slices.Backward(w.history.committed) {
		if hasRecord(n, l) {
			d.damage.last = l
			break
		}
	}
	if first := d.log.indexAfter(d.state.zxid); first < len(d.log.entries) && !w.oneIn(3) {
		keep := first + w.rnd.IntN(len(d.log.entries)-first)
		d.log.entries = d.log.entries[:keep:keep]
		w.summarize("the log of server %d loses its records after the first %d", n.id, keep)
		if w.o.PlantedBug == VoteWithTruncatedLog {
			end, _ := d.log.last()
			d.damage, d.committed = nil, min(d.committed, end)
			d.crash()
			return
		}
	} else {
		w.summarize("the snapshot of server %d fails its checksum", n.id)
		d.state = newDisk(w, n).state
		if d.log.trimmedZxid != 0 { // otherwise the log alone has all data
			d.log = simLog{}
		}
	}
	recoverable, _ := d.log.last()
	d.committed = min(d.committed, recoverable)
	d.crash() // a simulated crash resets the disk's in-memory view to the damaged log
	d.damage.local.RecoverableZxid, d.damage.local.Lossless = recoverable, recoverable == last
	w.after(w.randUpTo(repairInterval), n.repairItself)
}

// damageWhileRunning damages the snapshot of a running server, which rewrites its files from memory after the delay.
func (n *node) damageWhileRunning(delay time.Duration) {
	w, found, due := n.w, &damage{latent: true}, n.w.now+delay
	w.summarize("the scrub finds damage on server %d", n.id)
	n.disk.damage = found
	var watch func()
	watch = func() {
		switch {
		case n.disk.damage != found:
			return
		case !n.alive:
			n.damageWhileStopped()
			return
		case w.o.PlantedBug == DiscardIntactTree && n.follower != nil:
			n.damageWhileStopped()
			n.discardData(true)
			return
		case w.now >= due && n.pauseCount == 0 && w.o.PlantedBug != DiscardIntactTree:
			n.disk.whenIdle(func() { n.rewriteFromMemory(found) })
		}
		n.reportDiskFault()
		w.after(tickInterval, watch)
	}
	watch()
}

// reportDiskFault tells the leader or follower whether the disk is damaged.
func (n *node) reportDiskFault() {
	n.runUnlessPaused(n.incarnation, func() {
		if n.w.o.PlantedBug != HealthIgnoresDisks {
			n.stepRole(zab.DiskFault{Fault: n.diskFault()})
		}
	})
}

func (n *node) diskFault() peermsg.DiskFault {
	if n.disk.damage != nil && n.w.o.PlantedBug != HealthIgnoresDisks {
		return peermsg.DiskDamaged
	}
	return peermsg.DiskOK
}

// rewriteFromMemory replaces the files by a snapshot of the tree, and a log that has only the later records.
func (n *node) rewriteFromMemory(found *damage) {
	d, applied := n.disk, n.tree.AppliedZxid()
	sum, logged := d.log.sumAt(applied)
	if d.damage != found || !logged || len(d.queue) > 0 {
		return
	}
	d.state = &state{tree: clone(n.tree), zxid: applied, index: n.nextApplyIndex, last: n.delivered}
	d.log = simLog{entries: slices.Clone(d.log.entries[d.log.indexAfter(applied):]), trimmedZxid: applied, trimmedHash: sum}
	d.pendingImage = simLog{entries: slices.Clone(d.log.entries), trimmedZxid: applied, trimmedHash: sum}
	d.damage = nil
	n.w.summarize("server %d rewrites its files from memory", n.id)
	n.w.result.DiskRepairs++
	n.reportDiskFault()
}

// failsToSendSnapshot reports whether the leader's snapshot is damaged, and ends the transfer if so.
func (n *node) failsToSendSnapshot(f zab.SendSnapshot) bool {
	if n.disk.damage == nil {
		return false
	}
	role := n.roleID
	n.after(n.w.params.fsyncLatency, func() {
		if n.roleID != role {
			return
		}
		n.send(f.Peer, &peermsg.Leave{JoinAttemptID: f.JoinID, Reason: "the snapshot could not be sent"})
		n.stepRole(zab.PeerDisconnected{Peer: f.Peer})
		if n.w.o.PlantedBug != DiscardIntactTree {
			n.stepRole(zab.SnapshotUnreadable{})
		}
	})
	return true
}

// awaitsRepair reports whether the server finds its disk damaged at startup.
func (n *node) awaitsRepair() bool { return n.disk.damage != nil }

// repairItself asks the peers until a repair is safe. As in a real server, the answers may be stale by the time the
// repair starts.
func (n *node) repairItself() {
	found := n.disk.damage
	if found == nil {
		return
	}
	decision := n.decideRepair(repair.Automatic)
	if decision.Action == repair.Wait {
		n.w.after(repairInterval, n.repairItself)
		return
	}
	n.w.after(n.w.randUpTo(2*n.w.params.networkLatency), func() {
		if n.disk.damage == found {
			n.applyRepair(decision)
		}
	})
}

// decideRepair collects the answers of the reachable peers. A server that waits for its repair answers too.
func (n *node) decideRepair(request repair.Request) repair.Decision {
	var peers []repair.PeerHealth
	for _, p := range n.w.nodes {
		d := p.disk
		h := peermsg.Health{Server: p.id, ClusterID: d.ensemble, Damaged: d.damage != nil}
		switch {
		case p == n, p.pauseCount > 0, n.w.pairOf(n, p).blocked != [2]int{}:
		case p.alive:
			h.Serving, h.LogIntact, h.LogLost = p.serving && d.logIntact, d.logIntact, !d.logIntact
			h.LastZxidPerEpoch, h.History = d.epochEnds(), p.diskState().History
			peers = append(peers, repair.PeerHealth{Config: p.servers(), Health: h})
		case d.damage != nil && !d.damage.latent:
			h.RecoverableZxid = &d.damage.local.RecoverableZxid
			peers = append(peers, repair.PeerHealth{Config: p.file, Health: h})
		}
	}
	return n.w.o.PlantedBug.decideRepair(n.disk.damage.local, peers, request)
}

func (n *node) applyRepair(decision repair.Decision) {
	n.w.result.DiskRepairs++
	if decision.Action == repair.CopyFromPeers {
		n.discardData(decision.Redundant)
		return
	}
	d, local := n.disk, n.disk.damage.local
	n.w.summarize("server %d rebuilds its data up to %v", n.id, local.RecoverableZxid)
	if !local.Lossless {
		d.storeIntegrity(true)
		d.accepted = max(d.accepted, local.LastZxid.Epoch())
		d.current = local.RecoverableZxid.Epoch()
	}
	d.damage = nil
	n.w.bootSoon(n)
}

// discardData empties a damaged disk. It fails the run if files that expire had the last copy of a committed record.
func (n *node) discardData(expires bool) {
	w, last := n.w, n.disk.damage.last
	intactCopy := func(o *node) bool {
		sum, logged := o.disk.log.sumAt(last.zxid)
		trimmed := last.zxid < o.disk.log.trimmedZxid && slices.Contains(w.history.committed, last)
		return o.disk.damage == nil && (logged && sum == last.cumulativeHash || trimmed)
	}
	if expires && last.zxid != 0 && !slices.ContainsFunc(w.nodes, intactCopy) {
		w.fail(LastCopyNeverDeleted, "%v discards the last copy of %v", n, last.zxid)
	}
	w.summarize("server %d quarantines its files", n.id)
	rules := n.disk.quorumRules
	n.disk.wipe()
	n.disk.quorumRules = rules
	if w.o.PlantedBug != RepairWithoutQuorum {
		n.disk.markEmptied()
	}
	w.bootSoon(n)
}

// decideRepair is repair.Decide, unless a bug is planted in it.
func (m PlantedBug) decideRepair(l repair.LocalData, peers []repair.PeerHealth, request repair.Request) repair.Decision {
	switch {
	case m == RepairWithoutQuorum && request == repair.Manual && !l.Lossless:
		return repair.Decision{Action: repair.CopyFromPeers}
	case m == AcceptLossOnAnyServer && request == repair.AcceptDataLoss:
		return repair.Decision{Action: repair.Rebuild}
	case m == RepairComparesOnlyZxids:
		l.History = nil
		for i := range peers {
			peers[i].History = nil
		}
	}
	return repair.Decide(l, peers, request)
}

// nodeIDs returns the servers' ids.
func nodeIDs(all []*node) (ids []wire.ServerID) {
	for _, n := range all {
		ids = append(ids, n.id)
	}
	return ids
}
