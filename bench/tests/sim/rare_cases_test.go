//go:build integration

package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Each of these cases once failed a correct run, in about one seed of a thousand. Most changes alter what a seed does, so the
// tests set the cases up themselves.

// runUntilReached runs a recorded seed, whose trace must have a line with some text. If the seed no longer reaches its case, the
// following ones are tried.
func runUntilReached(t *testing.T, o Options, text string) {
	t.Helper()
	const maxSeeds = 1000
	isReached := false
	o.Trace = func(line string) { isReached = isReached || strings.Contains(line, text) }
	for range maxSeeds {
		if _, err := Run(o); err != nil {
			t.Fatalf("seed %d: %v", o.Seed, err)
		}
		if isReached {
			t.Logf("seed %d reaches the case", o.Seed)
			return
		}
		o.Seed++
	}
	t.Fatalf("none of %d seeds reaches %q", maxSeeds, text)
}

func builtWorld(s Scenario, seed uint64) *world {
	w := newWorld(Options{Seed: seed, Scenario: s})
	w.build()
	return w
}

func TestChecks_OnlyItsOwnServerClosesALocalSession(t *testing.T) {
	w := builtWorld(SlowParts, 0)
	own, other := w.nodes[0], w.nodes[1]
	w.locals[7] = &localSession{node: own}
	if w.locals.onClosed(other, 7); w.locals[7].ended {
		t.Error("a notice that another server has dropped counts as a close")
	}
	if w.locals.onClosed(own, 7); !w.locals[7].ended {
		t.Error("a close does not count")
	}
}

func TestChecks_RefusedTimeoutIsNotGranted(t *testing.T) {
	w := builtWorld(SlowParts, 0)
	leader := w.nodes[0]
	granted := make([]time.Duration, len(w.nodes))
	w.history.sessions[7] = &sessionState{granted: granted}
	w.history.onResumeAnswered(leader, 7, 1000, sessions.Send{Message: &peermsg.OpenSessionReply{Session: 7}})
	w.history.onResumeAnswered(leader, 7, 9000, sessions.Send{Message: &peermsg.OpenSessionReply{}})
	if granted[leader.slot] != time.Second {
		t.Errorf("the granted timeout is %v, want that of the accepted request", granted[leader.slot])
	}
}

func TestChecks_FsyncCountsAfterItsServerIsWiped(t *testing.T) {
	w := builtWorld(SlowDisks, 0)
	follower := w.nodes[0]
	follower.tree = follower.disk.state.tree
	follower.view.Quorum = w.current
	e := entry{zxid: wire.MakeZxid(1, 1), cumulativeHash: 7}
	follower.disk.pendingImage.entries = []entry{e}
	for _, n := range w.nodes[1:] {
		w.history.noteDurable(n, &e)
		n.id = wire.Nobody
	}
	if w.checkAhead(follower, &schema.Record{Zxid: e.zxid}); w.failed != nil {
		t.Error(w.failed)
	}
}

func TestChecks_WipedMajorityForgetsItsEpochs(t *testing.T) {
	w := builtWorld(MajorityWiped, 0)
	for slices.ContainsFunc(w.nodes, func(n *node) bool { return n.machine == nil }) {
		e := w.pop()
		w.now = e.at
		e.do()
	}
	for _, n := range w.nodes {
		n.disk.accepted = 3
	}
	w.history.epochProposers[3] = "remembered"
	w.history.epochProposers[4] = "forgotten"
	w.wipeMajority()
	if got := w.history.epochProposers; got[3] == "" || got[4] != "" {
		t.Errorf("proposers = %v, want only the epoch that the remaining disk has accepted", got)
	}
}

func TestChecks_WaitCountsFromTheLossThatTheConnectionKnowsOf(t *testing.T) {
	w := builtWorld(SlowParts, 0)
	n := w.nodes[0]
	n.stuck = &stuckPart{part: gatewayPart}
	c := &conn{node: n, leaderLostAt: time.Second}
	w.now = time.Minute
	if c.leaderLost(0); c.leaderLostAt != time.Second || len(n.stuck.held) != 1 {
		t.Errorf("the wait counts from %v, although the gateway holds the news of that loss", c.leaderLostAt)
	}
}

func TestChecks_ScenariosProvideWhatTheyAssume(t *testing.T) {
	for seed := range uint64(20) {
		for _, s := range []Scenario{SlowLeader, StandaloneGrows} {
			w := builtWorld(s, seed)
			if w.clients[0].onlyReads {
				t.Errorf("scenario %d, seed %d: the first client does not write", s, seed)
			}
			if s.followsRunbook() && w.params.keepBytes < 1<<20 {
				t.Errorf("scenario %d, seed %d: a trimmed log may make a follower resync", s, seed)
			}
		}
	}
}

// With the id of the next election, the result of the earlier one would make the server begin a second role.
func TestSim_SlowElectorEndsAnEarlierElection(t *testing.T) {
	runUntilReached(t, Options{Seed: 995682138, Scenario: SelfManagedScaling}, "ends an earlier election")
}

// If the heartbeat overtook the leader's Leave, an observer's clients would begin their wait a second time.
func TestSim_CutOffLeaderStepsDownJustBeforeAHeartbeat(t *testing.T) {
	runUntilReached(t, Options{Seed: 995682150, Scenario: Silences}, "before the end of its cut-off")
}
