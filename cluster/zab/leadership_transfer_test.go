package zab

import (
	"testing"

	"troupe/wire"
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

func TestFollower_AsksForATransferOnlyIfItServesAndTheLeaderUnderstands(t *testing.T) {
	const knowsTarget, assumesSender = schema.ClusterVersionLeaderTransferTarget, schema.ClusterVersionLeaderTransfer
	for name, c := range map[string]struct {
		leader     uint8
		to         wire.ServerID
		isObserver bool
		want       bool
	}{
		"another server":               {leader: knowsTarget, to: 3, want: true},
		"another server, older leader": {leader: assumesSender, to: 3},
		"itself, older leader":         {leader: assumesSender, to: 2, want: true},
		"an observer, older leader":    {leader: assumesSender, to: 2, isObserver: true},
		"a leader without transfers":   {leader: assumesSender - 1, to: 2},
	} {
		f, step := newTestFollower(history(5, 5), !c.isObserver)
		f.options.LeaderClusterVersion = c.leader
		wantEffect[Send](t, step(TransferLeadership{To: c.to}), false)
		upToDate(step)
		_, sent := told[*peermsg.TransferLeadership](step(TransferLeadership{To: c.to}), 1)
		wantEqual(t, name, sent, c.want)
	}
}

func TestTransferLeadership_RecordsWhoAskedForIt(t *testing.T) {
	for automatic, want := range map[bool]peermsg.LeaveCause{true: peermsg.LeaveHandover, false: peermsg.LeaveByOperator} {
		r := servingThree(t, schema.MaxClusterVersion).step(TransferLeadership{To: 2, Automatic: automatic}).step(Shutdown{})
		wantEqual(t, "cause", wantSent[*peermsg.Leave](t, r.out, 2, true).Cause(), want)
	}
}
