package sim

import (
	"slices"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
)

// addsMachines reports whether the servers beyond the first voters start only once a file lists them.
func (s Scenario) addsMachines() bool { return s == Resizing || s.followsRunbook() }

// listOnlyVoters gives all servers a first file without observers.
func (w *world) listOnlyVoters() {
	w.current.Observers = nil
	w.next = w.current
	for _, n := range w.nodes {
		n.file = w.current
	}
}

// planResizes rolls out up to four edits of the voters. Each may miss some servers, return to the first lines, or be
// overtaken by the next. Removed servers keep running with their old lines. Once the faults are over, all get the last edit.
func (w *world) planResizes() {
	w.listOnlyVoters()
	first := w.current
	if w.o.Seed%4 == 2 {
		w.at(w.params.faultsFrom, w.forgetTrust)
	}
	edits := 1 + w.rnd.IntN(4)
	period := (w.params.faultsUntil - w.params.faultsFrom) / time.Duration(edits)
	for i := range edits {
		file := w.randomVoters()
		if i > 0 && w.oneIn(3) {
			file = first
		}
		w.at(w.params.faultsFrom+time.Duration(i)*period, func() { w.rollOut(file, period) })
	}
	if w.oneIn(2) {
		down := fault{"long outage", 4 * time.Second, 4 * time.Second, func(_ *world, n *node, d time.Duration) { n.crashFor(d, true) }}
		w.at(w.randBetween(w.params.faultsFrom, w.params.faultsUntil), func() { w.inject(down, w.node(pick(w, w.voters))) })
	}
	if w.params.reconfigEnabled {
		w.planChanges(w.params.faultsUntil/2, w.params.faultsUntil)
	}
}

// randomVoters draws the voters of an edit. The new machines are no quorum of them: cut off from the others, such servers
// could not tell their start from an ensemble's first one.
func (w *world) randomVoters() quorum.Config {
	for {
		var c quorum.Config
		added := make(map[wire.ServerID]bool)
		for _, n := range w.nodes {
			if !w.oneIn(3) {
				c.Voters = append(c.Voters, n.id)
				added[n.id] = !n.voter
			}
		}
		if len(c.Voters) > 0 && !c.Quorum().IsQuorum(added) {
			return c
		}
	}
}

// rollOut restarts most of a file's servers with it, at random times within a period.
func (w *world) rollOut(file quorum.Config, period time.Duration) {
	w.tracef("EDITS THE FILES to %s", file.Describe())
	w.summarize("the operator begins to roll out %s", file.Describe())
	w.next = file
	for _, id := range file.Voters {
		if !w.oneIn(6) {
			w.after(w.randUpTo(period), func() { w.replaceFile(w.node(id)) })
		}
	}
}

// checkFilesInEffect checks at the end of a run that a static membership is that of the files.
func (w *world) checkFilesInEffect() {
	for _, n := range w.nodes {
		if c := n.servers(); w.o.Scenario.editsFiles() && c.DiffersFromFile() {
			w.fail(Liveness, "%v counts by %q, although all files have %s", n, c.Rules(), n.file.Describe())
		}
	}
}

// runbook is a procedure that operators of ZooKeeper follow: stop the removed servers, start the new ones, and restart the
// others one at a time.
type runbook struct {
	voters, machines int
	next             []wire.ServerID
}

var runbooks = []runbook{
	{voters: 3, machines: 5, next: []wire.ServerID{0, 1, 2, 3, 4}},
	{voters: 5, machines: 5, next: []wire.ServerID{0, 1, 2}},
	{voters: 3, machines: 4, next: []wire.ServerID{1, 2, 3}},
	{voters: 1, machines: 3, next: []wire.ServerID{0, 1, 2}},
	{voters: 3, machines: 7, next: []wire.ServerID{0, 1, 2, 3, 4, 5, 6}},
}

// runbookPause is how long the operator waits after each stop and start.
const runbookPause = 3 * time.Second

func (w *world) runbook() runbook { return runbooks[w.o.Seed%uint64(len(runbooks))] }

// planRunbook follows a runbook, with the restarts in a random order, and checks the service after each stop and start.
func (w *world) planRunbook() {
	w.listOnlyVoters()
	w.next = quorum.Config{Voters: w.runbook().next}
	var first, restarts []func()
	for _, i := range w.rnd.Perm(len(w.nodes)) {
		n := w.nodes[i]
		stop := func() {
			n.uninstalled = true
			n.shutDown()
		}
		start := func() { w.replaceFile(n) }
		switch {
		case !w.next.IsVoter(n.id):
			first = append(first, stop)
		case n.uninstalled:
			first = append(first, start)
		default:
			restarts = append(restarts, stop, start)
		}
	}
	for i, step := range slices.Concat(first, restarts, []func(){w.heal}) {
		w.at(time.Duration(i+1)*runbookPause, func() {
			w.checkServesLikeZooKeeper()
			step()
		})
	}
}

// checkServesLikeZooKeeper checks that all running servers serve if ZooKeeper would have a leader with the data: some
// file has a quorum of running voters, and is the first file or that of a first voter and its quorum.
func (w *world) checkServesLikeZooKeeper() {
	running := make(map[wire.ServerID]bool)
	edited := make(map[wire.ServerID]bool)
	for _, n := range w.nodes {
		running[n.id] = n.alive
		edited[n.id] = n.alive && slices.Equal(n.file.Voters, w.next.Voters)
	}
	editedHaveData := slices.ContainsFunc(w.voters, func(id wire.ServerID) bool { return edited[id] })
	newLinesServe := editedHaveData && w.next.Quorum().IsQuorum(edited)
	if !newLinesServe && !w.current.Quorum().IsQuorum(running) {
		return
	}
	for _, n := range w.nodes {
		if n.alive && !n.serving {
			w.fail(Liveness, "%v does not serve, although ZooKeeper would: %s", n, w.describe())
		}
	}
}
