package sim

import (
	"slices"
	"time"

	"troupe/cluster/repair"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// The simulated disk holds records, not bytes, so damage is modelled as package persistence reports it. A flipped bit,
// a zeroed block or a missing file makes the data unreadable. A truncation, a zeroed tail or an old file version leaves
// a readable log that ends below its high watermark. Package cluster/repair decides what follows, as in a real server.

// damage describes the corruption of a disk.
type damage struct {
	unreadable bool // recovery fails on a checksum
	latent     bool // the scrub has found damage in a file that is not read at startup
	watermark  struct {
		last, committed wire.Zxid
		ensemble        string
	}
}

const repairInterval = 500 * time.Millisecond

// planDamage corrupts the disks of a minority. The other servers may lack the latest writes, or be down for a while.
func (w *world) planDamage() {
	order := slices.Clone(w.nodes)
	w.rnd.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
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
			w.damage(n)
		}
		for _, n := range order[:2*k] {
			w.after(w.randUpTo(300*time.Millisecond), n.boot)
		}
	})
	at += w.randBetween(time.Second, 4*time.Second)
	w.at(at, away.boot)
	w.healed = max(w.healed, at+2*repairInterval)
}

func (w *world) stopAll(all ...*node) {
	for _, n := range all {
		w.stop(n)
	}
}

// damage gives a server's disk a random fault.
func (w *world) damage(n *node) {
	d, latent := n.disk, w.oneIn(4)
	if !latent {
		w.stop(n)
	}
	d.damage = new(damage)
	mark := &d.damage.watermark
	mark.last, _ = d.log.last()
	mark.committed, mark.ensemble = min(d.committed, mark.last), d.ensemble
	switch first := d.log.indexAfter(d.state.zxid); {
	case latent:
		w.summarize("the scrub finds damage on server %d", n.id)
		d.damage.latent = true
	case first < len(d.log.entries) && !w.oneIn(3):
		keep := first + w.rnd.IntN(len(d.log.entries)-first)
		d.log.entries = d.log.entries[:keep:keep]
		last, _ := d.log.last()
		if d.committed = min(d.committed, last); w.oneIn(2) { // an older version of the file also has older epochs
			d.accepted, d.current = min(d.accepted, last.Epoch()), min(d.current, last.Epoch())
		}
		d.crash() // a simulated crash resets the disk's in-memory view to the truncated log
		w.summarize("the log of server %d loses the records from %v to %v", n.id, last+1, mark.last)
	default:
		w.summarize("a file of server %d fails its checksum", n.id)
		d.damage.unreadable = true
	}
	if w.o.PlantedBug == VoteWithTruncatedLog && !latent && !d.damage.unreadable {
		d.damage = nil
		return
	}
	w.after(w.randUpTo(repairInterval), n.askForRepair)
}

// awaitsRepair reports whether the server finds its disk damaged at startup, and must be repaired before it rejoins its
// ensemble.
func (n *node) awaitsRepair() bool {
	last, _ := n.disk.log.last()
	return n.disk.damage != nil && (n.disk.damage.unreadable || last < n.disk.damage.watermark.last)
}

// askForRepair probes the peers until their answers show that this server can safely discard its damaged data. As in a
// real server, the answers may be stale by the time the repair starts.
func (n *node) askForRepair() {
	w, mark := n.w, n.disk.damage.watermark
	var peers []repair.PeerHealth
	for _, p := range w.nodes {
		if p != n && p.alive && p.paused == 0 && w.pairOf(n, p).blocked == [2]int{} {
			peers = append(peers, repair.PeerHealth{Config: p.servers(), Health: peermsg.Health{Server: p.id, ClusterID: p.disk.ensemble,
				Serving: p.serving && p.disk.logIntact, Damaged: p.disk.damage != nil, LastZxidPerEpoch: p.disk.epochEnds()}})
		}
	}
	verdict, _ := repair.DecideRepair(repair.LocalData{Self: n.id, ClusterID: mark.ensemble, CommittedZxid: mark.committed, Empty: mark.last == 0}, peers)
	if verdict != repair.SafeToRepair {
		w.after(repairInterval, n.askForRepair)
		return
	}
	w.after(w.randUpTo(2*w.params.lag), n.quarantine)
}

// quarantine empties a damaged disk, and fails the run if that discards the last copy of a committed record.
func (n *node) quarantine() {
	w := n.w
	w.stop(n)
	for _, l := range slices.Backward(w.history.links) {
		if has(n, l) {
			if !slices.ContainsFunc(w.nodes, func(o *node) bool { return o.disk.damage == nil && has(o, l) }) {
				w.fail(Durability, "%v discards the last copy of %v", n, l.zxid)
			}
			break
		}
	}
	w.summarize("server %d quarantines its files", n.id)
	rules := n.disk.rules
	n.disk.wipe()
	n.disk.rules = rules
	w.result.DiskRepairs++
	w.after(w.randUpTo(100*time.Millisecond), n.boot)
}
