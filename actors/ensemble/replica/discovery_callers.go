package replica

import (
	"net"
	"slices"
	"sync"

	"troupe/actors/ensemble/link"
)

// maxCallers bounds the callers that a server remembers.
const maxCallers = 16

// callers holds the addresses of members that have probed this server while it is in no ensemble. Its own discovery may
// not find them: it may be the first server of an ensemble that has since grown, restarted with an empty disk.
type callers struct {
	mu        sync.Mutex
	addresses []string
}

// note remembers the sender of a NodeInfo if that is a member's probe.
func (c *callers) note(q link.DiscoveryCaller) {
	if q.Info.Lineage == nil || !q.Info.IsMember {
		return
	}
	host, port, err := net.SplitHostPort(q.Info.Lineage.Address)
	if err == nil && !q.Authenticated { // use the source IP, so that an unknown host cannot make this server connect to third parties
		host, _, err = net.SplitHostPort(q.From.String())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if address := net.JoinHostPort(host, port); err == nil && !slices.Contains(c.addresses, address) {
		c.addresses = append(c.addresses[max(0, len(c.addresses)+1-maxCallers):], address)
	}
}

// addTo returns the discovery addresses together with those of the callers.
func (c *callers) addTo(addresses []string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(addresses, c.addresses))))
}
