// Package acltext reads the flag --acl of the commands that create znodes.
package acltext

import (
	"fmt"
	"strings"

	"troupe/wire"
)

// Parse parses scheme:id:permissions[,...]. Unlike zkCli, it skips no invalid entry, which could leave a znode more open.
func Parse(text string) (acl []wire.ACL, err error) {
	for entry := range strings.SplitSeq(text, ",") {
		first, last := strings.IndexByte(entry, ':'), strings.LastIndexByte(entry, ':')
		perms, unknown := wire.ParsePerms(entry[last+1:])
		if first == last || len(unknown) > 0 {
			return nil, fmt.Errorf("--acl has the entry %q; want scheme:id:permissions, as in world:anyone:r", entry)
		}
		acl = append(acl, wire.ACL{Perms: perms, ID: wire.ID{Scheme: entry[:first], ID: entry[first+1 : last]}})
	}
	return acl, nil
}
