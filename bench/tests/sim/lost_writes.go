package sim

import (
	"maps"
	"slices"
	"time"

	lifecycle "troupe/cluster/node"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// lostWritesTimeout is how long a report of lost writes may take to reach a linked member.
const lostWritesTimeout = 4 * time.Second

// lostWritesState is what a disk has to do with lost writes.
type lostWritesState struct {
	lostWrites []peermsg.LostWrites // the reports that the server has stored
	discarded  []wire.Zxid          // for the checker: the last zxid of each diverged log that this disk has had
}

// onLogDiverged is called when a leader tells a server that its log has diverged.
func (n *node) onLogDiverged(f zab.LogDiverged) {
	n.w.checkDiverged(n, f)
	if n.w.operatorState != nil { // elsewhere, checkDiverged knows whether a disk was rolled back
		n.w.checkAlarm(n, "reports lost writes")
	}
	n.disk.discarded = append(slices.Clip(n.disk.discarded), f.LearnerZxid)
	n.performNodeEffects(n.machine.OnLogDiverged(n.LocalState(), f.LearnerZxid, n.wall()))
}

// ReportLostWrites implements lifecycle.Host.
func (n *node) ReportLostWrites(reports []peermsg.LostWrites) {
	if n.w.o.PlantedBug != OnlyLogLostWrites {
		n.disk.lostWrites = lifecycle.MergeLostWrites(n.disk.lostWrites, reports)
	}
}

// watchLostWrites checks that a server which has discarded committed writes reports that, and so do the members that stay
// linked to it. It is called when the server starts to serve.
func (w *world) watchLostWrites(n *node) {
	if w.operatorState == nil || len(n.disk.discarded) == 0 {
		return
	}
	links, discarded := maps.Clone(n.streams), n.disk.discarded
	n.after(lostWritesTimeout, func() {
		reporters := []*node{n}
		for _, id := range slices.Sorted(maps.Keys(links)) {
			s := links[id]
			if s == nil || s.broken || s.pair.blocked != [2]int{} {
				continue
			}
			if o := s.pair.nodes[1-s.pair.side(n)]; slices.Contains(o.lineage().ConnectedMembers, n.address()) {
				reporters = append(reporters, o)
			}
		}
		for _, o := range reporters {
			for _, z := range discarded {
				if !slices.ContainsFunc(o.disk.lostWrites, func(r peermsg.LostWrites) bool { return r.Zxid == z }) {
					w.fail(LostWritesReported, "%s has discarded committed writes up to %v, and %s does not report it", n.address(), z, o.address())
				}
			}
		}
	})
}
