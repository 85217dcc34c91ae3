package slab

import "math/bits"

// index finds a node by the hash of its directory and name. It is a hash table with linear hashing:
// inserting a node splits one chain, and removing a node joins two, so that no single change has to
// rebuild a large table. A chain runs through the entries of its nodes. There is one chain more than
// there are nodes.
type index struct {
	heads PagedList[NodeID]
}

// chainOf returns the bucket for a hash in a linear hash table that currently has n buckets (chains).
func chainOf(hash, n uint32) uint32 {
	mask := uint32(1)<<bits.Len32(n-1) - 1
	if i := hash & mask; i < n {
		return i
	}
	return hash & (mask >> 1)
}

func (s *Store) head(hash uint32) *NodeID { return s.index.heads.At(chainOf(hash, s.index.heads.n)) }

// rehashChain reinserts node n and the rest of its hash chain into the index, each into the bucket of its hash.
func (s *Store) rehashChain(n NodeID) {
	for n != 0 {
		e := s.entry(n)
		next, head := e.chain, s.head(e.hash)
		e.chain, *head = *head, n
		n = next
	}
}

// linkTo returns the pointer to node n in its hash chain: either the bucket's head, or the chain field of the preceding
// entry.
func (s *Store) linkTo(n NodeID, hash uint32) *NodeID {
	at := s.head(hash)
	for *at != n {
		at = &s.entry(*at).chain
	}
	return at
}

// indexAdd adds a node to the hash index, and grows the index by splitting one bucket.
func (s *Store) indexAdd(n NodeID) {
	s.rehashChain(n)
	all := s.index.heads.n
	split := s.index.heads.At(chainOf(all, all))
	moved := *split
	*split = 0
	s.index.heads.Add(0)
	s.rehashChain(moved)
}

// RebuildIndex rebuilds the hash index for all nodes.
func (s *Store) RebuildIndex() {
	s.index.heads = PagedList[NodeID]{}
	for range s.nodes.n - 1 {
		s.index.heads.Add(0)
	}
	for n := Root + 1; uint32(n) < s.nodes.n; n++ {
		e := s.entry(n)
		head := s.head(e.hash)
		e.chain, *head = *head, n
	}
}

// indexRemove removes a node from the hash index, and shrinks the index by merging two buckets.
func (s *Store) indexRemove(n NodeID) {
	e := s.entry(n)
	*s.linkTo(n, e.hash) = e.chain
	s.rehashChain(s.index.heads.Pop())
}
