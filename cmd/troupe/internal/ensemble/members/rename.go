package members

import (
	"context"
	"net"
	"slices"

	"troupe/cluster/membership"
)

// isOtherName reports whether a typed line only gives a member's quorum address another name, such as the host name for
// its IP address. The member then keeps running. The leader verifies the address too.
func isOtherName(ctx context.Context, member, typed membership.Server) bool {
	if member.SharesAddress(typed) || member.QuorumPort != typed.QuorumPort {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	// A name that does not resolve matches nothing.
	after, _ := net.DefaultResolver.LookupHost(ctx, typed.Host)
	before, _ := net.DefaultResolver.LookupHost(ctx, member.Host)
	return slices.ContainsFunc(before, func(ip string) bool { return slices.Contains(after, ip) })
}
