package connection

import "testing"

func linearizable(t *testing.T) *harness {
	r := serving(t)
	r.limits.LinearizableReads = true
	return r
}

func TestLinearizable_PipelinedReadsShareOneBarrier(t *testing.T) {
	r := linearizable(t)
	r.ask(1, ping, read, write, read)
	r.expect("tree -2 after 0 as 1", "sync 0")
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("tree 2 after 1 4 after 2 as 1", "order 3")
}

func TestLinearizable_ReadDoesNotShareABarrierAlreadyInFlight(t *testing.T) {
	r := linearizable(t)
	r.ask(1, read)
	r.ask(2, read)
	r.expect("sync 0")
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("tree 1 after 1 as 1", "sync 0")
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("tree 2 after 2 as 1")
}

func TestLinearizable_ReadWaitsForTheNextLeader(t *testing.T) {
	r := linearizable(t)
	r.ask(1, read)
	r.loseLeader()
	r.findLeader(0)
	r.expect("sync 0")
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("tree 1 after 1 as 1")

	r.loseLeader()
	r.ask(2, ping, read)
	r.expect("tree -2 after 1 as 1")
	r.findLeader(0)
	r.expect("sync 0")
}
