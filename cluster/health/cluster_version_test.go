package health

import (
	"strings"
	"testing"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestReport_NewEnsembleHasTheClusterVersionOfItsNextWrite(t *testing.T) {
	const first, previous, latest = schema.ClusterVersionFirst, schema.ClusterVersionOfPreviousRelease, schema.MaxClusterVersion
	current := Member{State: Serving, Release: Release{MaxClusterVersion: latest}}
	for name, c := range map[string]struct {
		applied         uint8
		held, hasWrites bool
		other           Member
		want            uint8
	}{
		"without writes":                   {applied: first, other: current, want: latest},
		"written before all members serve": {applied: first, hasWrites: true, other: current, want: latest},
		"held":                             {applied: first, held: true, other: current, want: previous},
		"held at the first release":        {applied: first, held: true, hasWrites: true, other: current, want: first},
		"with an earlier release":          {applied: first, other: Member{State: Serving, Release: Release{MaxClusterVersion: previous}}, want: previous},
		"with a member that is down":       {applied: first, other: Member{State: Down, Release: current.Release}, want: first},
		"just upgraded":                    {applied: previous, hasWrites: true, other: current, want: previous},
	} {
		r := Report{ClusterVersion: c.applied, ClusterVersionHeld: c.held, Members: []Member{current, c.other}}
		if r.SettleNewClusterVersion(c.hasWrites); r.ClusterVersion != c.want {
			t.Errorf("%s: cluster version %d, want %d", name, r.ClusterVersion, c.want)
		}
	}
}

// withThird returns the report of leader 1 and follower 2, which run this release, and of a third member.
func withThird(version uint8, third Member) Report {
	current := Release{Version: "0.13.0", MaxClusterVersion: schema.MaxClusterVersion}
	third.ID = 3
	return Report{LeaderID: 1, ReportedBy: 2, ClusterVersion: version, ClusterVersionHeld: third.PinsClusterVersion,
		Members: []Member{{ID: 1, State: Serving, Release: current}, {ID: 2, State: Serving, Release: current}, third}}
}

var (
	neverStarted = Member{State: Down}
	oldAndDown   = Member{State: Down, Release: Release{MaxClusterVersion: 1}}
	oldAndUp     = Member{State: Serving, Release: Release{MaxClusterVersion: 1}}
	pinning      = Member{State: Serving, Release: Release{MaxClusterVersion: schema.MaxClusterVersion, PinsClusterVersion: true}}
)

func TestReport_QuorumHasTheInitialVersionBeforeItsNextWrite(t *testing.T) {
	for name, c := range map[string]struct {
		applied, want uint8
		hasWrites     bool
		third         Member
	}{
		"new":                      {applied: 1, third: neverStarted, want: 7},
		"migrated":                 {applied: 6, hasWrites: true, third: neverStarted, want: 7},
		"finalized":                {applied: 8, hasWrites: true, third: neverStarted, want: 8},
		"unknown":                  {applied: 0, third: neverStarted, want: 0},
		"restored and pinned":      {applied: 1, hasWrites: true, third: pinning, want: 7},
		"migrated and pinned":      {applied: 6, hasWrites: true, third: pinning, want: 6},
		"an old member serves":     {applied: 1, third: oldAndUp, want: 1},
		"an old member restarts":   {applied: 1, hasWrites: true, third: oldAndDown, want: 1},
		"an old member is refused": {applied: 1, third: oldAndDown, want: 7},
	} {
		r := withThird(c.applied, c.third)
		if r.SettleInitialVersion(c.hasWrites); r.ClusterVersion != c.want {
			t.Errorf("%s: cluster version %d, want %d", name, r.ClusterVersion, c.want)
		}
	}
}

func TestReport_EarlierLeaderStillWaitsForAnAbsentMember(t *testing.T) {
	r := withThird(1, neverStarted)
	r.Members[0].Version = "0.12.0"
	r.SettleInitialVersion(true)
	r.WarnOfMissingFeatures()
	if r.ClusterVersion != 1 || len(r.Warnings) != 1 {
		t.Errorf("cluster version %d with the warnings %q, want 1 and a warning", r.ClusterVersion, r.Warnings)
	}
}

func TestReport_WarningNamesWhoHoldsTheVersionAndWhatIsMissing(t *testing.T) {
	leaderless := withThird(1, neverStarted)
	leaderless.LeaderID = wire.Nobody
	for name, c := range map[string]struct {
		report Report
		want   []string // nil for no warning
		not    string
	}{
		"absent":           {report: withThird(1, neverStarted), want: []string{"at 1 by server 3 not serving", "SASL", "NoAuth", "--allow-absent"}, not: "then"},
		"old":              {report: withThird(1, oldAndUp), want: []string{"server 3 with an earlier release", "SASL"}, not: "finalize"},
		"pinned":           {report: withThird(6, pinning), want: []string{"server 3 with upgrade.autoFinalize=false", "subtree", "finalize'"}, not: "Keeper"},
		"synchronizing":    {report: withThird(1, Member{State: Syncing}), want: []string{"server 3 not serving"}},
		"all features":     {report: withThird(7, neverStarted)},
		"about to rise":    {report: withThird(6, Member{State: Lagging, Release: Release{MaxClusterVersion: 7}})},
		"unknown":          {report: withThird(0, neverStarted)},
		"without a leader": {report: leaderless},
	} {
		c.report.WarnOfMissingFeatures()
		got := strings.Join(c.report.Warnings, "")
		if (got == "") != (c.want == nil) || c.not != "" && strings.Contains(got, c.not) {
			t.Errorf("%s: warning %q, want %q without %q", name, got, c.want, c.not)
		}
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s: warning %q lacks %q", name, got, want)
			}
		}
	}
}

func TestCanFinalizeWithoutAbsent_StillNeedsTheRunningMembersUpgraded(t *testing.T) {
	earlierLeader := withThird(1, neverStarted)
	earlierLeader.Members[0].Version = "0.12.0"
	for name, c := range map[string]struct {
		report  Report
		allowed bool
	}{
		"never started":     {report: withThird(1, neverStarted), allowed: true},
		"old and down":      {report: withThird(1, oldAndDown), allowed: true},
		"old and up":        {report: withThird(1, oldAndUp)},
		"an earlier leader": {report: earlierLeader},
	} {
		if err := c.report.CanFinalizeWithoutAbsent(schema.MaxClusterVersion); (err == nil) != c.allowed {
			t.Errorf("%s: %v, want allowed = %t", name, err, c.allowed)
		}
	}
}

func TestAssess_SaysThatAMemberIsTooOldToJoin(t *testing.T) {
	for supported, want := range map[uint8]bool{0: false, 6: true, 7: false} {
		r := Assess(View{Self: 1, Leader: 1, ClusterVersion: 7, Quorum: quorum.Majority{Voters: []wire.ServerID{1}},
			Members: []Member{{ID: 1, Voter: true}, {ID: 2, Release: Release{MaxClusterVersion: supported}}}})
		if len(r.Problems) != 1 || strings.Contains(r.Problems[0], "upgrade it") != want {
			t.Errorf("a member that supports %d: problems %q, want advice to upgrade: %t", supported, r.Problems, want)
		}
	}
}
