package quorumport

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"troupe/actors/ensemble/resolver"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// memberHosts maps the IP addresses of the members to their ids.
type memberHosts struct {
	port          *Port
	mu            sync.Mutex
	known         map[netip.Addr][]wire.ServerID
	resolvedAt    time.Time     // when the cached addresses were resolved; zero if they are stale
	invalidations int           // number of cache invalidations, to detect one during a lookup
	lookupDone    chan struct{} // closed when the lookup in progress is done
}

const (
	hostCacheTTL = time.Second     // how long resolved addresses are cached
	hostsTimeout = 2 * time.Second // how long a lookup may take
)

// isMemberIP reports whether an IP address belongs to a member. With fresh, it waits for a current lookup; otherwise it uses
// the cached result.
func (h *memberHosts) isMemberIP(ip netip.Addr, fresh bool) bool {
	if fresh {
		h.wait()
	}
	known, _ := h.lookup()
	return known[ip.Unmap().WithZone("")] != nil
}

// invalidate invalidates the cached result, and that of a lookup in progress.
func (h *memberHosts) invalidate() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.resolvedAt = time.Time{}
	h.invalidations++
}

// wait blocks until there is a result that covers all current members. That may take two lookups, because one in
// progress may predate a membership change.
func (h *memberHosts) wait() {
	for range 2 {
		if _, done := h.lookup(); done != nil {
			<-done
		}
	}
}

// lookup returns the last result. If that is not fresh, lookup starts to resolve the names again, and
// also returns a channel that is closed when there is a new result.
func (h *memberHosts) lookup() (map[netip.Addr][]wire.ServerID, <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.resolvedAt) < hostCacheTTL {
		return h.known, nil
	}
	if h.lookupDone == nil {
		h.lookupDone = make(chan struct{})
		go h.resolve(h.lookupDone)
	}
	return h.known, h.lookupDone
}

// resolve refreshes the cache of members' IP addresses, and closes done. If the membership changed during the lookup,
// the result is stored but stays marked as stale.
func (h *memberHosts) resolve(done chan struct{}) {
	h.mu.Lock()
	changes := h.invalidations
	h.mu.Unlock()
	found := h.resolveAll()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.known = found
	h.lookupDone = nil
	if h.invalidations == changes {
		h.resolvedAt = time.Now()
	}
	close(done)
}

// resolveAll resolves the names of all servers.
func (h *memberHosts) resolveAll() map[netip.Addr][]wire.ServerID {
	ctx, cancel := context.WithTimeout(h.port.done, hostsTimeout)
	defer cancel()
	found := make(map[netip.Addr][]wire.ServerID)
	var mu sync.Mutex
	var all sync.WaitGroup
	for id, address := range h.port.o.PeerAddresses() {
		all.Go(func() {
			var ips []netip.Addr
			for _, host := range hostsOf(address) {
				more, err := h.port.o.Resolver.LastKnown(ctx, host)
				if err != nil { // not logged here, because the next dial logs the failure as a warning
					h.port.o.Log.Debug().Int64("peer", int64(id)).Err(err).Msg("a peer's host name does not resolve")
				}
				ips = append(ips, more...)
			}
			mu.Lock()
			defer mu.Unlock()
			for _, ip := range ips {
				if at := ip.Unmap().WithZone(""); !slices.Contains(found[at], id) {
					found[at] = append(found[at], id)
				}
			}
		})
	}
	all.Wait()
	return found
}

// describe formats a network address for the log, with the ids of the members that have this IP address.
func (h *memberHosts) describe(a net.Addr) string {
	known, _ := h.lookup()
	from, err := netip.ParseAddrPort(a.String())
	ids := known[from.Addr().Unmap().WithZone("")]
	if err != nil || len(ids) == 0 {
		return a.String()
	}
	ids = slices.Sorted(slices.Values(ids))
	return fmt.Sprintf("%s (address of %s)", a, quorum.NameServers(ids))
}

// certifiedHosts returns the hosts for one of which a server's certificate must be valid. A certificate may name only an IP
// address, so the last addresses of a name count while its lookup fails.
func certifiedHosts(names *resolver.Resolver, addresses string) []string {
	all := hostsOf(addresses)
	for _, host := range hostsOf(addresses) {
		if resolver.CanMove(host) {
			all = append(all, names.StaleAddresses(host)...)
		}
	}
	return all
}

// hostsOf returns the hosts in a server's addresses.
func hostsOf(addresses string) (all []string) {
	for address := range strings.SplitSeq(addresses, "|") {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			host = address
		}
		all = append(all, host)
	}
	return all
}
