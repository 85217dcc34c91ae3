package connection

import "testing"

// changeLeader simulates a leader change, in which the old leader has answered the given number of requests.
func (r *harness) changeLeader(answered uint64) {
	r.Helper()
	r.do = r.LeaderLost(r.do)
	r.do = r.OnAnsweredRequestCount(answered, r.do)
	r.expect("CountAnswered {}", "WaitForLeader {1 4s}")
	r.do = r.LeaderFound(r.do)
}

func TestPauseWrites_HoldsWritesForTheNextLeader(t *testing.T) {
	r := serving(t)
	r.ask(1, write)
	r.PauseWrites()
	r.ask(2, read, write, read)
	r.do = r.LeaderFound(r.do) // an epoch rollover does not end the pause
	r.expect("order 1", "tree 2 after 1 as 1")
	r.changeLeader(1)
	r.expect("tree 4 after 2 as 1", "order 3")
}

func TestPauseWrites_RepeatsLargeWriteDryRunAfterLeaderChange(t *testing.T) {
	r := serving(t)
	r.ask(1, large)
	r.PauseWrites()
	r.do = r.DryRunPassed(r.do)
	r.expect("try 1")
	r.changeLeader(1)
	r.do = r.DryRunPassed(r.do)
	r.expect("try 1", "order 1")
}
