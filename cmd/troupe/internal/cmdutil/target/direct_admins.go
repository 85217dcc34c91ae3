package target

import (
	"context"
	"slices"
	"sync"

	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// DirectAdmins returns the admin APIs of those members that answer without a relay, for a command that outlives the
// selected server. The caller closes the clients.
func (t *Target) DirectAdmins(ctx context.Context, members []health.Member) []*remote.AdminClient {
	all := make([]*remote.AdminClient, len(members))
	var dialing sync.WaitGroup
	for i, m := range members {
		dialing.Go(func() { all[i], _ = t.dialMember(ctx, m) }) // most admin ports listen on loopback only
	}
	dialing.Wait()
	return slices.DeleteFunc(all, func(admin *remote.AdminClient) bool { return admin == nil })
}
