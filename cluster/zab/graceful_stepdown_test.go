package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func (r *leaderFixture) confirmsPause(id wire.ServerID) *leaderFixture {
	return r.heard(id, &peermsg.PauseWritesAck{JoinAttemptID: peermsg.JoinAttemptID(id)})
}

// acceptsWrites flushes, and reports whether a request then gets a zxid.
func (r *leaderFixture) acceptsWrites() bool {
	before := r.step(Flush{}).l.LastProposed()
	return r.step(submit(1)).l.LastProposed() > before
}

func TestHandover_ProposesUntilEveryServerHasPausedOrLeft(t *testing.T) {
	r := servingThree(t, schema.MaxClusterVersion).step(Shutdown{Handover: true})
	if firstEffect[PauseClients](r.out) == nil {
		t.Errorf("effects = %v, want PauseClients", r.out)
	}
	for id := wire.ServerID(2); id <= 4; id++ {
		if _, ok := told[*peermsg.PauseWrites](r.out, id); !ok {
			t.Errorf("effects = %v, want PauseWrites to server %d", r.out, id)
		}
	}
	r.step(TransferLeadership{To: 2})
	if len(r.out) > 0 {
		t.Errorf("effects of a transfer during the handover = %v, want none", r.out)
	}
	if !r.confirmsPause(2).confirmsPause(3).acceptsWrites() || !r.step(PeerDisconnected{4}).acceptsWrites() {
		t.Fatal("a write was dropped before all servers had paused")
	}
	if r.step(ClientsPaused{}).acceptsWrites() {
		t.Fatal("a write was proposed after all servers had paused")
	}
	z := r.step(Flush{}).l.LastProposed()
	r.step(Logged{z}).acks(z, 2, 3).step(Flush{})
	last, ok := told[*peermsg.VerifyLeader](r.out, 2)
	if !ok {
		t.Fatalf("effects = %v, want a VerifyLeader after the last commit", r.out)
	}
	for id := wire.ServerID(2); id <= 3; id++ {
		if firstEffect[RoleEnded](r.out) != nil {
			t.Fatalf("the role ended before server %d had confirmed the last commit", id)
		}
		r.heard(id, &peermsg.VerifyLeaderAck{JoinAttemptID: peermsg.JoinAttemptID(id), Round: last.Round}).step(Flush{})
	}
	if got := firstEffect[RoleEnded](r.out); got == nil || got.Reason != "handed over" || got.Cause != peermsg.LeaveHandover {
		t.Errorf("effects = %v, want RoleEnded with the reason \"handed over\"", r.out)
	}
}

func TestHandover_WaitsForASilentServerUntilTheTimeout(t *testing.T) {
	const start = 10 * time.Second
	r := servingThree(t, schema.MaxClusterVersion).step(Shutdown{Handover: true, Now: start})
	if got := firstEffect[FlushWithin](r.out); got == nil || got.Delay != pauseTimeout {
		t.Errorf("timer = %v, want one of %v", got, pauseTimeout)
	}
	r.step(ClientsPaused{}).confirmsPause(2).confirmsPause(3)
	r.step(Shutdown{Handover: true, Now: start + pauseTimeout - 1})
	if r.l.phase != broadcasting {
		t.Fatal("the leader retired before the timeout, without the observer's confirmation")
	}
	r.step(Flush{Now: start + pauseTimeout})
	if r.l.phase != steppingDown {
		t.Fatal("the leader still accepts writes after the timeout")
	}
	r.step(Tick{start + pauseTimeout + drainTimeout + 1})
	if firstEffect[RoleEnded](r.out) == nil {
		t.Errorf("effects = %v, want RoleEnded", r.out)
	}
}

func TestHandover_BelowClusterVersion7PausesOnlyUpgradedLearners(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p)
	for id, version := range map[wire.ServerID]uint8{2: schema.MaxClusterVersion, 3: 6} {
		m := info(id, p)
		m.ClusterVersion = version
		r.joins(m, p)
	}
	r.step(Flush{}).step(Shutdown{Handover: true})
	for id, want := range map[wire.ServerID]bool{2: true, 3: false} {
		if _, got := told[*peermsg.PauseWrites](r.out, id); got != want {
			t.Errorf("PauseWrites sent to server %d = %t, want %t", id, got, want)
		}
	}
	if !r.step(ClientsPaused{}).acceptsWrites() {
		t.Error("a write was dropped before the upgraded learner had paused")
	}
	if r.confirmsPause(2).acceptsWrites() {
		t.Error("the leader waits for a learner that cannot pause")
	}
}

func TestHandover_FollowsTheLeadersRemoval(t *testing.T) {
	const withoutLeader = "server.2=b:1:2:participant\nserver.3=c:1:2:participant\n"
	r := leaderInReconfig(t).
		step(ReconfigValidated{MembershipChange: schema.MembershipChange{OldMembership: oldList, NewMembership: withoutLeader}}).answers(2, 3)
	r.acks(r.l.LastProposed(), 2, 3)
	if firstEffect[PauseClients](r.out) == nil {
		t.Fatalf("effects = %v, want PauseClients", r.out)
	}
	if !r.acceptsWrites() {
		t.Fatal("a write was dropped before all servers had paused")
	}
	if r.step(ClientsPaused{}).confirmsPause(2).confirmsPause(3).confirmsPause(4).confirmsPause(5).acceptsWrites() {
		t.Error("a write was proposed after all servers had paused")
	}
}

func TestHandover_WaitsForWritesQueuedBehindAReconfig(t *testing.T) {
	r := leaderInReconfig(t).step(submit(1)).step(Shutdown{Handover: true})
	r.step(ClientsPaused{}).confirmsPause(2).confirmsPause(3).confirmsPause(4).confirmsPause(5).step(Flush{})
	before := r.l.LastProposed()
	if got := r.step(ReconfigValidated{Err: wire.BadVersion}).l.LastProposed() - before; got.Counter() != 2 {
		t.Errorf("%d records were proposed, want the answer to the reconfig and the queued write", got.Counter())
	}
}

func TestHandover_PausesNoWritesIfFencedOrWithoutLearners(t *testing.T) {
	for name, r := range map[string]*leaderFixture{
		"without learners":      lead(t, 1, history(5, 5)).step(Flush{}).step(Shutdown{Handover: true}),
		"when fenced":           servingThree(t, schema.MaxClusterVersion).step(Shutdown{}),
		"when fenced meanwhile": servingThree(t, schema.MaxClusterVersion).step(Shutdown{Handover: true}).step(Shutdown{}),
	} {
		if _, sent := told[*peermsg.PauseWrites](r.out, 2); sent || firstEffect[PauseClients](r.out) != nil || r.l.phase < steppingDown {
			t.Errorf("%s: effects = %v, phase = %d; want the leader to retire without a pause", name, r.out, r.l.phase)
		}
	}
}

func TestFollower_AcksPauseWritesOnlyAfterItsClientsHavePaused(t *testing.T) {
	f := NewFollower(FollowerOptions{Self: 2, Leader: 1, JoinID: 2}, history(5, 5), nil)
	if out := f.Step(Received{From: 1, Message: &peermsg.PauseWrites{JoinAttemptID: 2}}, nil); len(out) != 1 || firstEffect[PauseClients](out) == nil {
		t.Fatalf("effects = %v, want only PauseClients", out)
	}
	out := f.Step(ClientsPaused{}, nil)
	if m, ok := told[*peermsg.PauseWritesAck](out, 1); !ok || m.JoinAttemptID != 2 {
		t.Errorf("effects = %v, want PauseWritesAck", out)
	}
}

func TestShutdown_EndsOnceEveryLearnerHasTheLastCommit(t *testing.T) {
	draining := func() *leaderFixture {
		r := servingThree(t, schema.MaxClusterVersion).step(submit(1)).step(Flush{})
		z := r.l.LastProposed()
		wantEffect[RoleEnded](t, r.step(Shutdown{}).out, false)
		wantEffect[RoleEnded](t, r.step(Flush{}).out, false)
		wantEffect[RoleEnded](t, r.step(Logged{z}).acks(z, 2, 3).step(Flush{Now: drainTimeout}).out, false)
		return r
	}
	r := draining()
	wantEffect[RoleEnded](t, r.acks(r.l.LastProposed(), 4).step(Flush{Now: drainTimeout}).out, true)
	wantEffect[RoleEnded](t, draining().step(Flush{Now: drainTimeout + 1}).out, true)
}
