package health

import (
	"fmt"
	"slices"

	"troupe/cluster/quorum"
	"troupe/wire"
)

// GrantsView is what the reporting server knows about the grants that keep an ensemble's clients apart.
type GrantsView struct {
	IsEnforced        bool                   // by the reporting server
	Peers             map[wire.ServerID]bool // whether each connected peer enforces grants
	GuessableSessions int64                  // sessions whose passwords follow from their ids
}

// AddGrantWarnings warns of the ways around the grants, if any server enforces them.
func (r *Report) AddGrantWarnings(v GrantsView) {
	isUsed := v.IsEnforced
	var lacking []wire.ServerID
	if !v.IsEnforced {
		lacking = append(lacking, r.ReportedBy)
	}
	for id, enforces := range v.Peers {
		isUsed = isUsed || enforces
		if !enforces {
			lacking = append(lacking, id)
		}
	}
	if !isUsed {
		return
	}
	if len(lacking) > 0 {
		slices.Sort(lacking)
		r.Warnings = append(r.Warnings, fmt.Sprintf("the grants are not enforced by %s, whose clients can reach every znode that its ACL allows: "+
			"each server needs authProvider.grants, and a release after 0.14.0", quorum.NameServers(lacking)))
	}
	if r.FollowsZooKeeper {
		r.Warnings = append(r.Warnings, "the Apache ZooKeeper servers do not enforce the grants, so their clients can reach every znode that its ACL allows")
	}
	if v.GuessableSessions > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("sessions with ZooKeeper's passwords remain (%d), which any client can resume and close in spite of the grants: "+
			"restart the applications that have been connected since the migration", v.GuessableSessions))
	}
}
