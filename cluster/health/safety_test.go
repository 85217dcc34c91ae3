package health

import (
	"slices"
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
)

func safeToStop(r Report) (safe []wire.ServerID) {
	for _, m := range r.Members {
		if r.CanStop(m.ID) == nil {
			safe = append(safe, m.ID)
		}
	}
	return safe
}

func asFollower(v View, reportAge time.Duration) View {
	v.Self = 2
	v.ReportAge = reportAge
	return v
}

func TestCanStop_RefusesWhatCouldCostTheQuorum(t *testing.T) {
	type ids = []wire.ServerID
	wildcard := func(v View, id wire.ServerID) View {
		v.AddressFaults = []AddressFault{{ID: id, Stored: "0.0.0.0:2888"}}
		return v
	}
	for name, c := range map[string]struct {
		view   View
		status Status
		safe   ids
	}{
		"a member could not rejoin":           {wildcard(view(3, 0, 2, 3), 2), Degraded, ids{1, 3}},
		"the leader could not rejoin":         {wildcard(view(3, 0, 2, 3), 1), Degraded, ids{2, 3}},
		"a follower that has caught up since": {with(asFollower(view(3, 0, 2, 3), 0), func(v *View) { v.Progress[0].Serving = false }), Healthy, ids{1, 2, 3}},
		"a stale report is no outage":         {asFollower(view(5, 0, 2, 3, 4, 5), time.Minute), Degraded, nil},
		"that member is down already":         {wildcard(view(3, 0, 2), 3), Degraded, ids{3}},
		"that member is needed and down":      {wildcard(view(3, 0), 3), Unavailable, nil},
		"that server is no member":            {wildcard(view(3, 0, 2, 3), 9), Healthy, ids{1, 2, 3}},
		"a follower with a recent report":     {asFollower(view(3, 0, 2, 3), time.Second), Healthy, ids{1, 2, 3}},
		"a follower without any report":       {with(asFollower(view(3, 0, 2, 3), 0), func(v *View) { v.HasProgressReport = false }), Degraded, ids{3}},
		"a follower that joined since":        {asFollower(view(3, 0, 3), 0), Healthy, ids{1, 2, 3}},
		"a follower that lags itself":         {with(asFollower(view(3, 0, 2, 3), 0), func(v *View) { v.Progress[0].LagNanos = int64(time.Minute) }), Degraded, ids{2}},
		"a lagging voter still acknowledges":  {with(view(3, 0, 2), func(v *View) { v.Progress[0].LagNanos = int64(time.Minute) }), Degraded, nil},
		"a leader alone, before any report":   {with(view(3, 0), func(v *View) { v.HasProgressReport = false }), Unavailable, nil},
		"observers do not make up for voters": {view(3, 2, 4, 5), Unavailable, nil},
	} {
		if r := Assess(c.view); r.Status != c.status || !slices.Equal(safeToStop(r), c.safe) {
			t.Errorf("%s: %s, safe to stop %v; want %s, %v", name, r.Status, safeToStop(r), c.status, c.safe)
		}
	}
}

// A vote must not go to a server that only an old report has seen serving, or that is still catching up.
func TestElectorate_CountsANonMemberOnlyWhileItServes(t *testing.T) {
	for name, c := range map[string]struct {
		view View
		want bool
	}{
		"serving":      {view(3, 0, 2, 3, 4), true},
		"catching up":  {with(view(3, 0, 2, 3, 4), func(v *View) { v.Progress[2].Serving = false }), false},
		"stale report": {asFollower(view(3, 0, 2, 3, 4), time.Minute), false},
	} {
		if got := c.view.Electorate().Healthy[4]; got != c.want {
			t.Errorf("%s: healthy = %t, want %t", name, got, c.want)
		}
	}
}

func TestAllowsChange_DoesNotReplaceAHealthyVoterOfAnEnsembleThatCannotElect(t *testing.T) {
	e := Electorate{Healthy: map[wire.ServerID]bool{1: true}}
	three := quorum.Config{Voters: []wire.ServerID{1, 2, 3}}
	if e.AllowsChange(three, three, 1) || !e.AllowsChange(three, three, 2) {
		t.Errorf("allows replacing the healthy voter: %t, an unhealthy one: %t", e.AllowsChange(three, three, 1), e.AllowsChange(three, three, 2))
	}
}

func TestLeadershipTransferTarget_IsAServingVoter(t *testing.T) {
	lagOf := func(i int) View {
		return with(view(3, 1, 2, 3, 4), func(v *View) {
			v.Progress[0].LagNanos = int64(time.Second)
			v.Progress[1].LagNanos = int64(time.Second)
			v.Progress[i].LagNanos *= 2
		})
	}
	const refused = wire.Nobody
	for name, c := range map[string]struct {
		view         View
		asked, wants wire.ServerID
	}{
		"the voter with the least lag": {lagOf(0), wire.Nobody, 3},
		"the same, if it comes first":  {lagOf(1), wire.Nobody, 2},
		"no other voter":               {view(1, 1, 2), wire.Nobody, refused},
		"no quorum":                    {view(5, 0, 2), 2, refused},
		"follows ZooKeeper":            {with(view(3, 0), func(v *View) { v.FollowsZooKeeper = true }), 1, refused},
		"a named voter":                {asFollower(view(3, 0, 2, 3), 0), 3, 3},
	} {
		if got, err := Assess(c.view).LeadershipTransferTarget(c.asked); got != c.wants || (err != nil) != (c.wants == refused) {
			t.Errorf("%s: got %d, %v; want %d", name, got, err, c.wants)
		}
	}
}

func TestAllowsChange_RefusesWeightsThatMakeADeadVoterEssential(t *testing.T) {
	from := quorum.Config{Voters: []wire.ServerID{1, 2, 3}}
	to, err := quorum.ParseRule(from.QuorumRuleText() + "group.1=1:2:3\nweight.3=5")
	if err != nil {
		t.Fatal(err)
	}
	if view(3, 0, 2).Electorate().AllowsChange(from, to) {
		t.Error("the change is allowed")
	}
}
