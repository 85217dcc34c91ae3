package state

import (
	"testing"

	"troupe/cluster/health"
	"troupe/wire"
)

func TestStatus_SplitBrainWarningHasPriorityAndIsNotClearedByADiskCheck(t *testing.T) {
	var r Server
	r.SetUnavailableReason(health.Reason{Code: "no_quorum", Text: "no quorum"})
	r.Warnings.Set(SplitBrainWarningKey, health.Reason{Code: "split_brain", Text: "split brain"})
	r.Warnings.Set(wire.Nobody, health.Reason{}) // a clean disk check clears only the warning about the disk
	if got, want := r.Status(), (health.Reason{Code: "split_brain", Text: "no quorum. split brain"}); got.Code != want.Code || got.Text != want.Text {
		t.Errorf("Status() = %#v, want %#v", got, want)
	}
}
