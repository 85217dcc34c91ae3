package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// view returns leader 1's View of an ensemble in which the given learners are serving. Ids above the voters' are
// observers.
func view(voters, observers int, serving ...wire.ServerID) View {
	v := View{Self: 1, Leader: 1, HasProgressReport: true, LeaderlessReason: "no leader"}
	var majority quorum.Majority
	for id := wire.ServerID(1); int(id) <= voters+observers; id++ {
		v.Members = append(v.Members, Member{ID: id, Voter: int(id) <= voters})
		if int(id) <= voters {
			majority.Voters = append(majority.Voters, id)
		}
	}
	for _, id := range serving {
		v.Progress = append(v.Progress, peermsg.LearnerProgress{Server: id, Serving: true})
	}
	v.Quorum = majority
	return v
}

func with(v View, change func(*View)) View {
	change(&v)
	return v
}

func TestAssess_ReportsStatusFailureToleranceAndSafeToStop(t *testing.T) {
	type ids = []wire.ServerID
	for _, c := range []struct {
		name      string
		view      View
		status    Status
		tolerance int
		safe      ids
	}{
		{"one voter", view(1, 0), Healthy, 0, nil},
		{"three of three", view(3, 0, 2, 3), Healthy, 1, ids{1, 2, 3}},
		{"two of three", view(3, 0, 2), Degraded, 0, ids{3}},
		{"four of four", view(4, 0, 2, 3, 4), Healthy, 1, ids{1, 2, 3, 4}},
		{"four of five", view(5, 0, 2, 3, 4), Degraded, 1, ids{1, 2, 3, 4, 5}},
		{"observer down", view(3, 1, 2, 3), Degraded, 1, ids{1, 2, 3, 4}},
		{"an observer is no voter", view(3, 1, 2, 4), Degraded, 0, ids{3, 4}},
		{"lagging", with(view(3, 0, 2, 3), func(v *View) { v.Progress[1].LagNanos = int64(time.Minute) }), Degraded, 0, ids{3}},
		{"syncing", with(view(3, 0, 2, 3), func(v *View) { v.Progress[1].Serving = false }), Degraded, 0, ids{3}},
		{"the quorum is syncing", with(view(3, 0, 2), func(v *View) { v.Progress[0].Serving = false }), Unavailable, 0, nil},
		{"no leader", with(view(3, 0, 2, 3), func(v *View) { v.Leader = wire.Nobody }), Unavailable, 0, nil},
		{"stale report", with(view(3, 0, 2, 3), func(v *View) { v.Self, v.ReportAge = 2, time.Minute }), Degraded, 0, ids{3}},
		{"fewer voters than wanted", with(view(1, 0), func(v *View) { v.WantVoters = 3 }), Healthy, 0, nil},
	} {
		r := Assess(c.view)
		safe := safeToStop(r)
		if r.Status != c.status || r.FailureTolerance != c.tolerance || !slices.Equal(safe, c.safe) || (len(r.Problems) == 0) != (c.status == Healthy) {
			t.Errorf("%s: got %s, tolerance %d, safe to stop %v, problems %q; want %s, %d, %v",
				c.name, r.Status, r.FailureTolerance, safe, r.Problems, c.status, c.tolerance, c.safe)
		}
	}
}

// weighted is a quorum of more than half of the weights.
type weighted struct {
	quorum.Quorum
	weights map[wire.ServerID]int
}

func (w weighted) IsQuorum(votes map[wire.ServerID]bool) bool {
	balance := 0
	for id, weight := range w.weights {
		balance -= weight
		if votes[id] {
			balance += 2 * weight
		}
	}
	return balance > 0
}

func TestAssess_ToleranceAssumesTheWorstFailure(t *testing.T) {
	for heaviest, want := range map[int]int{1: 2, 3: 1, 5: 0} {
		v := view(5, 0, 2, 3, 4, 5)
		v.Quorum = weighted{weights: map[wire.ServerID]int{1: 1, 2: 1, 3: 1, 4: 1, 5: heaviest}}
		if got := Assess(v).FailureTolerance; got != want {
			t.Errorf("weight %d on one voter: tolerance = %d, want %d", heaviest, got, want)
		}
	}
}

func TestTransferTarget_IsAHealthyVoter(t *testing.T) {
	r := Assess(view(3, 1, 3, 4))
	for asked, want := range map[wire.ServerID]wire.ServerID{wire.Nobody: 3, 1: 1, 2: wire.Nobody, 3: 3, 4: wire.Nobody, 5: wire.Nobody} {
		if got, err := r.LeadershipTransferTarget(asked); got != want || (err != nil) != (want == wire.Nobody) {
			t.Errorf("LeadershipTransferTarget(%d) = %d, %v; want %d", asked, got, err, want)
		}
	}
}

func TestCanStopSelf_AllowsNonMember(t *testing.T) {
	leaderless := func(v *View) { v.Leader = wire.Nobody }
	for _, c := range []struct {
		name string
		view View
		self wire.ServerID
		safe bool
	}{
		{"removed", view(1, 0), 4, true},
		{"not joined yet", with(view(0, 0), leaderless), 0, true},
		{"removed, and no leader", with(view(3, 0), leaderless), 4, false},
		{"needed for the quorum", view(3, 0, 2), 2, false},
	} {
		if err := Assess(c.view).CanStopSelf(c.self); (err == nil) != c.safe {
			t.Errorf("%s: CanStopSelf = %v, want safe = %v", c.name, err, c.safe)
		}
	}
	if err := Assess(view(3, 0, 2, 3)).CanStop(9); err == nil {
		t.Error("CanStop of an unknown id = nil, want an error")
	}
}

func TestAssess_CountsOnlyVotersThatCouldRestart(t *testing.T) {
	type faults = []peermsg.ServerDiskFault
	for name, c := range map[string]struct {
		own     peermsg.DiskFault
		others  faults
		status  Status
		healthy int
		safe    []wire.ServerID
	}{
		"one damaged follower":  {others: faults{{Server: 2, Fault: peermsg.DiskDamaged}}, status: Degraded, healthy: 2, safe: []wire.ServerID{2}},
		"a hung leader":         {own: peermsg.DiskStalled, status: Degraded, healthy: 2, safe: []wire.ServerID{1}},
		"two damaged servers":   {own: peermsg.DiskDamaged, others: faults{{Server: 2, Fault: peermsg.DiskDamaged}}, status: Degraded, healthy: 1},
		"two lost directories":  {others: faults{{Server: 2, Fault: peermsg.DiskLost}, {Server: 3, Fault: peermsg.DiskLost}}, status: Unavailable, healthy: 1},
		"a later release's own": {others: faults{{Server: 3, Fault: 200}}, status: Degraded, healthy: 2, safe: []wire.ServerID{3}},
	} {
		r := Assess(with(view(3, 0, 2, 3), func(v *View) { v.OwnDiskFault, v.Faults.Disks = c.own, c.others }))
		var safe []wire.ServerID
		for _, m := range r.Members {
			if r.CanStop(m.ID) == nil {
				safe = append(safe, m.ID)
			}
		}
		if r.Status != c.status || r.HealthyVoters != c.healthy || !slices.Equal(safe, c.safe) {
			t.Errorf("%s: %s, %d healthy voters, safe to stop %v; want %s, %d and %v", name, r.Status, r.HealthyVoters, safe, c.status, c.healthy, c.safe)
		}
	}
}

func TestAssess_ShowsAServerThatWasNeverAdded(t *testing.T) {
	for _, self := range []wire.ServerID{1, 4} {
		r := Assess(with(view(3, 0, 2, 3, 4), func(v *View) { v.Self = self }))
		if r.Status != Degraded || !slices.Equal(r.NonMembers, []wire.ServerID{4}) || r.HealthyVoters != 3 {
			t.Errorf("asked at server %d: %s, non-members %v, %d healthy voters; want degraded, [4] and 3", self, r.Status, r.NonMembers, r.HealthyVoters)
		}
	}
}

func TestAssess_BelievesTheLeaderRatherThanItsOwnConfiguration(t *testing.T) {
	v := view(4, 0, 2, 4) // server 3 is down, and only its own zoo.cfg lists server 4
	v.Self = 4
	v.Faults.NonMembers = []wire.ServerID{4}
	r := Assess(v)
	if r.Status != Degraded || r.Voters != 3 || r.HealthyVoters != 2 || !slices.Equal(r.NonMembers, []wire.ServerID{4}) || r.CanStopSelf(4) != nil {
		t.Errorf("got %+v; want degraded, 2 of 3 voters healthy, and server 4 as a non-member that may stop", r)
	}
}

func TestAssess_TellsTheOperatorEachCauseOnce(t *testing.T) {
	for want, change := range map[string]func(*View){
		"no leader":                                func(v *View) { v.Leader = wire.Nobody },
		"split brain":                              func(v *View) { v.DataProblems = []string{"split brain"} },
		"3 of the 5 voters":                        func(v *View) { v.WantVoters = 5 },
		"servers 2 and 3 are not connected":        func(v *View) { *v = unlinked(*v, linkDown(2, 3), linkDown(3, 2)) },
		"troupe ensemble replace 2=HOST:PORT:PORT": func(v *View) { v.AddressFaults = []AddressFault{{ID: 2, Stored: "0.0.0.0:2888"}} },
	} {
		v := view(3, 0, 2, 3)
		v.WantVoters = 3
		r := Assess(with(v, change))
		if got := slices.Concat(r.Problems, r.Warnings); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want only %q", got, want)
		}
	}
}

func TestAssess_ShowsOnlyWhatALeaderHasReportedRecently(t *testing.T) {
	v := unlinked(faulty(view(3, 0, 2, 3), peermsg.ServerDiskFault{Server: 3, Fault: peermsg.DiskLost}), linkDown(2, 3))
	v.Progress[1].MissingRecords = 7
	v.ReportAge = time.Second
	for want, v := range map[string]View{
		"disk_lost, 7 behind, unlinked [2], 0 ms old":    v,
		"disk_lost, 7 behind, unlinked [2], 1000 ms old": asFollower(v, time.Second),
		"unknown, 0 behind, unlinked [], 60000 ms old":   asFollower(v, time.Minute),
		"unknown, 0 behind, unlinked [], 0 ms old":       with(v, func(v *View) { v.Leader = wire.Nobody }),
	} {
		r := Assess(v)
		m, _ := r.Member(3)
		if got := fmt.Sprintf("%s, %d behind, unlinked %v, %d ms old", m.State, m.LagWrites, m.Unlinked, r.ReportAgeMillis); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSummary_CountsNoObserver(t *testing.T) {
	if got, want := Assess(view(3, 1, 2, 4)).Summary(), "degraded: 2 of 3 voters healthy, failure tolerance 0"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAssess_MissingMemberIsNotSafeToStopDuringASplitBrain(t *testing.T) {
	v := view(5, 0, 2, 3, 4)
	v.HasSplitBrain = true
	r := Assess(v)
	if serving, missing := r.CanStop(4), r.CanStop(5); serving != nil || missing == nil {
		t.Errorf("errors %v and %v, want one only for the missing member", serving, missing)
	}
}
