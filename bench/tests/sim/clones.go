package sim

import (
	"slices"
	"time"

	"troupe/wire"
)

// This file has the operator's mistakes that leave copies of disks, or retired machines, running beside the ensemble.

// cloneStartTime is how long a copy may take to find its original.
const cloneStartTime = 2 * time.Second

// clone starts a copy of a server's disk and configuration at another address.
func (w *world) clone(n *node, d disk) *node {
	c := w.spare()
	if c == nil {
		return nil
	}
	w.configure(c)
	c.id, c.isClone = n.id, true
	c.install(d)
	c.boot()
	return c
}

// cloneServer starts an old copy of n's disk.
func (w *world) cloneServer(n *node, d disk) *node {
	c := w.clone(n, d)
	if c != nil {
		w.watchOriginal(n, c)
		// A copy of a former sole voter needs nobody's vote, and a restored ensemble is not its own any more.
		w.splitBrainPossible = w.splitBrainPossible || c.isRunningMember() && c.lineage().IsSoleVoter && c.disk.ensemble != n.disk.ensemble
		// Servers that have all moved find each other one by one, as after a partition, so each may first reach another copy.
		w.splitBrainPossible = w.splitBrainPossible || !n.alive && w.plan.includes(MoveAllServers)
	}
	return c
}

// cloneUnwritten starts a copy of n's disk from before its first record; the seed says how many disk writes before. The copy
// gets a DNS record, since the members would not believe the address of a caller without a cluster id.
func (w *world) cloneUnwritten(n *node) *node {
	all := w.unwritten[n]
	c := w.cloneServer(n, all[len(all)-1-int(w.o.Seed%uint64(len(all)))])
	if c != nil {
		w.dnsRecords = append(slices.Clip(w.dnsRecords), c.address())
	}
	return c
}

// snapshotIfUnwritten keeps each state that a member's disk has before its first record.
func (w *world) snapshotIfUnwritten(d *disk) {
	if last, _ := d.log.last(); last == 0 && w.operatorState != nil && w.plan.includes(CloneBeforeFirstWrite) {
		w.unwritten[d.node] = append(w.unwritten[d.node], d.clone())
	}
}

// watchOriginal protects a member that goes on serving while its copy starts: that copy must never displace it.
func (w *world) watchOriginal(original, c *node) {
	inc, cloneInc, faults := original.incarnation, c.incarnation, w.result.Faults
	w.after(cloneStartTime, func() {
		undisturbed := original.incarnation == inc && c.incarnation == cloneInc && w.result.Faults == faults && !w.splitBrainPossible && !w.damaged[original]
		sameEnsemble := original.disk.ensemble == c.disk.ensemble || w.plan.includes(CloneBeforeFirstWrite)
		if undisturbed && original.serving && original.id == c.id && sameEnsemble {
			c.startedBesideOriginal = true
		}
	})
}

// checkDuplicate is called when n fences itself in favor of another process with its id.
func (w *world) checkDuplicate(n, other *node) {
	if other != nil && other.startedBesideOriginal && !n.isClone {
		w.fail(LiveMemberKeepsItsID, "%s is displaced by a copy that was started while it served: %s", n.address(), w.describeAll())
	}
}

// cloneMajority starts current copies of two servers' disks, configured to find each other, as a restore drill does.
func (w *world) cloneMajority(first int, partitioned bool) {
	var clones []*node
	for i := range 2 {
		if n := w.nodes[(first+i)%w.plan.Servers]; n.isRunningMember() {
			if c := w.clone(n, n.disk.clone()); c != nil {
				clones = append(clones, c)
			}
		}
	}
	for _, c := range clones {
		w.stop(c)
		c.seeds = nil
		for _, o := range clones {
			c.seeds, c.listedAt = append(c.seeds, o.address()), withAddress(c.listedAt, o.id, o.address())
		}
		// Static clones have no address of their originals, so nothing can keep them from serving.
		w.splitBrainPossible = w.splitBrainPossible || !c.selfManaged || partitioned
		c.boot()
	}
	if !partitioned {
		return
	}
	w.healed = max(w.healed, w.now+partitionTime)
	for _, p := range w.pairs {
		if slices.Contains(clones, p.nodes[0]) != slices.Contains(clones, p.nodes[1]) {
			p.block(0, partitionTime)
			p.block(1, partitionTime)
		}
	}
}

// retireMachines moves the two servers after survivor to new machines, on which a backup is about to be restored. The
// old machines are powered on again later, with their disks, addresses and configuration.
func (w *world) retireMachines(survivor int) {
	seeds, lines := w.dnsRecords, w.listedAt
	for i := 1; i <= 2; i++ {
		n, old := w.nodes[(survivor+i)%w.plan.Servers], w.spare()
		if old == nil || !n.isRunningMember() {
			continue
		}
		w.configure(old)
		old.id, old.isClone, old.host, old.tree = n.id, true, n.host, n.tree
		old.install(n.disk.clone())
		host := w.newHosts(1)
		w.readdress([]*node{n}, host)
		n.host = host[0]
		old.seeds, old.listedAt = seeds, lines
		w.listedAt = withAddress(w.listedAt, wire.ServerID(n.slot), n.address())
		w.after(w.randUpTo(partitionTime), func() {
			if !old.decommissioned {
				old.boot()
			}
		})
	}
	for _, n := range w.servers() {
		n.listedAt = w.listedAt
	}
	w.healed, w.splitBrainPossible = max(w.healed, w.now+partitionTime), true
}

// restartInTurn restarts the servers one at a time, starting with the server at index first.
func (w *world) restartInTurn(first int) {
	const downtime, uptime = 2500 * time.Millisecond, 1500 * time.Millisecond
	const rounds = 4
	for i := range rounds {
		n := w.nodes[(first+i)%w.plan.Servers]
		w.after(time.Duration(i)*(downtime+uptime), func() {
			if n.alive && !n.standalone {
				for _, o := range w.nodes {
					if s := o.streams[n.id]; o.isRunningMember() && s != nil && s.pair.nodes[1-s.pair.side(o)] == n {
						o.machine.PeerShutDown(n.id)
					}
				}
				w.stop(n)
				w.after(downtime, n.boot)
			}
		})
	}
	w.healed = max(w.healed, w.now+rounds*(downtime+uptime))
}
