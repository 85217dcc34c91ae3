package sim

import (
	"maps"
	"slices"
	"time"
)

// firstElectionRun judges a first election by the acknowledged writes, and by what the servers tell the operator.
// checkInterleaved adds that no two leaders accept writes.
type firstElectionRun struct {
	w *world
	// holders has, for each write that was acknowledged before the run, the servers that start with it.
	holders     map[string][]*node
	givenUp     map[string]bool // the writes that the operator has discarded, as a remedy
	silentSince time.Duration   // since when a leader lacks a write, and no server says so; 0 if that is not the case
	remedies    int
	lastChange  time.Duration // the end of the last start, failure or remedy
}

const (
	pollInterval = 500 * time.Millisecond
	// warningDelay is how long a warning may take: servers that have just started first allow their peers initLimit.
	warningDelay = initTimeout + time.Second
)

func newFirstElectionRun(w *world) *firstElectionRun {
	w.writes = 1000 // later than the names on the disks
	w.write()
	return &firstElectionRun{w: w, holders: make(map[string][]*node), givenUp: make(map[string]bool)}
}

// expect notes the writes on a server's disk.
func (r *firstElectionRun) expect(n *node) {
	for name := range n.disk.writes(n.disk.committed) {
		if name != "" && name != "zookeeper" {
			r.holders[name] = append(r.holders[name], n)
		}
	}
}

func (r *firstElectionRun) fail(n *node, kind failureKind) {
	r.w.tracef("FAILURE of %v: %s", n, kind)
	n.crash(r.w.oneIn(2))
	if kind == permanentLoss {
		n.decommissioned = true
		return
	}
	r.w.after(r.w.randUpTo(shortGap), n.boot)
}

func (r *firstElectionRun) running() []*node {
	return slices.DeleteFunc(slices.Clone(r.w.nodes[:r.w.plan.Servers]), func(n *node) bool { return n.decommissioned })
}

// watch checks the run until all servers serve. From the given time on, the operator follows the advice of those that do not.
func (r *firstElectionRun) watch(from time.Duration) {
	w := r.w
	r.checkWrites()
	allServe := !slices.ContainsFunc(r.running(), func(n *node) bool { return !n.serving })
	switch {
	case w.now < from, r.silentSince != 0:
	case allServe && len(w.leaders(false)) == 1:
		w.finish = done
	case w.now >= max(from+initTimeout, r.lastChange+remedyTime+initTimeout):
		r.followAdvice()
	}
	w.after(pollInterval, func() { r.watch(from) })
}

// checkWrites fails the run if a leader serves without an acknowledged write, and the operator is not told.
func (r *firstElectionRun) checkWrites() {
	w := r.w
	for _, leader := range w.leaders(false) {
		group := leader.servingGroup()
		has := leader.disk.writes(leader.tree.AppliedZxid())
		isUnused := !slices.ContainsFunc(slices.Collect(maps.Keys(r.holders)), func(name string) bool { return has[name] })
		if isUnused && len(r.holders) > 0 && slices.ContainsFunc(group, func(n *node) bool { return n.disk.awaitsRecovery && n.leader != nil }) {
			w.fail(NoSecondBootstrap, "%v has bootstrapped, although it was told of a recovery: %s", leader, w.describeAll())
		}
		for _, name := range slices.Concat(slices.Sorted(maps.Keys(r.holders)), slices.Sorted(maps.Keys(w.acked))) {
			if has[name] || r.givenUp[name] || r.isReported(name, group) {
				continue
			}
			if r.silentSince == 0 {
				r.silentSince = w.now
			}
			if w.now > r.silentSince+warningDelay {
				w.fail(LostWritesReported, "%v serves without /%s, and no server says so: %s", leader, name, w.describeAll())
			}
			return
		}
	}
	r.silentSince = 0
}

// isReported reports whether the operator can see that a group lacks a write: the group warns of a server that has it, or
// has refused that server, or reports lost writes.
func (r *firstElectionRun) isReported(name string, group []*node) bool {
	if slices.ContainsFunc(group, func(n *node) bool { return len(n.disk.lostWrites) > 0 }) {
		return true
	}
	return slices.ContainsFunc(r.w.nodes, func(holder *node) bool {
		warns := slices.ContainsFunc(group, func(n *node) bool { return slices.Contains(n.disk.absentVoters, holder.id) })
		isRefused := holder.alive && !holder.serving
		last, _ := holder.disk.log.last()
		return (warns || isRefused) && holder.disk.writes(last)[name]
	})
}
