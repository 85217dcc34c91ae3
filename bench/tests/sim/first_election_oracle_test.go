//go:build integration

package sim

import (
	"maps"
	"slices"
	"time"

	"troupe/wire"
)

// firstElectionRun judges a first election by the acknowledged writes, and by what the servers tell the operator.
// checkInterleaved adds that no two leaders accept writes.
type firstElectionRun struct {
	w               *world
	isOrdinary      bool            // all writes must be served, with no remedy and no alarm
	earlier         []string        // the writes that were acknowledged before the run, and are on its disks
	givenUp         map[string]bool // the writes that the operator has discarded, or knows to be lost
	silentSince     time.Duration   // since when a leader lacks a write, and no server says so; 0 if that is not the case
	decoded         map[logEnd]map[string]bool
	firstDisks      map[*node]firstDiskState
	warningsDueFrom time.Duration
	disks           *diskSet
	beforeRecovery  map[*node]disk
	remedies        []string      // who has asked for what
	lastFailure     time.Duration // by when all servers have started, and the failure is over
	lastChange      time.Duration // that, or the time of the last remedy
	promisedSince   time.Duration // see awaitPromise
}

// firstDiskState describes the disk with which a server has started.
type firstDiskState struct {
	kind diskKind
	last wire.Zxid
}

const (
	pollInterval = 500 * time.Millisecond
	// warningDelay is how long a warning may take: servers that have just started first allow their peers initLimit.
	warningDelay = initTimeout + time.Second
)

func newFirstElectionRun(w *world, disks *diskSet) *firstElectionRun {
	w.writes = 1000 // later than the names on the disks
	w.write()
	return &firstElectionRun{w: w, givenUp: make(map[string]bool), firstDisks: make(map[*node]firstDiskState),
		decoded: make(map[logEnd]map[string]bool), disks: disks, beforeRecovery: make(map[*node]disk)}
}

// expect notes the writes on a server's disk.
func (r *firstElectionRun) expect(n *node, kind diskKind) {
	last, _ := n.disk.log.last()
	r.firstDisks[n] = firstDiskState{kind: kind, last: last}
	for name := range n.disk.writes(n.disk.committed) {
		if name != "" && name != "zookeeper" && !slices.Contains(r.earlier, name) {
			r.earlier = append(r.earlier, name)
		}
	}
	slices.Sort(r.earlier)
}

func (r *firstElectionRun) fail(n *node, kind failureKind) {
	r.w.tracef("FAILURE of %v: %s", n, kind)
	if kind == permanentLoss && (r.hasEndedWarning(n) || r.isUpdatingRolledBackDisk(n)) {
		r.giveUpLastCopies(n)
	}
	n.crash(r.w.oneIn(2))
	if kind == permanentLoss {
		n.decommissioned = true
		return
	}
	r.w.after(r.w.randUpTo(shortGap), n.boot)
}

// hasEndedWarning reports whether an absent voter has linked. If it is lost before it has reported its writes, nobody else can.
// A link comes up at its two ends at different times, so the voter's own end counts.
func (r *firstElectionRun) hasEndedWarning(n *node) bool {
	unlinked := slices.DeleteFunc(r.running(), func(o *node) bool { return n.streams[o.id] != nil })
	return n.wasAbsent && !isWarnedOf(n, unlinked)
}

// isUpdatingRolledBackDisk reports whether a member is synchronizing a disk that is back at the time before the growth. With a
// part of the member's log, that disk is like a lagging member's, and a quorum of members warns of nobody.
func (r *firstElectionRun) isUpdatingRolledBackDisk(leader *node) bool {
	return r.firstDisks[leader].kind == memberDisk && slices.ContainsFunc(r.running(), func(n *node) bool {
		first := r.firstDisks[n]
		last, _ := n.disk.log.last()
		isRolledBack := first.kind == originalDisk || first.kind == olderClone
		isSynchronizing := n.follower != nil && n.leaderID == leader.id && !n.serving
		return isRolledBack && isSynchronizing && last > first.last
	})
}

// giveUpLastCopies exempts the earlier writes that only a lost server has. If the leader's snapshot has just replaced its log,
// it has them in a kept copy, and its peers have not read its report yet.
func (r *firstElectionRun) giveUpLastCopies(lost *node) {
	copies := r.w.copies(false)
	for _, name := range r.earlier {
		isElsewhere := slices.ContainsFunc(r.running(), func(n *node) bool { return n != lost && r.writesOf(n)[name] })
		isKeptAndReported := copies[name] && lost.reportsLostWrites()
		if (r.writesOf(lost)[name] || isKeptAndReported) && !isElsewhere {
			r.givenUp[name] = true
		}
	}
}

func (r *firstElectionRun) running() []*node {
	return slices.DeleteFunc(slices.Clone(r.w.nodes[:r.w.plan.Servers]), func(n *node) bool { return n.decommissioned })
}

// watch checks the run until all servers serve. Once nothing changes any more, the operator follows the advice of those that do not.
func (r *firstElectionRun) watch() {
	w := r.w
	r.checkWrites()
	allServe := !slices.ContainsFunc(r.running(), func(n *node) bool { return !n.serving })
	switch {
	case w.now < r.lastFailure, r.silentSince != 0:
	case allServe && len(w.leaders(false)) == 1:
		w.finish = done
	case w.now >= r.lastChange+remedyTime && r.isOrdinary:
		w.fail(IntactMajorityServes, "an ordinary start needs an operator: %s", w.describeAll())
	case w.now >= r.lastChange+remedyTime:
		r.readLossReports()
		r.followAdvice()
	}
	w.after(pollInterval, r.watch)
}

// checkWrites fails the run if a leader serves without an acknowledged write, and the operator is not told.
func (r *firstElectionRun) checkWrites() {
	w := r.w
	for _, leader := range w.leaders(false) {
		group := leader.servingGroup()
		has := leader.topLevelNames()
		if leader.disk.awaitsRecovery && r.bootstrapped(leader) {
			w.fail(NoSecondBootstrap, "%v has bootstrapped, although it was told of a recovery: %s", leader, w.describeAll())
		}
		if r.isOrdinary {
			r.checkOrdinary(leader)
		}
		for _, name := range r.acknowledged() {
			if slices.Contains(has, name) || r.givenUp[name] || r.isReported(name, group) {
				continue
			}
			if r.silentSince == 0 {
				r.silentSince = w.now
			}
			if w.now > max(r.silentSince, r.warningsDueFrom)+warningDelay {
				w.fail(LostWritesReported, "%v serves without /%s, and no server says so: %s", leader, name, w.describeAll())
			}
			return
		}
	}
	r.silentSince = 0
}

// checkOrdinary fails the run if a leader lacks an earlier write or reports a loss, whatever the operator is told.
func (r *firstElectionRun) checkOrdinary(leader *node) {
	has := leader.topLevelNames()
	if i := slices.IndexFunc(r.earlier, func(name string) bool { return !slices.Contains(has, name) }); i >= 0 {
		r.w.fail(IntactMajorityServes, "%v serves without /%s after an ordinary start: %s", leader, r.earlier[i], r.w.describeAll())
	}
	if slices.ContainsFunc(r.running(), (*node).reportsLostWrites) {
		r.w.fail(NoFalseAlarm, "lost writes are reported after an ordinary start: %s", r.w.describeAll())
	}
}

// readLossReports exempts the writes that no running server has, if a status reports lost writes. A status does that without
// a leader too, and the operator sees it before a remedy removes the report.
func (r *firstElectionRun) readLossReports() {
	if !slices.ContainsFunc(r.running(), (*node).reportsLostWrites) {
		return
	}
	for _, name := range r.acknowledged() {
		if !slices.ContainsFunc(r.running(), func(n *node) bool { return r.writesOf(n)[name] }) {
			r.givenUp[name] = true
		}
	}
}

func (n *node) reportsLostWrites() bool { return len(n.disk.lostWrites) > 0 }

// acknowledged returns the writes from before the run, and those of the run.
func (r *firstElectionRun) acknowledged() []string {
	return slices.Concat(r.earlier, slices.Sorted(maps.Keys(r.w.acked)))
}

// bootstrapped reports whether a leader has begun with an empty tree, although there are earlier writes.
func (r *firstElectionRun) bootstrapped(leader *node) bool {
	hasEarlierWrite := slices.ContainsFunc(leader.topLevelNames(), func(name string) bool { return slices.Contains(r.earlier, name) })
	return len(r.earlier) > 0 && !hasEarlierWrite && leader.disk.state.zxid == 0
}

// isReported reports whether the operator can see that a group lacks a write: the group warns of a server that has it, or
// has refused that server, or reports lost writes of which a copy exists. A refused server may report them itself.
func (r *firstElectionRun) isReported(name string, group []*node) bool {
	if slices.ContainsFunc(group, (*node).reportsLostWrites) && r.w.copies(false)[name] {
		r.givenUp[name] = true // a remedy may remove the report, but the operator has seen it
		return true
	}
	return slices.ContainsFunc(r.w.nodes, func(holder *node) bool {
		warns := isWarnedOf(holder, group)
		isRefused := holder.alive && !holder.serving
		if isRefused && holder.reportsLostWrites() && r.w.copies(false)[name] {
			return true
		}
		return (warns || isRefused) && r.writesOf(holder)[name]
	})
}

func isWarnedOf(absent *node, by []*node) bool {
	return slices.ContainsFunc(by, func(n *node) bool { return slices.Contains(n.disk.absentVoters, absent.id) })
}

// writesOf returns the writes on the disk of a server. It decodes each log once.
func (r *firstElectionRun) writesOf(n *node) map[string]bool {
	last, sum := n.disk.log.last()
	key := logEnd{n.disk.state, sum}
	if r.decoded[key] == nil {
		r.decoded[key] = n.disk.writes(last)
	}
	return r.decoded[key]
}

type logEnd struct {
	checkpoint *state
	sum        uint64
}
