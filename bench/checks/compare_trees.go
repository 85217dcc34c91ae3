package checks

import (
	"fmt"
	"maps"
	"slices"

	"troupe/bench/clients"
)

// CompareTrees compares the trees of two servers in data, stats and ACLs. It skips /zookeeper/config, which may show
// each server's own zoo.cfg.
func CompareTrees(a, b clients.Tree) (violations []string) {
	for _, path := range differingPaths(a, b) {
		first, inA := a[path]
		second, inB := b[path]
		violations = append(violations, fmt.Sprintf("%s is %s on one server, and %s on the other", path, formatZnode(first, inA), formatZnode(second, inB)))
	}
	return violations
}

// Sessions are the sessions that one server knows.
type Sessions struct {
	Count int
	IDs   []string // sorted; nil if the server only tells their number
}

func (s Sessions) Equal(other Sessions) bool {
	return s.Count == other.Count && slices.Equal(s.IDs, other.IDs)
}

// checkTreesEqual checks that all servers have the same final tree and the same sessions.
func checkTreesEqual(e *RunRecord) (found []Violation) {
	servers := slices.Sorted(maps.Keys(e.FinalTrees))
	for _, other := range servers[min(1, len(servers)):] {
		if a, b := e.FinalSessions[servers[0]], e.FinalSessions[other]; !a.Equal(b) {
			found = append(found, violationf("%s has sessions %+v, %s has %+v", servers[0], a, other, b))
		}
		a, b := e.FinalTrees[servers[0]], e.FinalTrees[other]
		for _, p := range differingPaths(a, b) {
			x, inA := a[p]
			y, inB := b[p]
			found = append(found, violationf("%s: %s has %v %+v, %s has %v %+v", p, servers[0], inA, x, other, inB, y))
		}
	}
	return found
}

// differingPaths returns the paths at which two trees differ, sorted, without /zookeeper/config.
func differingPaths(a, b clients.Tree) []string {
	both := clients.Tree{}
	maps.Copy(both, a)
	maps.Copy(both, b)
	delete(both, "/zookeeper/config")
	return slices.DeleteFunc(slices.Sorted(maps.Keys(both)), func(path string) bool {
		first, inA := a[path]
		second, inB := b[path]
		return inA == inB && first == second
	})
}

func formatZnode(n clients.Node, there bool) string {
	if !there {
		return "missing"
	}
	return fmt.Sprintf("%.40q %+v %s", n.Data, n.Stat, n.ACL)
}
