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
func (a *Autopilot) relocate(v View) *Change {
	moves := make(map[int]string) // the new addresses, by index in v.Members
	for _, m := range v.Moves {
		if i := index(v.Members, m.ID); i >= 0 && v.Members[i].Present && membership.QuorumAddress(v.Members[i].Server) == m.From {
			moves[i] = m.Server
		}
	}
	displaced := a.displace(v, moves)
	for len(moves) > 0 {
		members, pending := slices.Clone(v.Members), len(moves)
		for i, server := range moves {
			members[i].Server = server
		}
		maps.DeleteFunc(moves, func(i int, server string) bool { return at(members[:i], server) >= 0 || at(members[i+1:], server) >= 0 })
		if len(moves) < pending {
			continue
		}
		var why []string
		for _, i := range slices.Sorted(maps.Keys(moves)) {
			verb := "has moved to"
			if slices.Contains(displaced, i) {
				verb = "is unreachable and is now listed at"
			}
			why = append(why, fmt.Sprintf("server %d %s %s", members[i].ID, verb, membership.QuorumAddress(members[i].Server)))
		}
		return &Change{Members: members, Last: v.Last, Why: strings.Join(why, "; ")}
	}
	return nil
}

// displace adds moves for unreachable members whose addresses other members have taken, and returns their indexes.
// Addresses must be unique, so each gets a vacated one. If such a member returns, it is found by its id; if an empty
// server appears at that address, it replaces the member.
func (a *Autopilot) displace(v View, moves map[int]string) (displaced []int) {
	var taken []int
	movers := slices.Sorted(maps.Keys(moves))
	for _, i := range movers {
		taken = append(taken, at(v.Members, moves[i]))
	}
	vacated := slices.DeleteFunc(movers, func(i int) bool { return slices.Contains(taken, i) })
	for i, m := range v.Members {
		found := slices.ContainsFunc(v.Moves, func(move membership.Move) bool { return move.ID == m.ID })
		if len(vacated) > 0 && slices.Contains(taken, i) && !found && a.missing(m) {
			moves[i], vacated, displaced = v.Members[vacated[0]].Server, vacated[1:], append(displaced, i)
		}
	}
	return displaced
}

// missing reports whether a member has been unreachable for longer than a restart of all servers takes.
func (a *Autopilot) missing(m membership.Member) bool {
	return !m.Present && a.now-a.health[m.ID].away >= RetryTimeout
}

// record returns a change that only writes the current membership to the log. After a restore, the membership exists
// only in each server's own file, and a server with an outdated file cannot link until the log overrides it.
func (a *Autopilot) record(v View) *Change {
	if !v.Unrecorded || !slices.ContainsFunc(v.Members, a.missing) {
		return nil
	}
	return &Change{Members: slices.Clone(v.Members), Last: v.Last, Why: "the membership is recorded after a restore"}
}
