package health

import (
	"testing"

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
