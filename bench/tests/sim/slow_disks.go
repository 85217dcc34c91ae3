package sim

import (
	"slices"
	"time"

	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// planSlowDisks makes disks so slow that their servers apply many committed records before their own WAL has synced
// them. Half of the time, the slow server or all servers lose power meanwhile.
func (w *world) planSlowDisks() {
	for range 4 {
		w.at(w.randBetween(w.params.faultsFrom, w.params.faultsUntil), func() {
			w.inject(fault{"very slow disk", 7 * time.Second, 2 * time.Second, verySlowDisk}, pick(w, w.nodes))
		})
	}
}

func verySlowDisk(w *world, n *node, d time.Duration) {
	n.disk.fsyncLatency = w.randBetween(100*time.Millisecond, 1200*time.Millisecond)
	w.after(d, func() { n.disk.fsyncLatency = 0 })
	if w.oneIn(2) {
		w.after(w.randUpTo(d), func() {
			pick(w, []func(*world, *node, time.Duration){powerLossFault, powerCutOfAll})(w, n, w.randUpTo(time.Second))
		})
	}
}

// The scenario SlowLeader slows disks down from slowLeaderFrom to slowLeaderUntil, and injects no other faults before
// that ends.
const slowLeaderFrom, slowLeaderUntil = 3 * time.Second, 14 * time.Second

// writesWaitForLeadersDisk reports whether the leaders of this run have no memory for records that their logs lack.
func (w *world) writesWaitForLeadersDisk() bool { return w.o.Seed%2 == 1 }

// planSlowLeader slows down either the leader's disk or all disks. It checks that leadership moves only in the first case,
// and only if writes wait for that disk.
func (w *world) planSlowLeader() {
	w.at(slowLeaderFrom, func() {
		all, latency := w.oneIn(2), w.randBetween(400*time.Millisecond, 700*time.Millisecond)
		var leader *node
		for _, n := range w.nodes {
			if n.leader != nil {
				leader = n
			}
			if all || n.leader != nil {
				n.disk.fsyncLatency, n.disk.maxFsyncJitter = latency, w.randUpTo(latency)
			}
		}
		term := leader.roleID
		w.at(slowLeaderUntil, func() {
			mustMove := !all && w.writesWaitForLeadersDisk()
			if stayed := leader.leader != nil; !mustMove && leader.roleID != term || mustMove && stayed {
				w.fail(Liveness, "%v was the leader when disks became slow (all disks = %v); still the leader = %v, want %v", leader, all, stayed, !mustMove)
			}
			for _, n := range w.nodes {
				n.disk.fsyncLatency, n.disk.maxFsyncJitter = 0, 0
			}
		})
	})
}

// noteDurable records that a server has synced an entry, under its present id: a wiped server may get another.
func (c *globalHistory) noteDurable(n *node, e *entry) {
	c.syncedBy[e.cumulativeHash] = append(c.syncedBy[e.cumulativeHash], n.id)
}

// checkAhead is called before a server applies a record that is not durable in its own log.
func (w *world) checkAhead(n *node, r *schema.Record) {
	e := n.disk.pendingImage.at(r.Zxid)
	if e == nil || r.Op == wire.OpChangeServers {
		w.fail(Durability, "%v applies %v %v, which is not in its log", n, r.Op, r.Zxid)
		return
	}
	has := make(map[wire.ServerID]bool)
	for _, id := range w.history.syncedBy[e.cumulativeHash] {
		has[id] = true
	}
	rules := []quorum.Config{n.servers()}
	if w.o.Scenario.editsFiles() { // the rule may have changed since the record was committed
		rules = append(rules, w.leadersRules...)
	}
	if !slices.ContainsFunc(rules, func(c quorum.Config) bool { return c.Quorum().IsQuorum(has) }) {
		w.fail(Durability, "%v applies %v, which neither it nor a quorum has synced: %v", n, r.Zxid, has)
	}
}

// checkStored checks after a crash that neither the checkpoint nor the commit point on a disk is ahead of its log.
func (w *world) checkStored(d *disk) {
	if last, _ := d.log.last(); d.damage == nil && max(d.state.zxid, d.committed) > last {
		w.fail(Durability, "%v has a checkpoint at %v and a commit point of %v, but its log ends at %v", d.node, d.state.zxid, d.committed, last)
	}
}

// alterEvent lets a planted bug alter an event before a leader or follower handles it.
func (m PlantedBug) alterEvent(e zab.Event) zab.Event {
	if r, ok := e.(zab.Received); ok && m == ApplyBeforeNeededFsync {
		if c, ok := r.Message.(*peermsg.Commit); ok {
			r.Message = &peermsg.QuorumCommit{JoinAttemptID: c.JoinAttemptID, Zxid: c.Zxid}
			return r
		}
	}
	return e
}

// flushesFirst reports whether a server flushes its WAL before an election. With the planted bug VoteBeforeWALFlush, a
// server that has applied records that its WAL has not synced skips the flush.
func (m PlantedBug) flushesFirst(n *node) bool {
	last, _ := n.disk.log.last()
	return m != VoteBeforeWALFlush || n.tree.AppliedZxid() <= last
}
