package connection

import (
	"testing"

	"troupe/cluster/sessions"
	"troupe/wire"
)

const outcomeUnknown = "stop: the leader was lost during a write, whose outcome is unknown"

// underEarlierRelease returns a connection whose leader, server 1, steps down without pausing writes.
func underEarlierRelease(t *testing.T) *harness {
	r := serving(t)
	r.SetLeader(sessions.LeaderInfo{ID: 1, SkipsPause: true})
	return r
}

func (r *harness) replies(xids ...wire.Xid) {
	for _, xid := range xids {
		r.OnReplies([]wire.Reply{{ReplyHeader: wire.ReplyHeader{Xid: xid}}})
	}
}

// losesLeader simulates a leader loss after the given number of requests were answered, and discards the effects so
// far.
func (r *harness) losesLeader(answered uint64) {
	r.LeaderLost(nil)
	r.do = r.OnAnsweredRequestCount(answered, nil)
}

// findsLeader simulates the election of a new leader, by which time the given number of requests are answered.
func (r *harness) findsLeader(l sessions.LeaderInfo, answered uint64) {
	r.Helper()
	r.SetLeader(l)
	r.do = r.LeaderFound(r.do)
	r.expect("CountAnswered {}")
	r.do = r.OnAnsweredRequestCount(answered, r.do)
}

func TestResubmit_SendsOnlyUncommittedWritesAndKeepsTheirOrder(t *testing.T) {
	r := underEarlierRelease(t)
	r.ask(1, write, write, read, write, write, sync)
	r.replies(1)
	r.losesLeader(1)
	r.ask(7, write)
	r.replies(2, 3) // the new leader had write 2 in its log
	r.findsLeader(sessions.LeaderInfo{ID: 2}, 2)
	r.expect("order 4 5", "sync 6")
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("order 7")

	r.losesLeader(5) // a leader that pauses writes needs no retention
	r.expect(outcomeUnknown)
}

func TestResubmit_RepeatsWithEachLeaderOfAnEarlierRelease(t *testing.T) {
	r := underEarlierRelease(t)
	r.ask(1, write)
	for _, id := range []wire.ServerID{2, 1} {
		r.losesLeader(0)
		r.findsLeader(sessions.LeaderInfo{ID: id, SkipsPause: true}, 0)
		r.expect("order 1")
	}
	r.replies(1)
	if r.retained != nil {
		t.Errorf("retained writes after the reply = %+v, want none", r.retained)
	}
}

func TestResubmit_IgnoresACountFromBeforeTheNewLeader(t *testing.T) {
	r := underEarlierRelease(t)
	r.ask(1, write)
	r.LeaderLost(nil)
	r.do = nil
	r.findsLeader(sessions.LeaderInfo{ID: 2}, 0)
	r.expect()
	r.do = r.OnAnsweredRequestCount(1, r.do)
	r.ask(2, write)
	r.expect("order 2")
}

func TestResubmit_DisconnectsIfTheSameServerLeadsAgain(t *testing.T) {
	r := underEarlierRelease(t)
	r.ask(1, write)
	r.losesLeader(0)
	r.findsLeader(sessions.LeaderInfo{ID: 1, SkipsPause: true}, 0)
	r.expect(outcomeUnknown)
}

func TestResubmit_DisconnectsIfAReusedXidReleasedAWrite(t *testing.T) {
	r := underEarlierRelease(t)
	r.ask(1, write, read)
	r.ask(2, write)
	r.losesLeader(0)
	r.replies(1, 2)
	r.findsLeader(sessions.LeaderInfo{ID: 2}, 1)
	r.expect(outcomeUnknown)
}

func TestResubmit_DisconnectsDuringTheUpgradeOfALocalSession(t *testing.T) {
	r := underEarlierRelease(t)
	r.isLocalSession, r.limits.UpgradeSessions = true, true
	r.ask(1, Frame{Request: &wire.Create{Kind: wire.OpCreate, Path: "/e", Mode: wire.ModeEphemeral}}, write)
	r.losesLeader(0)
	r.expect(outcomeUnknown)
}
