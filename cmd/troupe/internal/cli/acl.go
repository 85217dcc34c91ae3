package cli

import (
	"fmt"
	"strings"

	"troupe/wire"
)

// parseACL parses an ACL of the form scheme:id:perms[,...]. Like zkCli, it skips an invalid entry with a warning.
func (c *invocation) parseACL(s string) (acl []wire.ACL) {
	for part := range strings.SplitSeq(s, ",") {
		first, last := strings.IndexByte(part, ':'), strings.LastIndexByte(part, ':')
		if first == last {
			c.warn(part + " does not have the form scheme:id:perm")
			continue
		}
		perms, unknown := wire.ParsePerms(part[last+1:])
		for _, letter := range unknown {
			c.warn(fmt.Sprintf("Unknown perm type: %c", letter))
		}
		acl = append(acl, wire.ACL{Perms: perms, ID: wire.ID{Scheme: part[:first], ID: part[first+1 : last]}})
	}
	return acl
}
