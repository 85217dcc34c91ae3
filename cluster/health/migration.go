package health

import (
	"errors"
	"fmt"
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// During a live migration, each server follows the leader of an Apache ZooKeeper ensemble by itself. The servers have no
// leader of their own and no links, so each knows only its own state.

var errFollowsZooKeeper = errors.New("the servers follow an Apache ZooKeeper ensemble, and have no leader of their own before 'troupe takeover'")

// assessMigration returns the report of a server that follows an Apache ZooKeeper ensemble.
func (v View) assessMigration() Report {
	r := Report{Status: Healthy, FollowsZooKeeper: true, LeaderID: wire.Nobody, ReportedBy: v.Self,
		Problems: []string{}, Warnings: []string{}, Members: slices.Clone(v.Members)}
	for i := range r.Members {
		m := &r.Members[i]
		m.State = Unknown
		m.SafeToStop = true // the quorum is the old ensemble's
		if m.Voter {
			r.Voters++
		}
	}
	r.SetMigrationState(v.Self, Serving)
	return r
}

// SetMigrationState records whether a member whose state was unknown follows the old ensemble (Serving) or not (Down).
func (r *Report) SetMigrationState(id wire.ServerID, state State) {
	i := slices.IndexFunc(r.Members, func(m Member) bool { return m.ID == id })
	if i < 0 {
		return
	}
	r.Members[i].State = state
	switch {
	case state != Serving:
		r.Status = Degraded
		r.Problems = append(r.Problems, fmt.Sprintf("server %d is down, or does not follow the Apache ZooKeeper ensemble", id))
	case r.Members[i].Voter:
		r.HealthyVoters++
	}
}

// UnretiredOn begins the warning about a machine on which ZooKeeper could start again.
func UnretiredOn(id wire.ServerID) string {
	return fmt.Sprintf("ZooKeeper is not retired on the machine of server %d", id)
}

// AddLeftovers warns about the other members whose machines are still tied to ZooKeeper.
func (r *Report) AddLeftovers(of func(wire.ServerID) peermsg.Leftovers) {
	for _, m := range r.Members {
		left := of(m.ID)
		if left.IsUnretired {
			r.Warnings = append(r.Warnings, UnretiredOn(m.ID)+": if it is installed there, it could serve an old or empty tree after the next boot: "+
				"run 'troupe takeover --finish' there")
		}
		if left.NeedsPackage {
			r.Warnings = append(r.Warnings, fmt.Sprintf("server %d needs files that an update, a removal or a purge of ZooKeeper's package can take away: "+
				"'troupe check' on its machine names them, and says how to move them", m.ID))
		}
	}
}
