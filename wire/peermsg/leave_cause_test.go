package peermsg

import "testing"

func TestLeave_KeepsItsCauseWhateverTheReasonSays(t *testing.T) {
	for _, cause := range []LeaveCause{LeaveOther, LeaveStopped, LeaveQuorumLost, LeaveHandover, LeaveByOperator, LeaveSlowDisk, LeaveSlowLinks, LeaveRemoved,
		LeaveSuperseded, LeaveDiverged} {
		if got := NewLeave(1, cause, "any words").Cause(); got != cause {
			t.Errorf("cause %d arrives as %d", cause, got)
		}
	}
}

func TestLeave_TranslatesTheReasonsOfEarlierReleases(t *testing.T) {
	for reason, want := range map[string]LeaveCause{
		"handed over": LeaveHandover,
		"handed over, but a server did not answer in time": LeaveHandover,
		"stopped":                        LeaveStopped,
		"the leader is stopping":         LeaveStopped,
		"a quorum cannot be reached":     LeaveQuorumLost,
		"the follower is too far behind": LeaveOther,
	} {
		if got := (&Leave{Reason: reason}).Cause(); got != want {
			t.Errorf("cause of %q = %d, want %d", reason, got, want)
		}
	}
}
