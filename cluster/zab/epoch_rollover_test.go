package zab

import (
	"math"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// rollingOver returns a leader of three voters and observer 4 that has asked for epoch 3, which nobody has accepted yet.
func rollingOver(t *testing.T) *leaderFixture {
	r := servingThree(t)
	r.l.o.RolloverCounter = 1
	wantEffect[SetAcceptedEpoch](t, r.step(submit(1)).out, true)
	return r
}

func TestRollover_CountsOnlyAVotersAcceptanceOfTheNextEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		from             wire.ServerID
		epoch            wire.Epoch
		ok, begins, ends bool
	}{
		"accepted":                {from: 2, epoch: 3, ok: true, begins: true},
		"another epoch":           {from: 2, epoch: 2, ok: true},
		"refused":                 {from: 2, epoch: 3, ends: true},
		"accepted by an observer": {from: 4, epoch: 3, ok: true},
		"refused by an observer":  {from: 4, epoch: 3},
	} {
		t.Run(name, func(t *testing.T) {
			r := rollingOver(t).step(AcceptedEpochStored{3})
			r.heard(c.from, &peermsg.AckEpochRollover{JoinAttemptID: peermsg.JoinAttemptID(c.from), Epoch: c.epoch, OK: c.ok})
			wantEffect[Serve](t, r.out, c.begins)
			wantEffect[RoleEnded](t, r.out, c.ends)
		})
	}
}

func TestRollover_CountsAJoiningVoterOnlyIfItNewlyAccepts(t *testing.T) {
	for _, newly := range []bool{false, true} {
		r := rollingOver(t).step(AcceptedEpochStored{3}).heard(3, info(3, history(5, 5)))
		r.heard(3, &peermsg.AckEpoch{JoinAttemptID: 3, Epoch: 3, NewlyAccepted: newly})
		wantEffect[Serve](t, r.out, newly)
	}
}

func TestRollover_IgnoresTheFsyncOfAnEarlierEpoch(t *testing.T) {
	r := rollingOver(t).heard(2, &peermsg.AckEpochRollover{JoinAttemptID: 2, Epoch: 3, OK: true})
	wantEffect[Serve](t, r.step(AcceptedEpochStored{2}).out, false)
	wantEffect[Serve](t, r.step(AcceptedEpochStored{3}).out, true)
}

func TestRollover_HappensOnce(t *testing.T) {
	r := rollingOver(t)
	wantEffect[SetAcceptedEpoch](t, r.step(submit(1)).out, false)
	r.step(AcceptedEpochStored{3}).heard(2, &peermsg.AckEpochRollover{JoinAttemptID: 2, Epoch: 3, OK: true})
	if r.step(Sync{}).answers(2); r.l.Epoch() != 3 {
		t.Errorf("epoch = %d after a sync, want 3", r.l.Epoch())
	}
}

// Any record after a membership change is taken as proof that the change is committed.
func TestRollover_WaitsForAnUncommittedMembershipChange(t *testing.T) {
	r := leaderInReconfig(t)
	r.l.rollover.start(nil)
	r.step(changeTo(newList)).answers(4).step(AcceptedEpochStored{3})
	change := r.l.LastProposed()
	r.heard(2, &peermsg.AckEpochRollover{JoinAttemptID: 2, Epoch: 3, OK: true})
	r.heard(4, &peermsg.AckEpochRollover{JoinAttemptID: 4, Epoch: 3, OK: true})
	wantEffect[Serve](t, r.out, false)
	wantEffect[Serve](t, r.step(Logged{change}).acks(change, 2, 4).out, true)
}

func TestRollover_IsNotDueBecauseAnEarlierEpochWasFull(t *testing.T) {
	p := history(math.MaxUint32-1, math.MaxUint32-1)
	r := lead(t, 3, p).follow(2, p).step(submit(1))
	wantEqual(t, "last proposed", r.l.LastProposed(), wire.MakeZxid(2, 1))
}

// A reconfig takes two zxids, and the second would otherwise belong to an epoch that nobody has accepted.
func TestRollover_KeepsTheLastZxidOfAnEpochInReserve(t *testing.T) {
	p := history(math.MaxUint32-1, math.MaxUint32-1)
	wantEqual(t, "last proposed", lead(t, 1, p).step(submit(1)).l.LastProposed(), p.LastZxid)
}

func TestRollover_CountsAnAcceptanceFromBeforeAPromotionAndExtendsTheTenure(t *testing.T) {
	r := servingThree(t)
	r.l.o.ReconfigEnabled = true
	r.l.o.RolloverCounter = 1
	r.l.o.TenureID = 7
	r.step(submit(1)).step(Flush{}).step(AcceptedEpochStored{3}).acks(wire.MakeZxid(2, 1), 2, 3)
	r.heard(4, &peermsg.AckEpochRollover{JoinAttemptID: 4, Epoch: 3, OK: true})
	r.step(parseRequests("14")).step(changeTo(serverLines("14"))).answers(4)
	r.step(Logged{wire.MakeZxid(2, 2)}).acks(wire.MakeZxid(2, 2), 2, 4)
	wantEffect[SetEpochHistory](t, r.out, true)
	tenures := firstEffect[SetEpochHistory](r.out).History
	wantEqual(t, "last tenure", tenures[len(tenures)-1], peermsg.LeaderTenure{First: 3, Number: 7})
}
