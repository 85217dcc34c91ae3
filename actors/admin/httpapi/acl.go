package httpapi

import (
	"fmt"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// aclEntryJSON is an ACL entry in the console's JSON.
type aclEntryJSON struct{ Scheme, ID, Perms string }

// showACL formats an ACL. As on the client port, password hashes are shown only to callers with the ADMIN permission.
func showACL(acl []wire.ACL, may wire.Perm) []orderedObject {
	if may&wire.PermAdmin == 0 {
		acl = znode.MaskACL(acl)
	}
	all := []orderedObject{}
	for _, a := range acl {
		all = append(all, orderedObject{{"scheme", a.ID.Scheme}, {"id", a.ID.ID}, {"perms", a.Perms.Letters()}})
	}
	return all
}

// readACL converts entries from the console to an ACL.
func readACL(entries []aclEntryJSON) (acl []wire.ACL, err error) {
	for _, e := range entries {
		perms, unknown := wire.ParsePerms(e.Perms)
		if len(unknown) > 0 || perms == 0 {
			return nil, fmt.Errorf("the ACL entry %s:%s has invalid permissions %q; want letters from cdrwa (create, delete, read, write, admin)",
				e.Scheme, e.ID, e.Perms)
		}
		acl = append(acl, wire.ACL{Perms: perms, ID: wire.ID{Scheme: e.Scheme, ID: e.ID}})
	}
	return acl, nil
}
