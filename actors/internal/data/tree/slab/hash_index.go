package slab

import "math/bits"

// hashIndex finds a node by the hash of its directory and name. It is a hash table with linear hashing:
// inserting a node splits one chain, and removing a node joins two, so that no single change has to
// rebuild a large table. A chain runs through the entries of its nodes. There is one chain more than
// there are nodes.
type hashIndex struct {
	buckets PagedList[NodeID]
}

// bucketOf returns the bucket for a hash in a linear hash table that currently has n buckets (chains).
func bucketOf(hash, n uint32) uint32 {
	mask := uint32(1)<<bits.Len32(n-1) - 1
	if i := hash & mask; i < n {
		return i
	}
	return hash & (mask >> 1)
}

func (s *Store) bucketHead(hash uint32) *NodeID {
	return s.index.buckets.At(bucketOf(hash, s.index.buckets.length))
}

// rehashChain reinserts node n and the rest of its hash chain into the index, each into the bucket of its hash.
func (s *Store) rehashChain(n NodeID) {
	for n != 0 {
		e := s.entry(n)
		next, head := e.nextInBucket, s.bucketHead(e.hash)
		e.nextInBucket, *head = *head, n
		n = next
	}
}

// linkTo returns the pointer to node n in its hash chain: either the bucket's head, or the chain field of the preceding
// entry.
func (s *Store) linkTo(n NodeID, hash uint32) *NodeID {
	at := s.bucketHead(hash)
	for *at != n {
		at = &s.entry(*at).nextInBucket
	}
	return at
}

// indexAdd adds a node to the hash index, and grows the index by splitting one bucket.
func (s *Store) indexAdd(n NodeID) {
	s.rehashChain(n)
	all := s.index.buckets.length
	split := s.index.buckets.At(bucketOf(all, all))
	moved := *split
	*split = 0
	s.index.buckets.Add(0)
	s.rehashChain(moved)
}

// RebuildIndex rebuilds the hash index for all nodes.
func (s *Store) RebuildIndex() {
	s.index.buckets = PagedList[NodeID]{}
	for range s.nodes.length - 1 {
		s.index.buckets.Add(0)
	}
	for n := Root + 1; uint32(n) < s.nodes.length; n++ {
		e := s.entry(n)
		head := s.bucketHead(e.hash)
		e.nextInBucket, *head = *head, n
	}
}

// indexRemove removes a node from the hash index, and shrinks the index by merging two buckets.
func (s *Store) indexRemove(n NodeID) {
	e := s.entry(n)
	*s.linkTo(n, e.hash) = e.nextInBucket
	s.rehashChain(s.index.buckets.Pop())
}
