package slab

import (
	"slices"

	"troupe/wire"
)

// AnyACLNames reports whether any interned ACL has an entry for an identity.
func (s *Store) AnyACLNames(id wire.ID) bool {
	return slices.ContainsFunc(s.acls.lists, func(l shared) bool { return l.list != nil && names(*l.list, id) })
}

func names(list []wire.ACL, id wire.ID) bool {
	return slices.ContainsFunc(list, func(a wire.ACL) bool { return a.ID == id })
}

// HasPrivateACL reports whether any node is not world-readable. If the table of interned ACLs has ever overflowed, it
// conservatively returns true.
func (s *Store) HasPrivateACL() bool {
	return s.acls.full || slices.ContainsFunc(s.acls.lists, func(l shared) bool { return l.list != nil && !public(*l.list) })
}

// public reports whether an ACL lets everybody read.
func public(list []wire.ACL) bool {
	return len(list) == 0 || slices.ContainsFunc(list, func(a wire.ACL) bool {
		return a.Perms&wire.PermRead != 0 && a.ID == wire.ID{Scheme: "world", ID: "anyone"}
	})
}

// EachACL reports whether a predicate holds for the ACL of every node. If the table of interned ACLs has ever
// overflowed, it conservatively returns false.
func (s *Store) EachACL(holds func(acl []wire.ACL) bool) bool {
	return !s.acls.full && !slices.ContainsFunc(s.acls.lists, func(l shared) bool { return l.list != nil && !holds(*l.list) })
}
