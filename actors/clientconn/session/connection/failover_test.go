package connection

import (
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
)

// loseLeader simulates the loss of the leader, and discards the effects so far.
func (r *harness) loseLeader() {
	r.LeaderLost(r.now, nil)
	r.do = nil
}

// findLeader simulates a new leader, whose history has n more of the connection's writes.
func (r *harness) findLeader(n int) {
	r.LeaderFound(r.now, nil)
	r.OnWritesAnswered(n)
	r.do = r.OnCaughtUp(r.round, r.now, r.do)
}

func TestFailover_AnswersReadsWithoutALeader(t *testing.T) {
	r := serving(t)
	r.ask(1, write)
	r.loseLeader()
	r.ask(2, read, ping, write, read)
	r.expect("tree 2 after 1 -2 after 1 as 1")
	r.findLeader(1)
	r.expect("tree 5 after 2 as 1", "order 4")

	for _, waits := range []Frame{sync, write, large, closeLocal} {
		r = serving(t)
		r.loseLeader()
		r.ask(1, read, waits, read)
		r.expect("tree 1 after 0 as 1")
	}
}

func TestFailover_RepeatsSyncsAndDryRuns(t *testing.T) {
	r := serving(t)
	r.ask(1, write, sync, sync, read)
	r.loseLeader()
	r.ask(5, write)
	r.OnWritesAnswered(1)
	r.do = r.OnSyncsAnswered(1, r.do)
	r.findLeader(0)
	r.expect("sync 3")
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("tree 4 after 3 as 1", "order 5")

	r = serving(t)
	r.ask(1, large)
	r.ask(2, read)
	r.loseLeader()
	r.do = r.DryRunPassed(r.do)
	r.findLeader(0)
	r.do = r.DryRunPassed(r.do)
	r.expect("try 1", "order 1", "tree 2 after 3 as 1")
}

func TestFailover_HeldWritesWaitForTheTreeWhichMayEndTheConnection(t *testing.T) {
	r := serving(t)
	r.loseLeader()
	r.ask(1, write)
	r.do = r.LeaderFound(r.now, r.do)
	r.do = r.OnSessionEnded(&responder.Ended{Reason: "moved"}, r.do)
	r.do = r.OnCaughtUp(r.round, r.now, r.do)
	r.expect("CatchUp {2 false}", "finish: moved")
}

func TestFailover_WaitEndsOnlyWithoutALeader(t *testing.T) {
	r := serving(t)
	r.do = r.TurnAway(r.do)
	r.do = r.LeaderLost(r.now, r.do)
	r.do = r.LeaderLost(r.now, r.do) // the end of read-only mode does not prolong the wait
	r.do = r.LeaderWaitElapsed(0, r.do)
	r.expect("WaitForLeader {1 2s}")
	r.do = r.LeaderWaitElapsed(1, r.do)
	r.expect("stop: no leader was elected in time")

	r = serving(t)
	r.loseLeader()
	r.LeaderFound(r.now, nil)
	r.do = r.TurnAway(r.LeaderWaitElapsed(1, r.do))
	r.expect()
	r.loseLeader()
	r.do = r.LeaderWaitElapsed(1, r.do)
	r.expect()
	r.do = r.TurnAway(r.do)
	r.expect("stop: this server has no leader, and cannot rejoin the others soon")
}

func TestFailover_LocalSessionWaitsForSyncLimit(t *testing.T) {
	r := serving(t)
	r.isLocalSession = true
	r.do = r.LeaderLost(r.now, nil)
	r.expect("WaitForLeader {1 5s}")
}

func TestFailover_WaitsForSyncLimitIfTheSessionCanStillMove(t *testing.T) {
	const s = time.Second
	for _, c := range []struct{ timeout, syncLimit, leaseAge, want time.Duration }{
		{timeout: 40 * s, syncLimit: 10 * s, leaseAge: 13 * s, want: 10 * s},
		{timeout: 18 * s, syncLimit: 10 * s, leaseAge: 9 * s, want: 8 * s},
		{timeout: 12 * s, syncLimit: 10 * s, leaseAge: 7 * s, want: 5 * s},
		{timeout: 12 * s, syncLimit: 10 * s, leaseAge: 1250 * time.Millisecond, want: 8 * s},
		{timeout: 4 * s, syncLimit: 10 * s, leaseAge: 2 * s, want: 2 * s},
		{timeout: 40 * s, syncLimit: s, want: 2 * s},
	} {
		conn := New(1, &Limits{MaxLeaderWait: c.syncLimit, PeerTimeout: s}, password{})
		conn.state = Serving
		conn.session = 7
		conn.timeout = c.timeout
		conn.UseLease(sessions.NewLease(sessions.Unshared{}))
		renewed := time.Unix(1, 0)
		conn.lease.Start(c.timeout, renewed)
		if got := conn.LeaderLost(renewed.Add(c.leaseAge), nil)[0].(WaitForLeader).Timeout; got != c.want {
			t.Errorf("%+v: the client waits for %v", c, got)
		}
	}
}

func TestFailover_ATestServerHoldsReadsUntilTheNextLeader(t *testing.T) {
	r := serving(t)
	holds := false
	r.limits.HoldsReads = func() bool { return holds }
	r.ask(1, read)
	holds = true
	r.ask(2, ping, read)
	r.expect("tree 1 after 0 as 1", "tree -2 after 0 as 1")
	r.loseLeader()
	holds = false
	r.findLeader(0)
	r.expect("tree 3 after 0 as 1")

	holds = true
	r.readOnly = true
	r.ask(4, read)
	r.expect("tree 4 after 0 as 1")
}
