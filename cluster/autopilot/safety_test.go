package autopilot

import (
	"testing"
	"time"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestLeave_KeepsAMembershipThatCanElectALeader(t *testing.T) {
	type ids = []wire.ServerID
	for name, c := range map[string]struct {
		voters   int
		impaired ids
		unlinked map[wire.ServerID][]wire.ServerID
		want     string // the voters after the leader, server 1, has asked to leave
	}{
		"the vote skips a hung disk":    {voters: 3, impaired: ids{2}, want: "3 / 2"},
		"only faulty disks would stay":  {voters: 3, impaired: ids{2, 3}, want: "1 2 3"},
		"the others are not connected":  {voters: 4, unlinked: map[wire.ServerID][]wire.ServerID{2: {3, 4}, 3: {4}}, want: "1 2 3 4"},
		"two of the others are enough":  {voters: 4, unlinked: map[wire.ServerID][]wire.ServerID{2: {3, 4}}, want: "2 3 4"},
		"two of four have faulty disks": {voters: 4, impaired: ids{3, 4}, want: "1 2 3 4"},
	} {
		t.Run(name, func(t *testing.T) {
			e := begin(t, c.voters, 0)
			electorate := health.Electorate{Healthy: make(map[wire.ServerID]bool), Unlinked: c.unlinked}
			for i := range e.v.Members {
				e.v.Members[i].Serving = true
				e.v.Members[i].CaughtUp = true
				electorate.Healthy[e.v.Members[i].ID] = true
			}
			e.v.setElectorate(electorate.Without(c.impaired...))
			e.k.HandleRequest(membership.Request{Kind: peermsg.RequestLeave, ID: 1}, e.v)
			e.v.Now = 2 * time.Second
			if change := e.k.Reconcile(e.v); change != nil {
				e.v.Members = change.Members
			}
			e.is(c.want)
		})
	}
}
