package httpapi

import (
	"fmt"

	"troupe/actors/admin/adminapi"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// showACL formats an ACL. As on the client port, password hashes are shown only to callers with the ADMIN permission.
func showACL(acl []wire.ACL, may wire.Perm) []adminapi.ACLEntry {
	if may&wire.PermAdmin == 0 {
		acl = znode.MaskACL(acl)
	}
	all := []adminapi.ACLEntry{}
	for _, a := range acl {
		all = append(all, adminapi.ACLEntry{Scheme: a.ID.Scheme, ID: a.ID.ID, Perms: a.Perms.Letters()})
	}
	return all
}

// readACL converts entries from the console to an ACL.
func readACL(entries []adminapi.ACLEntry) (acl []wire.ACL, err error) {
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
