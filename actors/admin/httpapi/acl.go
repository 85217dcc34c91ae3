package httpapi

import (
	"fmt"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// entry is an ACL entry in the console's JSON.
type entry struct{ Scheme, ID, Perms string }

// showACL formats an ACL. As on the client port, password hashes are shown only to callers with the ADMIN permission.
func showACL(acl []wire.ACL, may wire.Perm) []object {
	if may&wire.PermAdmin == 0 {
		acl = znode.MaskACL(acl)
	}
	all := []object{}
	for _, a := range acl {
		all = append(all, object{{"scheme", a.ID.Scheme}, {"id", a.ID.ID}, {"perms", a.Perms.Letters()}})
	}
	return all
}

// readACL converts entries from the console to an ACL.
func readACL(entries []entry) (acl []wire.ACL, err error) {
	for _, e := range entries {
		perms, unknown := wire.ParsePerms(e.Perms)
		if len(unknown) > 0 || perms == 0 {
			return nil, fmt.Errorf("the ACL entry %s:%s has invalid permissions %q; want letters from cdrwa (create, delete, read, write, admin)", e.Scheme, e.ID, e.Perms)
		}
		acl = append(acl, wire.ACL{Perms: perms, ID: wire.ID{Scheme: e.Scheme, ID: e.ID}})
	}
	return acl, nil
}
