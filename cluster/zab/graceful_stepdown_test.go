package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// acceptsWrites flushes, and reports whether a request then gets a zxid.
func (r *leaderFixture) acceptsWrites() bool {
	before := r.step(Flush{}).l.LastProposed()
	return r.step(submit(1)).l.LastProposed() > before
}

func TestHandover_EndsOnceEveryLearnerConfirmsTheLastCommit(t *testing.T) {
	r := servingThree(t).step(submit(1)).step(Shutdown{Handover: true}).step(PeerDisconnected{4})
	if r.step(TransferLeadership{To: 2}); len(r.out) > 0 {
		t.Errorf("effects of a transfer during the handover = %v, want none", r.out)
	}
	if r.acceptsWrites() {
		t.Fatal("a write was proposed during the handover")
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
	r := servingThree(t).step(Shutdown{Handover: true, Now: start})
	wantEffect[RoleEnded](t, r.step(Flush{Now: start + drainTimeout}).out, false)
	wantEffect[RoleEnded](t, r.step(Flush{Now: start + drainTimeout + 1}).out, true)
}

func TestHandover_FollowsTheLeadersRemoval(t *testing.T) {
	const withoutLeader = "server.2=b:1:2:participant\nserver.3=c:1:2:participant\n"
	r := leaderInReconfig(t).
		step(ReconfigValidated{OldMembership: oldList, NewMembership: withoutLeader}).answers(2, 3)
	if r.acks(r.l.LastProposed(), 2, 3).acceptsWrites() {
		t.Error("a removed leader has proposed a write")
	}
}

func TestShutdown_EndsOnceEveryLearnerHasTheLastCommit(t *testing.T) {
	draining := func() *leaderFixture {
		r := servingThree(t).step(submit(1)).step(Flush{})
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
