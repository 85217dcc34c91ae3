package responder

import (
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// ApacheDigest is the tree digest as Apache ZooKeeper computes it: the sum of NodeDigest over all znodes.
type ApacheDigest struct {
	NodeDigest func(path string, z *schema.Znode) uint64
	// OnDigest is called with the digest after each record.
	OnDigest func(at wire.Zxid, total uint64)
	total    uint64
	paths    []string // paths of the znodes that the current record changes
}

// Init computes the digest of a whole tree.
func (s *ApacheDigest) Init(t *znode.Tree) {
	s.total = 0
	for path, z := range t.All() {
		s.total += s.NodeDigest(path, z)
	}
}

// subtractOld subtracts from the total the digests of the znodes that txn is about to change. s may be nil.
func (s *ApacheDigest) subtractOld(t *znode.Tree, txn *znode.Txn) {
	if s == nil {
		return
	}
	s.paths = s.paths[:0]
	for i := range txn.Changes {
		s.paths = append(s.paths, txn.Changes[i].Path)
	}
	slices.Sort(s.paths)
	s.paths = slices.Compact(s.paths)
	s.total -= s.changedSum(t)
}

// addNew adds to the total the new digests of the znodes that a transaction has changed, and calls OnDigest. s may be
// nil.
func (s *ApacheDigest) addNew(t *znode.Tree) {
	if s == nil {
		return
	}
	s.total += s.changedSum(t)
	s.OnDigest(t.AppliedZxid(), s.total)
}

// changedSum returns the sum of NodeDigest for the znodes that the current record changes.
func (s *ApacheDigest) changedSum(t *znode.Tree) (sum uint64) {
	for _, path := range s.paths {
		if z, _ := t.Lookup(path); z != nil {
			sum += s.NodeDigest(path, z)
		}
	}
	return sum
}
