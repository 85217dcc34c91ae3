package znode

import (
	"math/rand"
	"testing"
)

// TestFind_PathCacheNeverReturnsStaleNode: find returns the same node as a search from the root, also for remembered
// paths whose nodes were deleted, moved or created again.
func TestFind_PathCacheNeverReturnsStaleNode(t *testing.T) {
	for seed := range *seeds {
		g, tree, found := &workload{Rand: rand.New(rand.NewSource(int64(seed)))}, New(), 0
		tree.pathCache.minTreeSize = 0
		for range *records {
			apply(tree, g.next(tree))
			for range 5 {
				p := g.path()
				if len(p) < 2 || p[0] != '/' {
					continue
				}
				n := tree.findUncached(p)
				if got := tree.find(p); got != n {
					t.Fatalf("seed %d, %v: %s is found at %d instead of %d", seed, tree.appliedZxid, p, got, n)
				}
				if n != 0 {
					found++
				}
			}
		}
		if found == 0 {
			t.Errorf("seed %d: no lookup found a znode, so the test has checked nothing", seed)
		}
	}
}
