package health

import (
	"strings"
	"testing"

	"troupe/wire"
)

func TestAddGrantWarnings_NamesEachWayAroundTheGrants(t *testing.T) {
	type peers map[wire.ServerID]bool
	for name, c := range map[string]struct {
		view             GrantsView
		followsZooKeeper bool
		want             string
	}{
		"no grants":          {view: GrantsView{Peers: peers{2: false}}, followsZooKeeper: true},
		"everywhere":         {view: GrantsView{IsEnforced: true, Peers: peers{2: true, 3: true}}},
		"a peer has none":    {view: GrantsView{IsEnforced: true, Peers: peers{2: true, 3: false}}, want: "not enforced by server 3,"},
		"only a peer has":    {view: GrantsView{Peers: peers{2: true, 3: false}}, want: "not enforced by servers 1 and 3,"},
		"a live migration":   {view: GrantsView{IsEnforced: true}, followsZooKeeper: true, want: "ZooKeeper servers do not enforce"},
		"imported passwords": {view: GrantsView{IsEnforced: true, GuessableSessions: 1}, want: "ZooKeeper's passwords remain (1)"},
	} {
		r := Report{ReportedBy: 1, FollowsZooKeeper: c.followsZooKeeper}
		r.AddGrantWarnings(c.view)
		if got := strings.Join(r.Warnings, "\n"); !strings.Contains(got, c.want) || len(r.Warnings) != min(len(c.want), 1) {
			t.Errorf("%s: got %q, want only %q", name, r.Warnings, c.want)
		}
	}
}
