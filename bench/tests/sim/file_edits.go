package sim

import (
	"slices"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// followsRunbook reports whether an operator's steps are the only faults of the scenario, and end the run.
func (s Scenario) followsRunbook() bool {
	return slices.Contains([]Scenario{ResizeRunbook, CopiedDisks, ForgottenTrust, RemovedServersRun, StandaloneGrows, HalvesEditApart}, s)
}

// configureEdit sets up five machines, whose links follow the servers' views.
func (w *world) configureEdit(voters, spares *int) {
	*voters = map[Scenario]int{CopiedDisks: 5, ForgottenTrust: 3, RemovedServersRun: 3, StandaloneGrows: 1, HalvesEditApart: 4}[w.o.Scenario]
	*spares = 5 - *voters
	w.params.crashOdds = 0
	w.params.lastCounter = 0
	w.params.thinkTime = 100 * time.Millisecond
	w.params.linksFollowViews = true
	w.params.hasQuorumSecret = w.o.Scenario == RemovedServersRun || w.oneIn(2)
}

// followSteps takes an operator's steps, with a pause before each. Then all machines may link, for the final checks.
func (w *world) followSteps(steps ...func()) {
	w.listOnlyVoters()
	w.after(time.Second, w.reviewLinks)
	end := func() {
		w.params.linksFollowViews = false
		w.heal()
	}
	for i, step := range append(steps, end) {
		w.at(time.Duration(i+1)*runbookPause, step)
	}
}

// reviewLinks periodically ends the links that a server no longer allows, and retries those that are down.
func (w *world) reviewLinks() {
	w.reconnect()
	if !w.params.linksFollowViews {
		return
	}
	for _, p := range w.pairs {
		for side, n := range p.nodes {
			if p.stream != nil && n.serving && !n.admission.MayStayLinked(n.view.WithPeers(n.peerFiles()), p.nodes[1-side].id, n.leaderID) {
				p.stream.sever([2]time.Duration{})
			}
		}
	}
	w.after(500*time.Millisecond, w.reviewLinks)
}

// startsWith returns steps that start or restart servers in a random order, with a file that lists the first voters.
func (w *world) startsWith(voters int, servers []*node) (steps []func()) {
	for _, i := range w.rnd.Perm(len(servers)) {
		steps = append(steps, func() {
			w.next = quorum.Config{Voters: []wire.ServerID{0, 1, 2, 3, 4}[:voters]}
			w.replaceFile(servers[i])
		})
	}
	return steps
}

// wantServing returns a step that checks that the first servers serve, and no other.
func (w *world) wantServing(count int) []func() {
	return []func(){func() {}, func() {
		for i, n := range w.nodes {
			if n.serving && i >= count {
				w.fail(MembershipSafety, "%v serves, although it has no quorum or no member lists it", n)
			} else if !n.serving && i < count {
				w.fail(Liveness, "%v does not serve: %s", n, w.describe())
			}
		}
	}}
}

// planCopiedDisks starts three copies on other machines, with the same ids or new ones. None may dial an original.
func (w *world) planCopiedDisks() {
	const firstHost = 10
	first := pick(w, []wire.ServerID{0, firstHost})
	ids := []wire.ServerID{first, first + 1, first + 2}
	w.followSteps(func() {
		for i, id := range ids {
			c := &node{w: w, id: id, file: quorum.Config{Voters: ids}, disk: w.nodes[i].disk}
			c.listedAt = map[wire.ServerID]string{ids[0]: addressOf(firstHost), ids[1]: addressOf(firstHost + 1), ids[2]: addressOf(firstHost + 2)}
			c.loadView()
			var hold *membership.Hold
			if w.oneIn(2) { // as if a command had stored the members
				start := membership.Start{Facts: c.view.Facts, Last: c.disk.lastMembers, LastFile: w.nodes[i].view.File}
				start.Logged = start.Last
				start.Version = 1
				c.view = membership.NewView(start.Facts, c.file, nil, c.view)
				hold = start.Hold()
			}
			for _, s := range c.view.Servers {
				if !hold.Forbids(s.QuorumAddress()) && slices.ContainsFunc(w.nodes, func(n *node) bool { return n.address() == s.QuorumAddress() }) {
					w.fail(BystanderServes, "the copy of %v dials the original ensemble at %s", w.nodes[i], s.QuorumAddress())
				}
			}
		}
	})
}

// forgetTrust leaves trustEmptyServers in most files of an ensemble that is running.
func (w *world) forgetTrust() {
	for _, n := range w.nodes {
		if n.serving || n.uninstalled {
			n.trustsEmptyServers = !w.oneIn(4)
		}
	}
}

func (w *world) planForgottenTrust() {
	w.followSteps(slices.Concat([]func(){w.forgetTrust}, w.startsWith(5, w.nodes[3:]), w.startsWith(5, w.nodes[:3]), w.wantServing(5))...)
}

// planHalvesEditApart partitions four voters into two pairs, each of which then removes a voter of the other from its files.
// Neither pair may serve, with or without trustEmptyServers.
func (w *world) planHalvesEditApart() {
	const waits = 3
	partitionAndEdit := func() {
		for _, a := range w.nodes[:2] {
			for _, b := range w.nodes[2:4] {
				w.pairOf(a, b).block(0, (2*waits+1)*runbookPause)
				w.pairOf(a, b).block(1, (2*waits+1)*runbookPause)
			}
		}
		for i, n := range w.nodes[:4] {
			w.next = quorum.Config{Voters: []wire.ServerID{0, 1, 2, 3}[i/2 : i/2+3]}
			n.trustsEmptyServers = w.o.Seed%2 == 1
			w.replaceFile(n)
		}
	}
	w.followSteps(slices.Concat([]func(){partitionAndEdit}, slices.Repeat(w.wantServing(0), waits), w.startsWith(4, w.nodes[:4]), w.wantServing(4))...)
}

// planRemovedServersRun grows three servers to five, which serve before any restart, and removes some again.
func (w *world) planRemovedServersRun() {
	kept := 3 + w.rnd.IntN(2)
	restartRemoved := []func(){func() { w.restart(w.nodes[4]) }}
	w.followSteps(slices.Concat(w.startsWith(5, w.nodes[3:]), w.wantServing(5), w.startsWith(5, w.nodes[:3]),
		w.startsWith(kept, w.nodes[:kept]), w.wantServing(kept), restartRemoved, w.wantServing(kept))...)
}

// planStandaloneGrows starts three or five servers in any order, and crashes one. The empty servers are never without the
// one that has the data for so long that they bootstrap.
func (w *world) planStandaloneGrows() {
	size := pick(w, []int{3, 5})
	w.nodes[0].standalone = true
	cloneMachine := func() { // some of the new servers begin with the original's disk, as it was at some time
		for _, n := range w.nodes[1:size] {
			if w.o.Seed%2 == 1 && !w.oneIn(4) {
				w.after(w.randUpTo(runbookPause/2), func() { n.install(w.nodes[0].disk.clone()) })
			}
		}
	}
	grow := func() {
		w.stop(w.nodes[0])
		w.nodes[0].standalone = false
		w.nodes[0].uninstalled = true
		for _, start := range w.startsWith(size, w.nodes[:size]) {
			w.after(w.randUpTo(initTimeout/4), start)
		}
		w.after(initTimeout/4+w.randUpTo(2*time.Second), func() { pick(w, w.nodes[:size]).crashFor(100*time.Millisecond, true) })
	}
	w.followSteps(append([]func(){cloneMachine, grow, func() {}}, w.wantServing(size)...)...)
}
