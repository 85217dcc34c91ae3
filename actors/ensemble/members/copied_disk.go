package members

import (
	"context"
	"net/netip"
	"time"

	"troupe/actors/ensemble/resolver"
	"troupe/cluster/membership"
)

// machineLookupTimeout bounds all DNS lookups of checkLoggedMachines.
const machineLookupTimeout = 5 * time.Second

// checkLoggedMachines returns an error if the data have the membership of other machines.
func checkLoggedMachines(start membership.Start, names *resolver.Resolver) error {
	ctx, cancel := context.WithTimeout(context.Background(), machineLookupTimeout)
	defer cancel()
	return start.CheckLoggedMachines(func(host string) []netip.Addr {
		ips, _ := names.LookupHost(ctx, host) // a failed lookup proves nothing, and the links report it
		return ips
	})
}
