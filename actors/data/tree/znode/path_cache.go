package znode

import (
	"hash/maphash"

	"troupe/actors/internal/data/tree/slab"
)

const (
	// minCachedTree is the minimum number of znodes for the path cache to be used. A smaller tree fits in the CPU
	// caches.
	minCachedTree = 10_000
	// cacheSlots is the capacity of the path cache.
	cacheSlots = 1 << 14
)

// pathCache caches recent path lookups. In a large tree, each step down a path is a CPU cache miss. An entry may be
// stale, so the node's path must be compared before use.
type pathCache struct {
	slots       []pathCacheEntry // indexed by the low bits of the path's hash
	seed        maphash.Seed
	minTreeSize int // minimum tree size for caching: minCachedTree, or less in tests
}

type pathCacheEntry struct {
	hash uint32 // the high bits of the path's hash, to reject most mismatches cheaply
	node slab.NodeID
}

// slot returns the cache slot for a path, and the hash that its entry must have.
func (r *pathCache) slot(path string) (at *pathCacheEntry, hash uint32) {
	if r.slots == nil {
		r.slots, r.seed = make([]pathCacheEntry, cacheSlots), maphash.MakeSeed()
	}
	h := maphash.String(r.seed, path)
	return &r.slots[h%cacheSlots], uint32(h >> 32)
}
