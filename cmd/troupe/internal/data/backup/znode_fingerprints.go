package backup

import (
	"hash/maphash"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// fingerprints are hashes of client-created znodes. They show whether two trees share a znode, at 8 bytes per znode.
type fingerprints []uint64

var fingerprintSeed = maphash.MakeSeed()

// fingerprint returns the hash of a path and of the transaction that created the znode there.
func fingerprint(path string, z *schema.Znode) uint64 {
	return maphash.Comparable(fingerprintSeed, struct {
		path  string
		czxid wire.Zxid
		ctime int64
	}{path, z.Czxid, z.Ctime})
}

// isClientZnode reports whether a client has created a znode.
func isClientZnode(path string, z *schema.Znode) bool {
	return z.Czxid != 0 && !strings.HasPrefix(path+"/", "/zookeeper/")
}

func (p *fingerprints) add(path string, z *schema.Znode) {
	if isClientZnode(path, z) {
		*p = append(*p, fingerprint(path, z))
	}
}

// has reports whether the set contains the fingerprint of this znode. The set must be sorted.
func (p fingerprints) has(path string, z *schema.Znode) bool {
	_, found := slices.BinarySearch(p, fingerprint(path, z))
	return found
}
