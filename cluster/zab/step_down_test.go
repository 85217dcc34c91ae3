package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestLeader_GivesTheCauseOfItsStepDown(t *testing.T) {
	z := wire.MakeZxid(2, 1)
	committedWithoutOwnDisk := func(syncTimeout time.Duration) *leaderFixture {
		r := servingThree(t).withoutMemory()
		r.l.o.SyncTimeout = syncTimeout
		return r.step(submit(1)).step(Flush{}).acks(z, 2, 3).step(Tick{}).acks(z, 4)
	}
	probed := func(r *leaderFixture) *leaderFixture {
		backlogUntil[ProbeLinks](r, time.Minute, 1000, 2, 3)
		return r.step(Flush{Now: slowDiskTimeout}).step(LinksProbed{From: 2, Reached: []wire.ServerID{3}})
	}
	for name, c := range map[string]struct {
		leader *leaderFixture
		want   peermsg.LeaveCause
	}{
		"a disk that blocks the quorum":   {leaderWithHungDisk(t).acks(z, 2).step(Tick{hungDiskTimeout}), peermsg.LeaveSlowDisk},
		"a disk that hangs for syncLimit": {committedWithoutOwnDisk(3 * time.Second).step(Tick{4 * time.Second}), peermsg.LeaveSlowDisk},
		"slow links":                      {probed(withWriteInFlight(t)), peermsg.LeaveSlowLinks},
		"slow links and a slow disk":      {probed(committedWithoutOwnDisk(time.Minute)), peermsg.LeaveSlowLinks},
	} {
		ended := firstEffect[RoleEnded](c.leader.out)
		leave, sent := told[*peermsg.Leave](c.leader.out, 2)
		if ended == nil || ended.Cause != c.want || !sent || leave.Cause() != c.want {
			t.Errorf("%s: effects = %v, want the role to end with cause %d, and the followers to be told", name, c.leader.out, c.want)
		}
	}
}

func TestLeader_ForgetsAProbeThatEndsAfterTheBacklog(t *testing.T) {
	r := withWriteInFlight(t)
	backlogUntil[ProbeLinks](r, time.Minute, 1000, 2, 3)
	r.step(LinkBacklog{Peer: 2}).step(LinksProbed{From: 2, Reached: []wire.ServerID{3}})
	wantEffect[RoleEnded](t, r.out, false)
	if ended := backlogUntil[RoleEnded](r, time.Minute, 1000, 2, 3); ended != nil {
		t.Errorf("the next backlog ends the role with %+v, without a probe of its own", ended)
	}
}

func TestLeader_IsBehindOnlyOnceTheQuorumIsAhead(t *testing.T) {
	r := servingThree(t).withoutMemory()
	r.l.o.SyncTimeout = 4 * time.Second
	r.step(submit(1)).step(Flush{}).step(Tick{}).step(Tick{3 * time.Second}) // all disks pause
	r.acks(wire.MakeZxid(2, 1), 2, 3, 4)
	wantEffect[RoleEnded](t, r.step(Tick{7 * time.Second}).out, false)
	wantEffect[RoleEnded](t, r.step(Tick{7*time.Second + 1}).out, true)
}

// A write that no quorum has logged yet waits for all disks, so another leader would not help it.
func TestLeader_WritesAwaitItsLogOnlyWhileTheQuorumIsAhead(t *testing.T) {
	z := wire.MakeZxid(2, 1)
	r := servingThree(t).withoutMemory().step(submit(1)).step(Flush{})
	wantEqual(t, "before any disk has the write", r.l.pipeline.writesAwaitOwnLog(), false)
	wantEqual(t, "once the followers have it", r.acks(z, 2, 3).l.pipeline.writesAwaitOwnLog(), true)
	wantEqual(t, "once the leader has it too", r.step(Logged{z}).l.pipeline.writesAwaitOwnLog(), false)
}

func TestLeader_WithASlowDiskChoosesTheQuickestVoter(t *testing.T) {
	z := wire.MakeZxid(2, 1)
	for quick, slow := range map[wire.ServerID]wire.ServerID{2: 3, 3: 2} {
		r := servingThree(t).withoutMemory()
		r.l.o.SyncTimeout = time.Minute
		r.step(submit(1)).step(Flush{}).acks(z, quick, 4).step(Tick{time.Second / 2}).acks(z, slow).step(Flush{})
		r.step(Flush{Now: slowDiskTimeout}).step(Tick{slowDiskTimeout})
		if got := firstEffect[StepDown](r.out); got == nil || got.To != quick {
			t.Errorf("step-down = %+v, want a transfer to server %d", got, quick)
		}
	}
}
