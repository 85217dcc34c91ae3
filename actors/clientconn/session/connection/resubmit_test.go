package connection

import (
	"testing"
	"time"

	"troupe/cluster/sessions"
	"troupe/wire"
)

func TestResubmit_SendsOnlyUncommittedWritesAndKeepsTheirOrder(t *testing.T) {
	r := serving(t)
	r.ask(1, write, write, read, write, write, sync)
	r.do[1].(*sessions.Submit).Requests[3].Cxid = 99 // the role filters in place
	r.OnWritesAnswered(1)
	r.loseLeader()
	r.ask(7, write)
	r.do = r.LeaderFound(r.now, r.do)
	r.expect("CatchUp {2 true}")
	r.OnWritesAnswered(1) // the new leader had write 2 in its log
	r.do = r.OnCaughtUp(2, r.now, r.do)
	r.expect("order 4 5", "sync 6")
	r.OnWritesAnswered(2)
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("order 7")
}

func TestResubmit_SurvivesFurtherFailures(t *testing.T) {
	r := serving(t)
	r.ask(1, write, write)
	r.loseLeader()
	r.LeaderFound(r.now, nil)
	stale := r.round
	r.loseLeader()
	r.do = r.OnCaughtUp(stale, r.now, r.do)
	r.LeaderFound(r.now, nil)
	r.do = r.OnCaughtUp(stale, r.now, r.do)
	r.expect()
	r.do = r.OnCaughtUp(r.round, r.now, r.do)
	r.expect("order 1 2")
	r.loseLeader()
	r.findLeader(1)
	r.expect("order 2")
	r.do = r.LeaderFound(r.now, r.do) // an epoch rollover
	r.expect()
}

func TestResubmit_KeepsNoAnsweredWrite(t *testing.T) {
	for _, n := range []int{1, 100} {
		r := serving(t)
		for range n {
			r.ask(1, write)
		}
		r.OnWritesAnswered(n)
		kept := r.writes.retained[:cap(r.writes.retained)]
		if len(kept) > maxIdleCapacity || len(kept) > 0 && kept[0].Request != nil {
			t.Errorf("after %d answered writes, the connection keeps %+v", n, kept)
		}
	}
}

func TestResubmit_ClosesTheSessionUnderTheNextLeader(t *testing.T) {
	r := serving(t)
	r.ask(1, write, closeLocal)
	r.loseLeader()
	r.findLeader(0)
	r.expect("order 1 2")
}

func TestResubmit_SendsNoQueuedWriteOnceTheLeaseHasExpired(t *testing.T) {
	r := leased(t, false)
	r.loseLeader()
	r.ask(1, write)
	r.now = r.now.Add(4 * time.Second)
	r.findLeader(0)
	r.expect("stop: the client has been silent for nearly its session timeout")
}

func TestResubmit_SendsNothingOnceTheLeaseHasExpired(t *testing.T) {
	r := leased(t, false)
	r.ask(1, write)
	r.loseLeader()
	r.now = r.now.Add(time.Minute)
	r.findLeader(0)
	r.expect("stop: the client has been silent for nearly its session timeout")
}

func TestResubmit_SendsNothingForALocalSessionThatItsClientMayHaveExpired(t *testing.T) {
	for silence, want := range map[time.Duration]string{
		3749 * time.Millisecond: "order 1",
		3750 * time.Millisecond: "stop: the client has been silent for nearly its session timeout",
	} {
		r := serving(t)
		r.isLocalSession = true
		r.ask(1, write)
		r.loseLeader()
		r.now = r.now.Add(silence)
		r.KeepAlive(r.now, nil) // a watch event was written to its socket
		r.findLeader(0)
		r.expect(want)
	}
}

// The reply to the reconfig may arrive while the connection catches up. The write behind it is then all that is unanswered, but
// the same leader may still commit it.
func TestResubmit_WaitsForTheLeaderAlsoBehindAReconfig(t *testing.T) {
	r := serving(t)
	r.ask(1, Frame{Request: &wire.Reconfig{}})
	r.ask(2, write)
	r.loseLeader()
	r.do = r.LeaderFound(r.now, r.do)
	r.expect("CatchUp {2 true}")
}

func TestResubmit_DisconnectsIfTheOutcomeCannotBeKnown(t *testing.T) {
	ephemeral := Frame{Request: &wire.Create{Kind: wire.OpCreate, Path: "/e", Mode: wire.ModeEphemeral}}
	for name, send := range map[string]func(*harness){
		"a reconfig": func(r *harness) { r.ask(1, Frame{Request: &wire.Reconfig{}}, write) },
		"a ZooKeeper leader": func(r *harness) {
			r.SetLeader(sessions.LeaderInfo{IsZooKeeper: true})
			r.ask(1, write)
			r.SetLeader(sessions.LeaderInfo{})
			r.ask(2, write)
		},
		"a close during an upgrade": func(r *harness) {
			r.isLocalSession = true
			r.limits.UpgradeSessions = true
			r.ask(1, ephemeral, closeLocal)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := serving(t)
			send(r)
			r.do = r.LeaderLost(r.now, nil)
			r.do = r.OnCaughtUp(1, r.now, r.do)
			r.expect("CatchUp {1 false}", "WaitForLeader {1 2s}", "stop: the leader was lost during a write, whose outcome is unknown")

			r = serving(t)
			send(r)
			r.loseLeader()
			r.OnWritesAnswered(2) // the replies were on their way
			r.do = r.OnCaughtUp(1, r.now, r.do)
			r.expect()
		})
	}
}
