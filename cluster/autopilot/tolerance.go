package autopilot

import (
	"slices"

	"troupe/cluster/membership"
)

// raiseTolerance promotes up-to-date observers while a voter is unreachable, if the ensemble then survives more
// failures. rebalanceVoters would wait for that voter, and replaceDeadVoter for ReplaceAfter.
//
// Adding voters demotes nobody, so it is tried first. Otherwise an observer takes an unreachable voter's place, but only
// one that has joined while the voter was down: a standby that was there before must not react to every restart.
func (a *Autopilot) raiseTolerance(v LeaderView) *MembershipChange {
	var spares, unreachable []int
	voters := 0
	for i, m := range v.Members {
		switch {
		case m.IsVoter() && !m.Serving:
			voters = voters + 1
			unreachable = append(unreachable, i)
		case m.IsVoter():
			voters++
		case a.isStable(m):
			spares = append(spares, i)
		}
	}
	if len(unreachable) == 0 || len(spares) == 0 {
		return nil
	}
	members := slices.Clone(v.Members)
	for _, i := range spares[:max(0, membership.TargetVoterCount(voters+len(spares))-voters)] {
		members[i].Role = membership.Participant
	}
	if quorumMargin(members) <= quorumMargin(v.Members) {
		members = a.swapInNewcomer(v.Members, spares, unreachable)
	}
	if members == nil || quorumMargin(members) <= quorumMargin(v.Members) {
		return nil
	}
	reason := "to raise the failure tolerance while a voter is unreachable: " + describeRoleChanges(v.Members, members)
	return &MembershipChange{Members: members, HighestAssignedID: v.HighestAssignedID, Reason: reason}
}

// swapInNewcomer returns the members with one unreachable voter replaced by a spare that has joined during its outage,
// or nil. ReplaceAfter=0 forbids any automatic demotion of an unreachable voter.
func (a *Autopilot) swapInNewcomer(current []membership.Member, spares, unreachable []int) []membership.Member {
	if a.o.ReplaceAfter == 0 {
		return nil
	}
	for _, spare := range spares {
		for _, voter := range unreachable {
			if joined := a.health[current[spare].ID].joinedAt; joined != 0 && joined >= a.health[current[voter].ID].unreachableSince {
				members := slices.Clone(current)
				members[spare].Role = membership.Participant
				members[voter].Role = membership.Observer
				return members
			}
		}
	}
	return nil
}

// quorumMargin returns by how many the serving voters exceed a quorum. It ranks memberships even where broken links or
// disks make the failure tolerance of both 0.
func quorumMargin(members []membership.Member) int {
	voters := 0
	serving := 0
	for _, m := range members {
		if m.IsVoter() {
			voters++
		}
		if m.IsVoter() && m.Serving {
			serving++
		}
	}
	return serving - (voters/2 + 1)
}
