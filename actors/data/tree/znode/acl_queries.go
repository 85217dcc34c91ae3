package znode

import (
	"slices"

	"troupe/wire"
)

// ACLMentions reports whether an identity appears in the ACL of the znode at path, or in any interned ACL. ACLs that
// did not fit in the table of interned ACLs are rare, and are not searched.
func (t *Tree) ACLMentions(id wire.ID, path string) bool {
	if n := t.find(path); n != 0 && slices.ContainsFunc(*t.nodes.ACL(n), func(a wire.ACL) bool { return a.ID == id }) {
		return true
	}
	return t.nodes.AnyACLMentions(id)
}

// HasPrivateNodes reports whether any znode is not world-readable.
func (t *Tree) HasPrivateNodes() bool { return t.nodes.HasPrivateACL() }

// CanReadAll reports whether a client with these identities may read every znode.
func (t *Tree) CanReadAll(ids []wire.ID) bool {
	return t.nodes.AllACLsSatisfy(func(acl []wire.ACL) bool { return len(acl) == 0 || Permitted(acl, wire.PermRead, ids) })
}

// RestrictingACLs returns those ACLs of the znode at path and of its ancestors that do not grant READ to everybody. The
// caller must not modify them.
func (t *Tree) RestrictingACLs(path string) (acls [][]wire.ACL) {
	for {
		if n := t.find(path); n != 0 {
			if acl := *t.nodes.ACL(n); !Permitted(acl, wire.PermRead, nil) {
				acls = append(acls, acl)
			}
		}
		path, _ = wire.SplitPath(path)
		if path == "" {
			return acls
		}
	}
}
