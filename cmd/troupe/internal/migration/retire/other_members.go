package retire

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
)

// memberProbeTimeout bounds what a machine that is down adds to a health check.
const memberProbeTimeout = 2 * time.Second

// ReturnedMembers returns the other members whose client port ZooKeeper has, if this server has taken over.
func ReturnedMembers(ctx context.Context, c *config.Config) []wire.ServerID {
	if !c.Ensemble() || !HasTakenOver(c) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, memberProbeTimeout)
	defer cancel()
	others := c.OtherServers()
	ids := make([]wire.ServerID, len(others))
	var probing sync.WaitGroup
	for i, s := range others {
		ids[i] = wire.Nobody
		probing.Go(func() {
			if hasReturned(ctx, c, s) {
				ids[i] = s.ID
			}
		})
	}
	probing.Wait()
	return slices.DeleteFunc(ids, func(id wire.ServerID) bool { return id == wire.Nobody })
}

func hasReturned(ctx context.Context, c *config.Config, s membership.Server) bool {
	address := monitor.ClientAddress(c, s)
	if address == "" {
		return false
	}
	answer := identify(ctx, c, address, c.Secure.Only)
	if answer != notServing {
		return answer == servingZooKeeper
	}
	open, err := apache.IsPortOpen(ctx, s.FirstQuorumAddress()) // a Troupe server has that port whenever it has its client port
	return !open && err == nil
}

// DescribeReturned returns the health problem for one of ReturnedMembers.
func DescribeReturned(c *config.Config, id wire.ServerID) string {
	return fmt.Sprintf("Apache ZooKeeper has the client port of server %d, although this ensemble has taken over from it: "+
		"on that machine, stop ZooKeeper, start Troupe, and run 'troupe takeover%s --finish'", id, output.ConfigArgument(c.File))
}
