package slab

import (
	"slices"

	"troupe/wire"
)

// AnyACLMentions reports whether any interned ACL has an entry for an identity.
func (s *Store) AnyACLMentions(id wire.ID) bool {
	return slices.ContainsFunc(s.acls.lists, func(l internedACL) bool { return l.list != nil && aclNamesID(*l.list, id) })
}

func aclNamesID(list []wire.ACL, id wire.ID) bool {
	return slices.ContainsFunc(list, func(a wire.ACL) bool { return a.ID == id })
}

// HasPrivateACL reports whether any node is not world-readable. If the table of interned ACLs has ever overflowed, it
// conservatively returns true.
func (s *Store) HasPrivateACL() bool {
	return s.acls.overflowed || slices.ContainsFunc(s.acls.lists, func(l internedACL) bool { return l.list != nil && !isWorldReadable(*l.list) })
}

// isWorldReadable reports whether an ACL lets everybody read.
func isWorldReadable(list []wire.ACL) bool {
	return len(list) == 0 || slices.ContainsFunc(list, func(a wire.ACL) bool {
		return a.Perms&wire.PermRead != 0 && a.ID == wire.ID{Scheme: "world", ID: "anyone"}
	})
}

// AllACLsSatisfy reports whether a predicate holds for the ACL of every node. If the table of interned ACLs has ever
// overflowed, it conservatively returns false.
func (s *Store) AllACLsSatisfy(predicate func(acl []wire.ACL) bool) bool {
	return !s.acls.overflowed && !slices.ContainsFunc(s.acls.lists, func(l internedACL) bool { return l.list != nil && !predicate(*l.list) })
}
