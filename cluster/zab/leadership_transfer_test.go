package zab

import (
	"testing"

	"troupe/wire/peermsg"
)

// TestTransferLeadership_AsksOthersToStepDown: when a voter requests leadership from a leader that supports transfers,
// all other voters become ineligible.
func TestTransferLeadership_AsksOthersToStepDown(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).joins(info(2, p), p).joins(info(3, p), p)
	r.heard(2, &peermsg.TransferLeadership{JoinAttemptID: 2, Server: 2})
	if m, ok := told[*peermsg.TransferLeadership](r.out, 3); !ok || m.Server != 2 {
		t.Errorf("server 3 was sent %+v, want a transfer to server 2", m)
	}
	if _, ok := told[*peermsg.TransferLeadership](r.out, 2); ok {
		t.Error("the transfer's target was told to step down")
	}
	if g := firstEffect[StepDown](r.out); g == nil || g.To != 2 {
		t.Errorf("StepDown = %+v, want one for server 2", g)
	}
}

func TestFollower_AsksForATransferOnlyIfItServes(t *testing.T) {
	_, step := newTestFollower(history(5, 5), true)
	wantEffect[Send](t, step(TransferLeadership{To: 3}), false)
	upToDate(step)
	wantSent[*peermsg.TransferLeadership](t, step(TransferLeadership{To: 3}), 1, true)
}

func TestTransferLeadership_RecordsWhoAskedForIt(t *testing.T) {
	for automatic, want := range map[bool]peermsg.LeaveCause{true: peermsg.LeaveHandover, false: peermsg.LeaveByOperator} {
		r := servingThree(t).step(TransferLeadership{To: 2, Automatic: automatic}).step(Shutdown{})
		wantEqual(t, "cause", wantSent[*peermsg.Leave](t, r.out, 2, true).Cause(), want)
	}
}
