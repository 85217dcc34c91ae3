package health

import (
	"maps"
	"slices"

	"troupe/cluster/quorum"
	"troupe/wire"
)

// maxSubsets bounds the search in tolerance. It is reached only with groups and more than 14 voters.
const maxSubsets = 1 << 14

// failureTolerance returns the failure tolerance: the largest k such that the healthy voters remain a quorum after any k of
// them fail. With groups and weights it enumerates subsets; if there are too many, it returns the largest k that it has
// verified.
func failureTolerance(q quorum.Quorum, healthy map[wire.ServerID]bool) int {
	if m, plain := q.(quorum.Majority); plain {
		return max(0, len(healthy)-(len(m.Voters)/2+1))
	}
	ids, budget := slices.Sorted(maps.Keys(healthy)), maxSubsets
	up := maps.Clone(healthy)
	var survives func(from, failures int) bool
	survives = func(from, failures int) bool {
		if failures == 0 {
			budget--
			return budget >= 0 && q.IsQuorum(up)
		}
		for i := from; i <= len(ids)-failures; i++ {
			up[ids[i]] = false
			ok := survives(i+1, failures-1)
			up[ids[i]] = true
			if !ok {
				return false
			}
		}
		return true
	}
	k := 0
	for k+1 < len(ids) && survives(0, k+1) {
		k++
	}
	return k
}

func winsWithout(q quorum.Quorum, healthy map[wire.ServerID]bool, id wire.ServerID) bool {
	rest := maps.Clone(healthy)
	delete(rest, id)
	return q.IsQuorum(rest)
}
