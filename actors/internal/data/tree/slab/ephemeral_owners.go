package slab

import (
	"iter"

	"troupe/wire"
	"troupe/wire/schema"
)

// Owner identifies a group of nodes: the ephemerals of one session, or the containers and TTL nodes, which the server
// deletes by itself.
type Owner struct {
	session  wire.SessionID
	reapable bool
}

// SessionOwner returns the owner of a session's ephemerals. The session need not exist.
func SessionOwner(id wire.SessionID) Owner { return Owner{session: id} }

// ContainerAndTTLOwner is the owner of all containers and TTL nodes.
var ContainerAndTTLOwner = Owner{reapable: true}

// ownerList is the linked list of an owner's nodes. The links are in the nodes' records.
type ownerList struct {
	first NodeID
	count uint32
}

func ownerOf(kind wire.NodeKind, owner int64) Owner {
	if kind == wire.Ephemeral {
		return SessionOwner(wire.SessionID(owner))
	}
	return ContainerAndTTLOwner
}

func (r record) owner() Owner {
	return ownerOf(wire.NodeKind(r.flags()&kindMask), int64(byteOrder.Uint64(r[r.rareFieldsOffset()+4:])))
}

// OwnedCount returns the number of an owner's nodes.
func (s *Store) OwnedCount(owner Owner) int { return int(s.owners[owner].count) }

// OwnedNodes iterates over an owner's nodes, in no order. The store must not change meanwhile.
func (s *Store) OwnedNodes(owner Owner) iter.Seq[NodeID] {
	return func(yield func(NodeID) bool) {
		for n := s.owners[owner].first; n != 0 && yield(n); {
			_, n = s.record(s.entry(n)).ownerLinks()
		}
	}
}

// ScanOwned iterates over all nodes that have an owner, and calls pause each time it has checked some nodes. The store may
// change during pause. A removal only ever lowers another node's NodeID, so a scan from the highest one misses no node that
// stays, although it may visit one twice.
func (s *Store) ScanOwned(nodesPerPause uint32, pause func()) iter.Seq2[NodeID, Owner] {
	return func(yield func(NodeID, Owner) bool) {
		for n := s.nodes.length - 1; NodeID(n) > Root; n = min(n, s.nodes.length) - 1 {
			if r := s.record(s.entry(NodeID(n))); r.flags()&kindMask != 0 && !yield(NodeID(n), r.owner()) {
				return
			}
			if n%nodesPerPause == 0 {
				pause()
			}
		}
	}
}

// EphemeralOwners iterates over all sessions that have ephemerals.
func (s *Store) EphemeralOwners() iter.Seq[wire.SessionID] {
	return func(yield func(wire.SessionID) bool) {
		for o := range s.owners {
			if !o.reapable && !yield(o.session) {
				return
			}
		}
	}
}

func (s *Store) linkToOwner(n NodeID, z *schema.Znode) {
	by := ownerOf(z.Kind, z.OwnerOrTTL)
	list := s.owners[by]
	if list.first != 0 {
		s.record(s.entry(list.first)).setPrevOfOwner(n)
	}
	s.record(s.entry(n)).setNextOfOwner(list.first)
	s.owners[by] = ownerList{n, list.count + 1}
}

func (s *Store) unlinkOwner(r record) {
	by := r.owner()
	list := s.owners[by]
	before, behind := r.ownerLinks()
	if before != 0 {
		s.record(s.entry(before)).setNextOfOwner(behind)
	} else {
		list.first = behind
	}
	if behind != 0 {
		s.record(s.entry(behind)).setPrevOfOwner(before)
	}
	list.count--
	if list.count == 0 {
		delete(s.owners, by)
		return
	}
	s.owners[by] = list
}

// relinkOwnerList updates the links to a node in its owner's list after its NodeID has changed.
func (s *Store) relinkOwnerList(r record, to NodeID) {
	before, behind := r.ownerLinks()
	if before != 0 {
		s.record(s.entry(before)).setNextOfOwner(to)
	} else {
		by := r.owner()
		s.owners[by] = ownerList{to, s.owners[by].count}
	}
	if behind != 0 {
		s.record(s.entry(behind)).setPrevOfOwner(to)
	}
}
