package responder

import (
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// ZnodeSum is a digest to which each znode contributes.
type ZnodeSum interface {
	Reset()
	Add(path string, z *schema.Znode)
	Remove(path string, z *schema.Znode)
}

// ApacheDigest keeps Apache ZooKeeper's digest of the tree up to date.
type ApacheDigest struct {
	Sum ZnodeSum
	// OnDigest is called after each record.
	OnDigest func(at wire.Zxid)
	paths    []string // paths of the znodes that the current record changes
}

// Init computes the digest of a whole tree.
func (s *ApacheDigest) Init(t *znode.Tree) {
	s.Sum.Reset()
	for path, z := range t.All() {
		s.Sum.Add(path, z)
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
	s.forChanged(t, s.Sum.Remove)
}

// addNew adds to the total the new digests of the znodes that a transaction has changed, and calls OnDigest. s may be
// nil.
func (s *ApacheDigest) addNew(t *znode.Tree) {
	if s == nil {
		return
	}
	s.forChanged(t, s.Sum.Add)
	s.OnDigest(t.AppliedZxid())
}

// forChanged visits the znodes that the current record changes.
func (s *ApacheDigest) forChanged(t *znode.Tree, visit func(string, *schema.Znode)) {
	for _, path := range s.paths {
		if z, _ := t.Lookup(path); z != nil {
			visit(path, z)
		}
	}
}
