package autopilot

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/cluster/membership"
)

// relocate returns the change that updates the addresses of members that have moved. It changes no role. A move waits
// until its member is serving, and until no other member is listed at the new address.
func (a *Autopilot) relocate(v LeaderView) *MembershipChange {
	moves := make(map[int]membership.Server) // the new addresses, by index in v.Members
	for _, m := range v.AddressChanges {
		if i := indexByID(v.Members, m.ID); i >= 0 && v.Members[i].Serving && v.Members[i].CanonicalAddress() == m.OldAddress {
			moves[i] = m.Line
		}
	}
	evicted := a.reassignAddresses(v, moves)
	for len(moves) > 0 {
		members := slices.Clone(v.Members)
		pending := len(moves)
		for i, server := range moves {
			server.ID = members[i].ID
			server.Role = members[i].Role
			members[i].Server = server
		}
		maps.DeleteFunc(moves, func(i int, server membership.Server) bool {
			return indexByAddress(members[:i], server) >= 0 || indexByAddress(members[i+1:], server) >= 0
		})
		if len(moves) < pending {
			continue
		}
		var why []string
		for _, i := range slices.Sorted(maps.Keys(moves)) {
			verb := "has moved to"
			if slices.Contains(evicted, i) {
				verb = "is unreachable and is now listed at"
			}
			why = append(why, fmt.Sprintf("server %d %s %s", members[i].ID, verb, members[i].CanonicalAddress()))
		}
		return &MembershipChange{Members: members, HighestAssignedID: v.HighestAssignedID, Reason: strings.Join(why, "; ")}
	}
	return nil
}

// reassignAddresses adds address changes for unreachable members whose addresses other members have taken, and returns
// their indexes. Addresses must be unique, so each such member is listed at an address that another member has vacated.
// If the member returns, it is recognized by its id. If an empty server appears at that address, it replaces the
// member.
func (a *Autopilot) reassignAddresses(v LeaderView, moves map[int]membership.Server) (evicted []int) {
	var taken []int
	movers := slices.Sorted(maps.Keys(moves))
	for _, i := range movers {
		taken = append(taken, indexByAddress(v.Members, moves[i]))
	}
	vacated := slices.DeleteFunc(movers, func(i int) bool { return slices.Contains(taken, i) })
	for i, m := range v.Members {
		found := slices.ContainsFunc(v.AddressChanges, func(move membership.AddressChange) bool { return move.ID == m.ID })
		if len(vacated) > 0 && slices.Contains(taken, i) && !found && a.isMissing(m) {
			moves[i] = v.Members[vacated[0]].Server
			vacated = vacated[1:]
			evicted = append(evicted, i)
		}
	}
	return evicted
}

// isMissing reports whether a member has been unreachable for longer than a restart of all servers takes.
func (a *Autopilot) isMissing(m membership.Member) bool {
	return !m.Serving && a.now-a.health[m.ID].unreachableSince >= RetryTimeout
}

// logMembership returns a change that only writes the current membership to the log. After a restore, the membership exists
// only in each server's own file, and a server with an outdated file cannot link until the log overrides it.
func (a *Autopilot) logMembership(v LeaderView) *MembershipChange {
	if !v.MembershipNotLogged || !slices.ContainsFunc(v.Members, a.isMissing) {
		return nil
	}
	return &MembershipChange{Members: slices.Clone(v.Members), HighestAssignedID: v.HighestAssignedID, Reason: "the membership is recorded after a restore"}
}
