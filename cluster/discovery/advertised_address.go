package discovery

import (
	"slices"
	"strings"
	"time"

	"troupe/cluster/membership"
)

// DNSGracePeriod is how long a new server waits for an unanswered name in ensemble.servers to start resolving to its own
// address.
const DNSGracePeriod = 30 * time.Second

// AddressSelector determines the address that a server advertises.
type AddressSelector struct {
	ProcessID         uint64
	ConfiguredAddress string // ensemble.address; "" if it is not set
	SeedsFromSRV      bool   // the seeds come from SRV records
	Port              string // the quorum port
}

// OwnSeedAddress returns the seed address that leads to this server itself, or "" if none does. If several do, it prefers
// previous, then host names, then IPv4 addresses.
func (s AddressSelector) OwnSeedAddress(seeds []ProbeResult, previous string) (best string) {
	rank := func(address string) int {
		switch ip := ipOf(address); {
		case address == "":
			return 0
		case ip.Is6():
			return 1
		case ip.IsValid():
			return 2
		}
		return 3
	}
	for _, p := range seeds {
		if !p.answeredBy(s.ProcessID) {
			continue
		}
		if p.Address == previous {
			return previous
		}
		if rank(p.Address) > rank(best) {
			best = p.Address
		}
	}
	return best
}

// FallbackAddress returns the address to advertise for a new server that is not among the seeds: the IP address from
// which a member sees it. It returns "" while a seed name may still turn out to be this server's, because an IP address
// stored in place of a name goes stale at the next restart. SRV records must list every server. waited is the time
// since the server started.
func (s AddressSelector) FallbackAddress(seeds []ProbeResult, waited time.Duration) string {
	i := slices.IndexFunc(seeds, func(p ProbeResult) bool { return p.Info != nil && p.Info.IsMember && p.Info.CallerHost != "" })
	if i < 0 || s.SeedsFromSRV {
		return ""
	}
	for _, p := range seeds {
		if p.Info != nil || !HasHostName(p.Address) {
			continue
		}
		_, member := membership.AnnouncedBy(*seeds[i].Info).IDAt(p.Address)
		mayBeOwnName := p.Unresolved && !member
		if waited < DNSGracePeriod || mayBeOwnName {
			return ""
		}
	}
	return s.ObservedAddress(seeds)
}

// ObservedAddress returns the IP address from which a member sees this server, with the server's port; "" if none has
// answered.
func (s AddressSelector) ObservedAddress(probes []ProbeResult) string {
	for _, p := range probes {
		if p.Info != nil && p.Info.IsMember && p.Info.CallerHost != "" && p.Info.ProcessID != s.ProcessID {
			if strings.Contains(p.Info.CallerHost, ":") { // a host with a colon is an IPv6 address
				return "[" + p.Info.CallerHost + "]:" + s.Port
			}
			return p.Info.CallerHost + ":" + s.Port
		}
	}
	return ""
}

// IsOwnAddress reports whether a probe of address was answered by this server itself. Wildcard addresses do not count.
func (s AddressSelector) IsOwnAddress(address string, probes []ProbeResult) bool {
	return !ipOf(address).IsUnspecified() && slices.ContainsFunc(probes, func(p ProbeResult) bool { return p.Address == address && p.answeredBy(s.ProcessID) })
}

// MemberAddress returns the address that a member advertises. listed is its address in the membership, and others are
// the probes of addresses that are not seeds. A member keeps its listed address while that address still leads to it,
// except that a seed's host name replaces an IP address. A host name is never replaced by an IP address that is not a
// seed.
func (s AddressSelector) MemberAddress(listed string, seeds, others []ProbeResult) string {
	if s.ConfiguredAddress != "" {
		return s.ConfiguredAddress
	}
	all := slices.Concat(seeds, others)
	found := s.OwnSeedAddress(seeds, listed)
	nameReplacesIP := !HasHostName(listed) && HasHostName(found)
	switch observed := s.ObservedAddress(all); {
	case s.IsOwnAddress(listed, all) && !nameReplacesIP:
		return listed
	case found != "":
		return found
	case !s.SeedsFromSRV && !HasHostName(listed) && s.IsOwnAddress(observed, all):
		return observed
	}
	return listed
}
