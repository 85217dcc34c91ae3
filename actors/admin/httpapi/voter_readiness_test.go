package httpapi

import (
	"testing"

	"troupe/cluster/health"
	"troupe/wire"
)

func TestObserverPromotion_IsPendingOnlyWhileThereAreTooFewVoters(t *testing.T) {
	// Each key has one letter per member: v for a voter and o for an observer, in upper case if the member is down. The
	// first member is the server under test, and the expected ensemble size is four.
	for members, want := range map[string]bool{
		"v": false, "ov": false, "ovo": true, "voo": false, "ovvv": false, "ovvvo": true,
		"ovvvOO": false, "ovO": true, "ovvVo": true, "ovvvvvvvo": false, "": true,
	} {
		r := health.Report{ReportedBy: 1}
		for i, letter := range members {
			m := health.Member{ID: wire.ServerID(i + 1), Voter: letter == 'v' || letter == 'V', State: health.Serving}
			if letter < 'a' {
				m.State = health.Down
			}
			if m.Voter {
				r.Voters++
			}
			r.Members = append(r.Members, m)
		}
		if got := promotionPending(r, 4); got != want {
			t.Errorf("promotionPending(%q) = %t, want %t", members, got, want)
		}
	}
}
