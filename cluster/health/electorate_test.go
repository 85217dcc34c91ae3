package health

import (
	"slices"
	"testing"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func linkDown(a, b wire.ServerID) peermsg.BrokenLink { return peermsg.BrokenLink{Server: a, Peer: b} }

func unlinked(v View, links ...peermsg.BrokenLink) View {
	v.Faults.Links = links
	return v
}

func faulty(v View, faults ...peermsg.ServerDiskFault) View {
	v.Faults.Disks = faults
	return v
}

func TestAssess_CountsOnlyVotersThatCouldElectTogether(t *testing.T) {
	type ids = []wire.ServerID
	for name, c := range map[string]struct {
		view      View
		status    Status
		tolerance int
		safe      ids
	}{
		"two followers":        {unlinked(view(3, 0, 2, 3), linkDown(3, 2)), Degraded, 0, ids{2, 3}},
		"an observer":          {unlinked(view(3, 1, 2, 3, 4), linkDown(4, 2), linkDown(4, 3)), Healthy, 1, ids{1, 2, 3, 4}},
		"one of five is apart": {unlinked(view(5, 0, 2, 3, 4, 5), linkDown(5, 2), linkDown(5, 3), linkDown(5, 4)), Degraded, 1, ids{1, 2, 3, 4, 5}},
		"two pairs": {unlinked(view(5, 0, 2, 3, 4, 5), linkDown(2, 4), linkDown(2, 5), linkDown(3, 4), linkDown(3, 5)),
			Degraded, 0, ids{2, 3, 4, 5}},
	} {
		r := Assess(c.view)
		safe := safeToStop(r)
		if r.Status != c.status || r.FailureTolerance != c.tolerance || !slices.Equal(safe, c.safe) {
			t.Errorf("%s: %s, tolerance %d, safe to stop %v; want %s, %d, %v", name, r.Status, r.FailureTolerance, safe, c.status, c.tolerance, c.safe)
		}
	}
}

func TestAllowsChange_RequiresAnElectableMembership(t *testing.T) {
	type ids = []wire.ServerID
	stalled := faulty(view(3, 1, 2, 3, 4), peermsg.ServerDiskFault{Server: 3, Fault: peermsg.DiskStalled})
	twoDamaged := faulty(view(3, 2, 2, 3, 4),
		peermsg.ServerDiskFault{Server: 2, Fault: peermsg.DiskDamaged}, peermsg.ServerDiskFault{Server: 3, Fault: peermsg.DiskDamaged})
	for name, c := range map[string]struct {
		view         View
		to, replaced ids
		want         bool
	}{
		"remove a healthy voter beside a hung disk":  {stalled, ids{1, 3}, nil, false},
		"replace a healthy voter beside a hung disk": {stalled, ids{1, 2, 3}, ids{2}, false},
		"remove the hung disk":                       {stalled, ids{1, 2}, nil, true},
		"replace the hung disk":                      {stalled, ids{1, 2, 3}, ids{3}, true},
		"remove the only link":                       {unlinked(view(3, 0, 2, 3), linkDown(2, 3)), ids{2, 3}, nil, false},
		"add a voter that is down, beside another":   {view(3, 1, 2), ids{1, 2, 3, 4}, nil, false},
		"add a healthy voter to a damaged majority":  {twoDamaged, ids{1, 2, 3, 4}, nil, true},
		"add a dead voter to a damaged majority":     {twoDamaged, ids{1, 2, 3, 5}, nil, false},
		"keep the voters of a damaged majority":      {twoDamaged, ids{1, 2, 3}, nil, true},
		"remove one of a damaged majority":           {twoDamaged, ids{1, 2}, nil, false},
	} {
		from, to := quorum.Config{Voters: ids{1, 2, 3}}, quorum.Config{Voters: c.to}
		for _, e := range []Electorate{c.view.Electorate(), Assess(c.view).Electorate()} {
			if got := e.AllowsChange(from, to, c.replaced...); got != c.want {
				t.Errorf("%s: allowed = %t, want %t", name, got, c.want)
			}
		}
	}
}

func TestAssess_LiveMigrationIsHealthyUntilAMemberIsFoundDown(t *testing.T) {
	r := Assess(with(view(3, 0), func(v *View) { v.FollowsZooKeeper = true }))
	if r.Status != Healthy || len(r.Problems) != 0 || r.CanStopSelf(1) != nil {
		t.Errorf("got %+v; want healthy, and safe to stop", r)
	}
	if _, err := r.LeadershipTransferTarget(wire.Nobody); err == nil {
		t.Error("a leadership transfer is allowed without a leader")
	}
	r.SetMigrationState(9, Down)
	if r.Voters != 3 || r.Members[0].State != Serving || r.Members[1].State != Unknown {
		t.Errorf("got %+v; want three voters, and only its own state", r)
	}
	r.SetMigrationState(2, Down)
	if r.Status != Degraded || len(r.Problems) != 1 {
		t.Errorf("got %+v; want degraded", r)
	}
}

func TestCanElect_TakesALinkForBrokenIfEitherEndSaysSo(t *testing.T) {
	voters := []wire.ServerID{1, 2, 3}
	for _, unlinked := range []map[wire.ServerID][]wire.ServerID{{2: {3}}, {3: {2}}} {
		e := Electorate{Healthy: map[wire.ServerID]bool{2: true, 3: true}, Unlinked: unlinked}
		if e.CanElect(voters, quorum.Majority{Voters: voters}) {
			t.Errorf("servers 2 and 3 can elect a leader with the broken links %v", unlinked)
		}
	}
}
