package membership

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"troupe/wire/peermsg"
)

// namesFormerPeer reports whether the file shows that the server still runs among the members with which it last served.
// Otherwise its disk may be a copy for a test system, so it must not dial their stored addresses.
//
// The server's own line counts only if the edit leaves no other. It proves little: 0.0.0.0 fits any machine.
func (s Start) namesFormerPeer() bool {
	return slices.ContainsFunc(s.File.Servers, func(line Server) bool {
		isEvidence := line.ID != s.Self || len(s.File.Servers) == 1
		return isEvidence && s.Last.hasMachineOf(line)
	})
}

// hasMachineOf reports whether a member is at the address in a line, under any id. An address that is local to each
// machine counts only if no member has a better one.
func (l Membership) hasMachineOf(line Server) bool {
	isLocal := line.scope() != networkScope && slices.ContainsFunc(l.Servers, func(o Server) bool { return o.scope() == networkScope })
	return !isLocal && slices.ContainsFunc(l.Servers, line.SharesAddress)
}

// Hold keeps a server from dialing the members in its log, while nothing shows that it runs among them.
//
// Suppose that the log has the hosts a, b and c, and the file has x, y and z. The disk may be a copy for a test system. But
// the file has had no effect since the first reconfiguration, so it may also be outdated, or name the same machines on a
// second network. The file cannot tell which, so the server starts, and waits for evidence. A Hold is immutable.
type Hold struct {
	facts   Facts
	members Membership // before and after the pending changes, so an id may occur twice
	held    []Server
	parts   []*Hold // nil, or the two holds of which this one is the union
}

// Hold returns the hold with which the server starts, or nil if it may dial all members.
func (s Start) Hold() *Hold {
	hasServed := len(s.Last.Servers) > 0 || len(s.LastFile.Servers) > 0 // a restore keeps only LastFile
	if !hasServed {
		return nil
	}
	if s.SelfManaged {
		return s.holdUntilDiscovered()
	}
	if s.keepsLastFile() {
		return nil
	}
	h := &Hold{facts: s.Facts, members: s.Logged}
	if len(s.Pending) > 0 {
		h.members.Servers = slices.Concat(s.Logged.Servers, s.Pending[len(s.Pending)-1].Servers)
	}
	for _, l := range append([]Membership{s.Logged}, s.Pending...) {
		h.held = append(h.held, l.CorrectedBy(s.File).Servers...)
	}
	isUnnamedPeer := func(o Server) bool { return o.ID != s.Self && !slices.ContainsFunc(s.File.Servers, o.SharesAddress) }
	if !slices.ContainsFunc(h.held, isUnnamedPeer) || h.members.sharesMachineWith(s.File) {
		return nil
	}
	return h
}

// holdUntilDiscovered returns the hold of a self-managed server. Its File comes from the disk too, so it proves nothing.
// Members that have all moved are held as well, and find each other at the addresses in ensemble.servers.
//
// Suppose that a and b have moved to x and y, and c is dead. Their hold on a, b and c lasts, and is stored. A copy of x's disk
// needs one on x and y as well. So there are two holds, and each ends by its own evidence.
func (s Start) holdUntilDiscovered() *Hold {
	var members []Server
	for _, l := range append([]Membership{s.File, s.Logged}, s.Pending...) {
		members = append(members, l.Servers...)
	}
	current := s.holdOn(members)
	stored := s.holdOn(s.Held.Servers)
	if current == nil || stored == nil {
		return cmp.Or(current, stored)
	}
	both := s.holdOn(slices.Concat(members, s.Held.Servers))
	both.parts = []*Hold{current, stored}
	return both
}

func (s Start) holdOn(servers []Server) *Hold {
	if !slices.ContainsFunc(servers, func(o Server) bool { return o.ID != s.Self }) {
		return nil
	}
	return &Hold{facts: s.Facts, members: Membership{Servers: servers}, held: servers}
}

// keepsLastFile reports whether the file still has all the lines with which the server has last served. A single line names
// no peer, and so proves nothing.
func (s Start) keepsLastFile() bool {
	return len(s.LastFile.Servers) > 1 && len(s.LastFile.ServersNotIn(s.File)) == 0
}

func (l Membership) sharesMachineWith(other Membership) bool {
	return slices.ContainsFunc(other.Servers, l.hasMachineOf)
}

// IsSelfManaged reports whether ensemble.servers, and not the server.N lines, must name a member.
func (h *Hold) IsSelfManaged() bool { return h.facts.SelfManaged }

// Addresses returns the quorum addresses that a self-managed server stores for Start.Held, separated by spaces. h may be nil.
func (h *Hold) Addresses() string {
	if h == nil || !h.facts.SelfManaged {
		return ""
	}
	var all []string
	for _, s := range h.held {
		all = append(all, s.FirstQuorumAddress())
	}
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(all))), " ")
}

// Forbids reports whether the server must not dial host:port, or several of these separated by "|". h may be nil.
func (h *Hold) Forbids(address string) bool {
	first, _, _ := strings.Cut(address, "|")
	return h != nil && slices.ContainsFunc(h.held, func(s Server) bool { return QuorumAddress(s.FirstQuorumAddress()) == QuorumAddress(first) })
}

// ForbidsPeerIn reports whether the server must not dial one of the other servers in a membership. h may be nil.
func (h *Hold) ForbidsPeerIn(l Membership) bool {
	return slices.ContainsFunc(l.Servers, func(s Server) bool { return h.Forbids(s.QuorumAddress()) && s.ID != h.facts.Self })
}

// EndsWithCallFrom reports whether a caller that dials the given members counts this server among those in the log. The
// original ensemble never calls a copy, and copies do not call each other. Self-managed ones do: see EndsWithDiscoveryBy.
func (h *Hold) EndsWithCallFrom(listing Membership) bool {
	return !h.facts.SelfManaged && listing.Lists(h.facts.Self) && h.members.sharesMachineWith(listing)
}

// EndsWithDiscoveryBy reports whether a member that sends a discovery request runs among the stored members, and so has been
// told of this server's address. Another copy is held itself, or has replaced all of them. h may be nil.
func (h *Hold) EndsWithDiscoveryBy(caller peermsg.NodeInfo) bool {
	return h != nil && caller.HeldAddresses == "" && h.members.sharesMachineWith(AnnouncedBy(caller))
}

// Machine is what a server can find out without a packet to a member.
type Machine struct {
	Lookup          func(host string) []netip.Addr // returns none if it fails
	HasIP           func(netip.Addr) bool
	ListensOnAllIPs bool // quorumListenOnAllIPs

	// The next fields are those of a self-managed server.
	Advertised Membership        // ensemble.address, if it is set
	Seeds      func() Membership // resolves ensemble.servers; returns none if it fails
}

// RemainderOn returns what is left of a hold on a machine: h, one of its parts, or nil. h may be nil.
func (h *Hold) RemainderOn(m Machine) *Hold {
	if h == nil || h.parts == nil && h.endsOn(m) {
		return nil
	}
	if h.parts == nil {
		return h
	}
	current := h.parts[0].RemainderOn(m)
	stored := h.parts[1].RemainderOn(m)
	if current == nil || stored == nil {
		return cmp.Or(current, stored)
	}
	return h
}

// endsOn reports whether the file has another name for a member, or the server listens at a member's address. So an
// ensemble also comes up if all its servers start with a hold. Ports count, since a copy may share its original's host.
func (h *Hold) endsOn(m Machine) bool {
	if h.facts.SelfManaged {
		return h.isDiscoveredOn(m)
	}
	members := m.resolve(h.members)
	if own, _ := h.facts.File.Server(h.facts.Self); m.ListensOnAllIPs || own.HasWildcard() {
		for _, s := range members.Servers {
			ip, err := netip.ParseAddr(s.Host)
			if err == nil && m.HasIP(ip) && members.hasMachineOf(Server{Host: s.Host, QuorumPort: own.QuorumPort}) {
				return true
			}
		}
	}
	return members.sharesMachineWith(m.resolve(h.facts.File))
}

// isDiscoveredOn reports whether a self-managed server is at a member's address, or its ensemble.servers names a member.
func (h *Hold) isDiscoveredOn(m Machine) bool {
	if h.members.sharesMachineWith(m.Advertised) {
		return true
	}
	isLocal := func(s Server) bool {
		ip, err := netip.ParseAddr(s.Host)
		return err == nil && m.HasIP(ip)
	}
	own, _ := h.facts.File.Server(h.facts.Self)
	isAtOwnAddress := len(m.Advertised.Servers) == 0 && slices.ContainsFunc(m.resolve(Membership{Servers: []Server{own}}).Servers, isLocal)
	if isAtOwnAddress && h.Forbids(own.QuorumAddress()) {
		return true
	}
	named := Membership{Servers: slices.Concat(m.Advertised.Servers, m.Seeds().Servers)}
	return h.members.sharesMachineWith(named) || m.resolve(h.members).sharesMachineWith(m.resolve(named))
}

// resolve returns a partial line for each IP address of each server, and for each name that does not resolve.
func (m Machine) resolve(l Membership) (resolved Membership) {
	for _, s := range l.Servers {
		for _, a := range s.Addresses() {
			ips := m.Lookup(a.Host)
			if len(ips) == 0 {
				resolved.Servers = append(resolved.Servers, Server{Host: a.Host, QuorumPort: a.QuorumPort})
			}
			for _, ip := range ips {
				resolved.Servers = append(resolved.Servers, Server{Host: ip.String(), QuorumPort: a.QuorumPort})
			}
		}
	}
	return resolved
}
