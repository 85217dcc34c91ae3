package zab

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func (r *leaderFixture) reportsFaults(id wire.ServerID, faults peermsg.Faults) {
	r.heard(id, &peermsg.FaultReport{JoinAttemptID: peermsg.JoinAttemptID(id), Faults: faults})
}

func TestReconfig_OnlyAGuardedChangeNeedsAnElectableMembership(t *testing.T) {
	const (
		without1 = "server.2=b:1:2:participant\nserver.3=c:1:2:participant\n"
		without2 = "server.1=a:1:2:participant\nserver.3=c:1:2:participant\n"
	)
	stalled := peermsg.Faults{Disks: []peermsg.ServerDiskFault{{Server: 3, Fault: peermsg.DiskStalled}}}
	unlinked := peermsg.Faults{Links: []peermsg.BrokenLink{{Server: 3, Peer: 2}}}
	for name, c := range map[string]struct {
		fault             peermsg.Faults
		to                string
		guarded, proposed bool
	}{
		"an operator, beside a hung disk":        {stalled, without2, true, false},
		"a client, beside a hung disk":           {stalled, without2, false, true},
		"an operator removes the only link":      {unlinked, without1, true, false},
		"an operator removes an end of the link": {unlinked, without2, true, true},
	} {
		r := leaderInReconfig(t)
		r.reportsFaults(3, c.fault)
		r.step(ReconfigValidated{OldMembership: oldList, NewMembership: c.to, Guarded: c.guarded})
		r.answers(2, 3)
		if proposed := r.l.config.Next != nil; proposed != c.proposed {
			t.Errorf("%s: proposed = %t, want %t", name, proposed, c.proposed)
		}
	}
}

// A disk hangs for seconds before its server reports it. Meanwhile that server answers heartbeats, but logs nothing.
func TestReconfig_GuardedChangeWaitsForTheDisksOfTheNewQuorum(t *testing.T) {
	for _, recovers := range []bool{true, false} {
		r := leaderInReconfig(t)
		r.step(ReconfigValidated{Err: wire.BadVersion}).step(Flush{})
		z := r.l.pipeline.proposed
		r.step(Logged{z}).acks(z, 2).step(Submit{Requests: []schema.Record{{Op: wire.OpReconfig, Session: 7, Cxid: 10}}})
		r.step(ReconfigValidated{Guarded: true,
			OldMembership: oldList, NewMembership: "server.1=a:1:2:participant\nserver.3=c:1:2:participant\n"})
		r.answers(2, 3).step(Flush{})
		if r.l.reconfig.change == nil || r.l.config.Next != nil {
			t.Fatalf("got config %+v, want the change pending until server 3 has logged %v", r.l.config, z)
		}
		if recovers {
			r.acks(z, 3).step(Flush{})
		} else {
			r.step(Tick{r.l.now + reconfigTimeout + time.Millisecond})
		}
		if proposed := r.l.config.Next != nil; proposed != recovers || (r.l.reconfig.change != nil) != recovers {
			t.Errorf("the disk recovers = %t: proposed = %t, pending = %t", recovers, proposed, r.l.reconfig.change != nil)
		}
	}
}

func damagedDisk(id wire.ServerID) peermsg.Faults {
	return peermsg.Faults{Disks: []peermsg.ServerDiskFault{{Server: id, Fault: peermsg.DiskDamaged}}}
}

func TestFollower_ReportsEachChangeOfItsFaults(t *testing.T) {
	damaged := damagedDisk(2)
	unlinked := peermsg.Faults{Disks: damaged.Disks, Links: []peermsg.BrokenLink{{Server: 2, Peer: 3}}}
	_, step := newTestFollower(history(5, 5), true)
	wantEffect[Send](t, step(DiskFault{peermsg.DiskDamaged}), false) // the leader may not know this server yet
	var got []peermsg.Faults
	for _, e := range []Event{fromLeader(&peermsg.NewEpoch{JoinAttemptID: 9, Epoch: 2}), Unlinked{}, Unlinked{[]wire.ServerID{3}}, Unlinked{}} {
		if m, sent := told[*peermsg.FaultReport](step(e), 1); sent {
			got = append(got, m.Faults)
		}
	}
	wantEqual(t, "reports", got, []peermsg.Faults{damaged, unlinked, damaged})
}

func TestFollower_ShowsTheEnsemblesFaultsUntilAReportComesWithoutThem(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	step(fromLeader(&peermsg.FaultReport{JoinAttemptID: 9, Faults: damagedDisk(3)}))
	for _, want := range []peermsg.Faults{damagedDisk(3), {}} {
		wantEqual(t, "effects", step(fromLeader(&peermsg.ProgressReport{JoinAttemptID: 9})), []Effect{ProgressReport{Faults: want}})
	}
}

func TestLeader_PassesFaultsOn(t *testing.T) {
	r := servingThree(t)
	wantSent[*peermsg.FaultReport](t, r.out, 2, false)
	r.step(DiskFault{peermsg.DiskDamaged}).step(DiskFault{peermsg.DiskDamaged}).step(Flush{})
	wantSent[*peermsg.FaultReport](t, r.out, 2, true)
}

func TestLeader_WithAnUnreadableSnapshotHandsOverToAHealthyVoter(t *testing.T) {
	p := history(5, 5)
	r := servingThree(t).step(submit(1)).step(Flush{}).acks(wire.MakeZxid(2, 1), 2, 4)
	r.reportsFaults(2, damagedDisk(2))
	wantEqual(t, "successor", firstEffect[StepDown](r.step(SnapshotUnreadable{}).out), &StepDown{3})

	r = servingThree(t).step(submit(1)).step(Flush{})
	r.heard(2, info(2, p)).accepts(2, 2).acks(wire.MakeZxid(2, 1), 2)
	wantEqual(t, "successor while server 2 synchronizes", firstEffect[StepDown](r.step(SnapshotUnreadable{}).out), &StepDown{3})

	onlyVoterRejoins := lead(t, 3, p).follow(2, p).heard(2, info(2, p))
	wantEffect[StepDown](t, onlyVoterRejoins.step(SnapshotUnreadable{}).out, false)
	wantEffect[StepDown](t, leaderInReconfig(t).step(SnapshotUnreadable{}).out, false)
}
