package zab

import (
	"testing"

	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// TestTransferLeadership_AsksOthersToStepDown: when a voter requests leadership from a leader that supports transfers,
// all other voters become ineligible.
func TestTransferLeadership_AsksOthersToStepDown(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).joins(infoWithVersion(2, p, true, schema.MaxClusterVersion), p).joins(infoWithVersion(3, p, true, schema.MaxClusterVersion), p)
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
