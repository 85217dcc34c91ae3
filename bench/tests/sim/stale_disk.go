package sim

import (
	"slices"
	"time"

	"troupe/cluster/zab"
)

// planStaleDisk rolls one of three servers back to an old copy of its disk. It forms a quorum with a server that was
// down, so the ensemble continues without the latest records. The third server has them, and returns later with a
// diverged log.
func (w *world) planStaleDisk() {
	first := w.rnd.IntN(3)
	v, away, forked := w.nodes[first], w.nodes[(first+1)%3], w.nodes[(first+2)%3]
	at := w.params.faultsUntil + 3*time.Second
	var saved disk
	w.at(at, func() {
		w.stop(away)
		w.stop(v)
		saved = v.disk.clone()
		v.boot()
	})
	at += w.randBetween(2*time.Second, 4*time.Second)
	w.at(at, func() {
		w.stop(v)
		w.stop(forked)
		w.tracef("OLD DISK of %d", v.id)
		*v.disk = saved
		v.disk.crash() // a simulated crash resets the disk's in-memory view to the copied log
		w.resetChecksTo(v, away)
		forked.diverged = true
		v.boot()
		away.boot()
	})
	w.healed = at + w.randBetween(2*time.Second, 6*time.Second)
	w.at(w.healed, forked.boot)
}

// stop crashes a server, if it runs.
func (w *world) stop(n *node) {
	if n.alive {
		n.crash(false)
	}
}

// clone returns a copy of a disk, like a volume snapshot.
func (d *disk) clone() disk {
	c := *d
	c.log.entries = d.log.entries[:len(d.log.entries):len(d.log.entries)]
	return c
}

// resetChecksTo rolls the checker's committed history back to the records that any of the servers has. All later
// records count as lost.
func (w *world) resetChecksTo(servers ...*node) {
	links, trees, kept := w.history.committed, w.history.digests, 0
	primaries, broadcast := w.history.primaries, w.history.broadcast
	for i, l := range links {
		if slices.ContainsFunc(servers, func(n *node) bool { return hasRecord(n, l) }) {
			kept = i + 1
		}
	}
	w.history = w.newGlobalHistory(w.params.registers)
	for _, l := range w.locals {
		l.cxid = 0 // reset the order check: a rolled-back write that is still in some log may be committed again
	}
	w.history.committed, w.history.digests = links[:kept:kept], trees[:kept:kept]
	w.history.primaries, w.history.broadcast = primaries, broadcast
	w.history.endAllPrimaries()
	w.history.lacksOlderSessions = true
	for _, c := range w.clients {
		c.conn, c.open = nil, nil
	}
}

// hasRecord reports whether a server has a record, in its log or in its snapshot.
func hasRecord(n *node, l deliveredRecord) bool {
	sum, ok := n.disk.log.sumAt(l.zxid)
	return ok && sum == l.cumulativeHash || l.zxid <= n.disk.state.zxid
}

// checkDiverged is called when a leader tells a server that its log has diverged, which must not happen unless a disk
// was rolled back.
func (w *world) checkDiverged(n *node, f zab.LogDiverged) {
	w.result.DivergedServers++
	if !n.diverged {
		w.fail(Durability, "%v has committed %v, which its leader lacks", n, f.LearnerZxid)
	}
}
