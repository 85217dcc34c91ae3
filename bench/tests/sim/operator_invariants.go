package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"troupe/cluster/bootstrap"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// splitBrainReportTimeout is how long a split brain may go unreported after its two sides can reach each other.
const splitBrainReportTimeout = 10 * time.Second

// operatorChecks are the invariants that must hold even after an operator's mistakes have made the servers' histories
// diverge.
var operatorChecks = []Invariant{
	NoSplitBrain, SplitBrainReported, BystanderServes, LiveMemberKeepsItsID, NoSecondBootstrap, LastCopyNeverDeleted,
	IntactMajorityServes, RepairAdviceRestoresService, FollowerMatchesLeader, NoPanicOrDecodeError, LostWritesReported, NoFalseAlarm,
}

// ackedWrites records the acknowledged writes of the scenario OperatorMistakes. Each creates a znode below the root.
type ackedWrites struct {
	writes                   int
	acked                    map[string]time.Duration // the time of each write's acknowledgement, by its znode's name
	firstMistake             time.Duration
	quarantined              []disk   // data that a server or a remedy has moved aside
	savedTails               []string // the writes among the records that a server has dropped as uncommitted
	lastLeader, formerLeader string   // the last two leaders that have acknowledged writes, by address and leadership
}

// write submits a write to every serving leader, twice a second.
func (w *world) write() {
	for _, n := range w.leaders(true) {
		if n.standalone && n.idle {
			n.order([]schema.Record{sessions.NewInternalRecord(wire.SessionID(1+w.writes), 0, &wire.CreateSession{Timeout: 60_000})})
			continue
		}
		w.writes++
		n.order([]schema.Record{sessions.NewInternalRecord(0, 0, &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/w%d", w.writes), ACL: wire.OpenACL})})
	}
	w.reconnect()
	w.after(500*time.Millisecond, w.write)
}

// noteApplied acknowledges a write when a leader applies it.
func (w *world) noteApplied(n *node, r *schema.Record) {
	switch name := written(r); {
	case name == "" || n.leader == nil || !n.serving:
	case n.isBystander:
		w.bystanderWrites = append(w.bystanderWrites, name)
	case w.acked[name] == 0:
		w.result.Commits++
		w.acked[name] = w.now
		w.checkInterleaved(n)
	}
}

// checkInterleaved detects a split brain in which two leaders acknowledge writes alternately. That is allowed only if
// the two groups could not reach each other.
func (w *world) checkInterleaved(n *node) {
	switch term := n.address() + " " + n.termName(); {
	case n.standalone || term == w.lastLeader:
	case term == w.formerLeader && !w.splitBrainPossible && w.hasSplitBrain():
		w.fail(NoSplitBrain, "split brain: two groups accept writes, although they were never partitioned: %s", w.describeAll())
	default:
		w.lastLeader, w.formerLeader = term, w.lastLeader
	}
}

func written(r *schema.Record) string {
	q, _ := wire.DecodeRequest(r.Op, r.Body) // q is nil for internal records that hold no client request
	if c, ok := q.(*wire.Create); ok {
		return strings.TrimPrefix(c.Path, "/")
	}
	return ""
}

// leaders returns the leaders that serve.
func (w *world) leaders(withStandalone bool) []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return !n.serving || n.leader == nil || n.standalone && !withStandalone })
}

// hasSplitBrain reports whether two groups both accept writes although one knows an address of the other, which is a split
// brain.
func (w *world) hasSplitBrain() bool {
	leaders := w.leaders(false)
	for _, a := range leaders {
		for _, b := range leaders {
			if a != b && knows(a, b) {
				return true
			}
		}
	}
	return false
}

func knows(a, b *node) bool {
	for _, n := range a.servingGroup() {
		known := slices.Collect(maps.Values(n.addresses()))
		if n.selfManaged {
			known = append(known, n.discoveryAddresses()...)
		}
		if slices.ContainsFunc(b.servingGroup(), func(o *node) bool {
			return slices.Contains(known, o.address()) && n.w.dial(n, o.address()) == o
		}) {
			return true
		}
	}
	return false
}

// servingGroup returns a leader and the servers that serve with it.
func (n *node) servingGroup() []*node {
	return slices.DeleteFunc(slices.Clone(n.w.allNodes()), func(o *node) bool { return o != n && (!o.serving || o.leaderNode() != n) })
}

// leaderNode returns the machine that a follower is linked to as its leader, or nil.
func (n *node) leaderNode() *node {
	if s := n.streams[n.leaderID]; s != nil && n.follower != nil {
		return s.pair.nodes[1-s.pair.side(n)]
	}
	return nil
}

// topLevelNames returns the names of the znodes below the root of a server's tree. Each of the scenario's writes creates one.
func (n *node) topLevelNames() []string {
	names, _ := n.tree.Children("/")
	return names
}

// checkSameTree checks that a follower that starts serving has no write that its leader lacks, and has its
// leader's tree if both are at the same zxid.
func (w *world) checkSameTree(n *node) {
	if leader := n.leaderNode(); w.operatorState != nil && leader != nil && leader.leader != nil && !leader.standalone {
		if z := n.tree.AppliedZxid(); z == leader.tree.AppliedZxid() && n.tree.Digest() != leader.tree.Digest() {
			w.fail(FollowerMatchesLeader, "%s serves a tree that differs from its leader's at %v", n.address(), z)
		}
		has := leader.disk.writes(^wire.Zxid(0) >> 1)
		if i := slices.IndexFunc(n.topLevelNames(), func(name string) bool { return !has[name] }); i >= 0 {
			w.fail(FollowerMatchesLeader, "%s serves /%s, which its leader does not have", n.address(), n.topLevelNames()[i])
		}
	}
}

// checkBootstrap checks that a server does not bootstrap a second ensemble while it could know of the first.
func (w *world) checkBootstrap(n *node, b bootstrap.BecomeMember) {
	if b.InitialCluster == "" || n.isBystander || w.firstMistake == 0 || w.hasBootstrapped(b.InitialCluster, n) {
		return
	}
	for _, o := range w.nodes[:w.plan.Servers] {
		if p := o.disk.memberState; o == n || w.damaged[o] || p.ServerID == 0 || p.HasLeft {
			continue
		}
		named := slices.Contains(n.discoveryAddresses(), o.address()) && w.now > n.staleUntil+time.Second
		calls := !w.splitBrainPossible && o.isRunningMember() && slices.Contains(o.lineage().Members, n.address())
		if named || calls {
			w.fail(NoSecondBootstrap, "%s bootstraps an ensemble, although it could discover the member %s", n.address(), o.address())
		}
	}
	w.splitBrainPossible = w.splitBrainPossible || w.unknownToMembers(n)
}

// unknownToMembers reports whether members exist, but none of them knows n's address and n knows none of theirs.
// Nothing can then keep n from bootstrapping a second ensemble. Once a third server connects the two ensembles, they
// have splitBrainReportTimeout to resolve the split brain, as after a partition.
func (w *world) unknownToMembers(n *node) (some bool) {
	for _, o := range w.nodes {
		if o == n || o.disk.memberState.ServerID == 0 || o.disk.memberState.HasLeft {
			continue
		}
		if slices.Contains(n.discoveryAddresses(), o.address()) || slices.Contains(o.discoveryAddresses(), n.address()) ||
			strings.Contains(o.disk.memberState.Config, "="+n.address()) {
			return false
		}
		some = true
	}
	return some
}

// hasBootstrapped reports whether a server other than n has already completed the bootstrap of an initial cluster.
func (w *world) hasBootstrapped(f bootstrap.InitialCluster, n *node) bool {
	return slices.ContainsFunc(w.nodes, func(o *node) bool {
		return o != n && o.disk.memberState.ServerID != 0 && o.disk.memberState.InitialCluster == string(f)
	})
}

// writes returns the writes on a disk, up to a zxid.
func (d *disk) writes(upTo wire.Zxid) map[string]bool {
	all := make(map[string]bool)
	names, _ := d.state.tree.Children("/")
	for _, name := range names {
		all[name] = true
	}
	for i := range d.pendingImage.entries[:d.pendingImage.indexAfter(upTo)] {
		all[written(&d.pendingImage.entries[i].record)] = true
	}
	return all
}

// copies returns the writes that exist on any disk, including data that were moved aside. If committed is true, it
// omits records that their server does not know to be committed.
func (w *world) copies(committed bool) map[string]bool {
	all := make(map[string]bool)
	disks := slices.Clone(w.quarantined)
	for _, n := range w.allNodes() {
		disks = append(disks, *n.disk)
	}
	for _, d := range disks {
		upTo, _ := d.pendingImage.last()
		if committed {
			upTo = d.committed
		}
		maps.Copy(all, d.writes(upTo))
	}
	for _, name := range w.savedTails {
		all[name] = all[name] || !committed
	}
	return all
}

// forgetDestroyedWrites exempts from the durability check the writes whose last committed copy the operator has just
// destroyed. A remaining copy that its server does not know to be committed cannot be told from an uncommitted
// proposal, so the server may truncate it.
func (w *world) forgetDestroyedWrites() {
	copies := w.copies(true)
	maps.DeleteFunc(w.acked, func(name string, _ time.Duration) bool { return !copies[name] })
}

// saveReplacedData keeps a copy of a server's data before the leader's snapshot replaces them, in the cases in which a
// real server does.
func (n *node) saveReplacedData() {
	if n.w.operatorState != nil && n.follower.ReplacedData().Cause != "" && n.w.o.PlantedBug != DiscardDivergedData {
		n.w.quarantined = append(n.w.quarantined, *n.disk)
	}
}

// saveTail performs zab.SaveTail.
func (n *node) saveTail(tail []schema.Record) {
	if n.w.operatorState == nil {
		return
	}
	for i := range tail {
		n.w.savedTails = append(n.w.savedTails, written(&tail[i]))
	}
}

func (w *world) checkLastCopies() {
	copies := w.copies(false)
	for _, name := range slices.Sorted(maps.Keys(w.acked)) {
		if !copies[name] {
			w.fail(LastCopyNeverDeleted, "/%s was acknowledged at %v, and no copy is left", name, w.acked[name])
			return
		}
	}
}

// hasIntactMajority reports whether the operator's mistakes have left a majority of the original servers unaffected. Such a
// majority must resume serving without manual repair.
func (w *world) hasIntactMajority() bool {
	grown := slices.ContainsFunc(w.nodes[w.plan.Servers:], func(n *node) bool { return n.tree != nil && !n.isClone })
	return w.plan.Deployment != FromStandalone && len(w.damaged) <= (w.plan.Servers-1)/2 && !(grown && len(w.damaged) > 1)
}

// missingEarlyWrite returns the name of a write that was acknowledged before the operator's first mistake and that the
// leader lacks, or "" if there is none.
func (w *world) missingEarlyWrite(leader *node) string {
	names := leader.topLevelNames()
	for _, name := range slices.Sorted(maps.Keys(w.acked)) {
		if w.acked[name] < w.firstMistake-time.Second && !slices.Contains(names, name) {
			return name
		}
	}
	return ""
}

// settleTime is how long all running servers must have served under one leader before a run ends early. It covers a
// round of discovery probes and the autopilot's timeouts, which could still change the membership.
const settleTime = 5 * time.Second

// awaitHealing calls checkHealed at the deadline, or earlier once all running servers have served under one leader for
// settleTime.
func (w *world) awaitHealing(deadline, wholeFor time.Duration) {
	const step = 500 * time.Millisecond
	if w.now < w.healed || len(w.leaders(true)) != 1 || slices.ContainsFunc(w.nodes, func(n *node) bool { return n.alive && !n.serving }) {
		wholeFor = -step
	}
	if w.now >= deadline || wholeFor >= settleTime {
		w.checkHealed()
		return
	}
	w.at(min(w.now+step, deadline), func() { w.awaitHealing(deadline, wholeFor+step) })
}

// checkSplitBrains checks that every stale sole voter has yielded, and that both sides report each remaining split brain.
func (w *world) checkSplitBrains() {
	reports := func(leader *node) bool {
		return slices.ContainsFunc(leader.servingGroup(), func(n *node) bool { return n.conflict != nil })
	}
	leaders := slices.DeleteFunc(slices.Clone(w.allNodes()), func(n *node) bool { return !n.serving || n.leader == nil || n.standalone })
	for _, a := range leaders {
		for _, b := range leaders {
			if a == b || !knows(a, b) {
				continue
			}
			if !reports(a) || !reports(b) {
				w.fail(SplitBrainReported, "%s and %s both lead, and do not both report it: %s", a.address(), b.address(), w.describeAll())
			}
			group, sole := a.lineage(), b.lineage()
			if sole.IsSoleVoter && sole.ConfigVersion == 0 && group.Voters > 1 && group.ClusterID == sole.ClusterID &&
				slices.Contains(group.Members, sole.Address) {
				w.fail(NoSplitBrain, "the stale sole voter %s still accepts writes: %s", b.address(), w.describeAll())
			}
		}
	}
}

// checkAlarm is called when a server fences itself, or reports a split brain or lost writes. Crashes, partitions, upgrades
// and ordinary maintenance must cause none of these.
func (w *world) checkAlarm(n *node, what string) {
	isMistake := func(m OperatorError) bool { return !m.Kind.isMaintenance() }
	switch {
	case w.o.PlantedBug != NoPlantedBug && w.o.PlantedBug != ReportDeposedLeader:
	case slices.ContainsFunc(w.nodes, (*node).hasSlowRole): // it does serve under a former leader, for as long as its mailbox takes
	case w.operatorState == nil:
		w.fail(NoFalseAlarm, "%v %s, although no operator has made a mistake", n, what)
	case w.plan.Deployment == FromStandalone, w.o.Import != nil, w.o.script != nil:
	case w.o.Recovery != nil && w.o.Recovery.Mistake != NoRecoveryMistake:
	case !slices.ContainsFunc(w.plan.OperatorErrors, isMistake):
		w.fail(NoFalseAlarm, "%s %s, after nothing but maintenance: %s", n.address(), what, w.describeAll())
	}
}

// checkHealed checks that every split brain is reported, and that an unaffected majority serves. It is called splitBrainReportTimeout after
// the operator's last mistake and the last partition.
func (w *world) checkHealed() {
	w.tracef("HEALED: %s", w.describeAll())
	w.checkSplitBrains()
	if w.hasIntactMajority() && !slices.ContainsFunc(w.leaders(false), func(n *node) bool { return w.missingEarlyWrite(n) == "" }) {
		w.fail(IntactMajorityServes, "the intact majority does not serve its data: %s", w.describeAll())
	}
	w.checkLastCopies()
	w.splitBrainPossible = true // the operator's remedies restart servers, which can briefly allow a split brain
	w.followAdvice(maxRemedies)
}

// checkRemedied runs the final checks, once the simulated operator's repairs have made every running server serve
// again.
func (w *world) checkRemedied() {
	w.finish = done
	w.checkLastCopies()
	if w.hasSplitBrain() {
		w.fail(NoSplitBrain, "two groups accept writes after the remedies: %s", w.describeAll())
	}
	if w.hasIntactMajority() && !slices.ContainsFunc(w.leaders(false), func(n *node) bool { return w.missingEarlyWrite(n) == "" }) {
		w.fail(RepairAdviceRestoresService, "the remedies have replaced the data of the intact majority: %s", w.describeAll())
	}
}

func (w *world) describeAll() string {
	var all []string
	for _, n := range w.allNodes() {
		if n.tree != nil {
			all = append(all, n.state())
		}
	}
	return strings.Join(all, "; ")
}
