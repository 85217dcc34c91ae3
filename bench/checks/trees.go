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
	for _, path := range differing(a, b) {
		first, inA := a[path]
		second, inB := b[path]
		violations = append(violations, fmt.Sprintf("%s is %s on one server, and %s on the other", path, show(first, inA), show(second, inB)))
	}
	return violations
}

// equal checks that all servers have the same final tree and the same sessions.
func equal(e *RunRecord) (found []Violation) {
	servers := slices.Sorted(maps.Keys(e.Trees))
	for _, other := range servers[min(1, len(servers)):] {
		if a, b := e.Sessions[servers[0]], e.Sessions[other]; !slices.Equal(a, b) {
			found = append(found, Violation{Description: fmt.Sprintf("%s has sessions %v, %s has %v", servers[0], a, other, b)})
		}
		a, b := e.Trees[servers[0]], e.Trees[other]
		for _, p := range differing(a, b) {
			x, inA := a[p]
			y, inB := b[p]
			found = append(found, Violation{Description: fmt.Sprintf("%s: %s has %v %+v, %s has %v %+v", p, servers[0], inA, x, other, inB, y)})
		}
	}
	return found
}

// differing returns the paths at which two trees differ, sorted, without /zookeeper/config.
func differing(a, b clients.Tree) []string {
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

func show(n clients.Node, there bool) string {
	if !there {
		return "missing"
	}
	return fmt.Sprintf("%.40q %+v %s", n.Data, n.Stat, n.ACL)
}
