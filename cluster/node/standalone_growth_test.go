package node

import (
	"testing"

	"troupe/cluster/zab"
)

// An original that starts just after its clones have elected a leader follows that leader, which fails because its log is
// shorter. Only the original can lead then.
func TestElection_StandaloneDataStayEligibleUntilALeaderChangesThem(t *testing.T) {
	standalone := zab.DiskState{LogIntact: true, LastZxid: 5}
	for name, c := range map[string]struct {
		end        zab.RoleEnded
		after      zab.DiskState
		ineligible bool
	}{
		"nothing has changed":    {after: standalone},
		"it accepted an epoch":   {after: zab.DiskState{LogIntact: true, LastZxid: 5, AcceptedEpoch: 1}, ineligible: true},
		"it got records":         {after: zab.DiskState{LogIntact: true, LastZxid: 6}, ineligible: true},
		"its log was truncated":  {after: zab.DiskState{LogIntact: true, LastZxid: 4}, ineligible: true},
		"it entered the epoch":   {after: zab.DiskState{LogIntact: true, LastZxid: 5, CurrentEpoch: 1, ClusterID: "e"}, ineligible: true},
		"its tree is not usable": {end: zab.RoleEnded{NeedSnapshot: true}, after: standalone, ineligible: true},
	} {
		s := start(t, 0)
		s.OnLogFlushed(standalone)
		for attempt, end := range []zab.RoleEnded{c.end, {}} {
			s.Elected(s.lastElectionID, other)
			if !s.NeedSnapshot() {
				t.Errorf("%s: attempt %d asks for no snapshot", name, attempt)
			}
			s.RoleEnded(end)
			out := s.OnLogFlushed(c.after)
			if got := out[len(out)-1].(StartElection).Ineligible; got != c.ineligible {
				t.Errorf("%s: after attempt %d, ineligible = %t, want %t", name, attempt, got, c.ineligible)
			}
			if got := s.NeedSnapshot(); got != c.ineligible {
				t.Errorf("%s: after attempt %d, needs a snapshot = %t, want %t", name, attempt, got, c.ineligible)
			}
		}
	}
}

func TestElection_FormerStandaloneServerIsEligibleOnceItHasServed(t *testing.T) {
	s := start(t, 0)
	s.OnLogFlushed(zab.DiskState{LogIntact: true, LastZxid: 5})
	s.Elected(s.lastElectionID, other)
	s.OnRoleServing()
	s.RoleEnded(zab.RoleEnded{})
	out := s.OnLogFlushed(zab.DiskState{LogIntact: true, LastZxid: z(1, 1), CurrentEpoch: 1, ClusterID: "e"})
	if out[len(out)-1].(StartElection).Ineligible {
		t.Error("the server is ineligible")
	}
}
