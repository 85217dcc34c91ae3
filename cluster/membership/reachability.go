package membership

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"troupe/wire"
)

// A server only listens on the address in its own server.N line, so its zoo.cfg may have a wildcard there, or an address
// behind NAT. A stored membership is the same for all servers, and needs the address that the others dial.

// scope says from where an address leads to its server.
type scope int

const (
	wildcardScope scope = iota // the address leads to whoever dials it
	loopbackScope
	networkScope
)

func scopeOf(host string) scope {
	switch {
	case IsWildcard(host):
		return wildcardScope
	case IsLoopback(host):
		return loopbackScope
	}
	return networkScope
}

// IsLoopback reports whether a host is localhost or a loopback address. It does not look up names.
func IsLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || err == nil && ip.IsLoopback()
}

// scope returns the narrowest scope of a server's addresses.
func (s Server) scope() scope {
	narrowest := networkScope
	for _, a := range s.Addresses() {
		narrowest = min(narrowest, scopeOf(a.Host))
	}
	return narrowest
}

// HasWildcard reports whether one of the server's quorum addresses is a wildcard.
func (s Server) HasWildcard() bool { return s.scope() == wildcardScope }

// Corrects reports whether s has the real address of a server that another line lists at a wildcard or on loopback.
func (s Server) Corrects(local Server) bool {
	return s.scope() > local.scope() && (local.HasWildcard() || s.QuorumPort == local.QuorumPort)
}

// IsUnreachableWildcard reports whether s has a wildcard address although the members may be on different machines. On
// one machine, a wildcard works like loopback.
func (l Membership) IsUnreachableWildcard(s Server) bool {
	return s.HasWildcard() && slices.ContainsFunc(l.Servers, func(o Server) bool { return o.ID != s.ID && o.scope() == networkScope })
}

// Server returns the server with an id.
func (l Membership) Server(id wire.ServerID) (s Server, listed bool) {
	i := indexOf(l.Servers, id)
	if i < 0 {
		return s, false
	}
	return l.Servers[i], true
}

// WithServer returns the membership with s in place of the line with its id, if it has one.
func (l Membership) WithServer(s Server) Membership {
	l.Servers = slices.Clone(l.Servers)
	if i := indexOf(l.Servers, s.ID); i >= 0 {
		l.Servers[i] = s
	}
	return l
}

// CorrectedBy returns the membership with its wildcard and loopback addresses replaced by those in a zoo.cfg.
func (l Membership) CorrectedBy(file Membership) Membership {
	for _, s := range l.Servers {
		if line, listed := file.Server(s.ID); listed && line.Corrects(s) {
			l = l.WithServer(s.at(line))
		}
	}
	return l
}

// at returns s with the addresses of another line for the same server.
func (s Server) at(line Server) Server {
	s.Host = line.Host
	s.QuorumPort = line.QuorumPort
	if line.ElectionPort != 0 {
		s.ElectionPort = line.ElectionPort
		s.More = line.More
	}
	if line.HasClientPort() { // a published port may differ from the one on which the server listens
		s = s.WithClientPortsOf(line)
	}
	return s
}

// Listings has, for each running server, the lines by which it dials the others. A line may have only Host and
// QuorumPort.
type Listings map[wire.ServerID]Membership

// reference is one server's line for another.
type reference struct {
	lister wire.ServerID
	line   Server
}

// references returns the lines that the other servers have for a server, except wildcards. Those of non-members count
// only if no member has one.
func (all Listings) references(id wire.ServerID, members Membership) []reference {
	var ofMembers, ofOthers []reference
	for _, lister := range slices.Sorted(maps.Keys(all)) {
		line, listed := all[lister].Server(id)
		if !listed || lister == id || line.HasWildcard() {
			continue
		}
		if members.Lists(lister) {
			ofMembers = append(ofMembers, reference{lister, line})
		} else {
			ofOthers = append(ofOthers, reference{lister, line})
		}
	}
	if len(ofMembers) == 0 {
		return ofOthers
	}
	return ofMembers
}

// Dials reports whether some other server dials s at its address.
func (all Listings) Dials(s Server) bool {
	return slices.ContainsFunc(all.references(s.ID, Membership{}), func(r reference) bool { return r.line.SharesAddress(s) })
}

// Correction returns s at the address that the others dial, if s has a wildcard or loopback address in place of it.
func (all Listings) Correction(s Server) (corrected Server, found bool) {
	corrected = s
	for _, r := range all.references(s.ID, Membership{}) {
		if r.line.Corrects(s) && r.line.scope() > corrected.scope() {
			corrected = s.at(r.line)
			found = true
		}
	}
	return corrected, found
}

// Change is a requested membership change.
type Change struct {
	From, To Membership
	// Stated lists the servers whose lines the request states. The other lines of To are copied from From.
	Stated []wire.ServerID
	// FromFile is true if From is one server's zoo.cfg, and not a stored membership.
	FromFile bool
}

// Reachable returns the new membership with the addresses at which the others reach each server. If there are none, the
// error names the line to correct.
func (c Change) Reachable(listings Listings) (Membership, error) {
	next := c.To
	for _, s := range c.To.Servers {
		line, err := c.reachableLine(s, listings)
		if err != nil {
			return next, err
		}
		next = next.WithServer(line)
	}
	for _, s := range next.SortedByID() {
		if next.IsUnreachableWildcard(s) {
			return next, fmt.Errorf("the other servers cannot reach server %d at %s: in the line server.%[1]d=%[3]s, "+
				"replace the wildcard with the server's host name or IP address", s.ID, s.QuorumAddress(), s.Line())
		}
	}
	return next, nil
}

func (c Change) reachableLine(s Server, listings Listings) (Server, error) {
	_, running := listings[s.ID]
	old, wasMember := c.From.Server(s.ID)
	if !wasMember || !old.SharesAddress(s) && !(running && s.HasWildcard()) {
		return s, nil // the listings describe another server than the one that will have this id
	}
	references := listings.references(s.ID, c.To)
	onNetwork := slices.ContainsFunc(references, func(r reference) bool { return r.line.scope() == networkScope })
	// The listings show only the first of several addresses, and prove nothing about a server that is down.
	comparable := c.FromFile && running && onNetwork && len(s.More) == 0
	if !comparable || slices.Contains(c.Stated, s.ID) {
		s, _ = listings.Correction(s)
		return s, nil
	}
	first := references[0]
	for _, r := range references[1:] {
		if !r.line.SharesAddress(first.line) {
			return s, fmt.Errorf("server %d has %s in its line server.%d, and server %d has %s, but the stored membership needs one address for all: "+
				"correct that line in one zoo.cfg and restart its server, or give the complete membership with 'reconfig -members' in 'troupe cli'",
				first.lister, first.line.QuorumAddress(), s.ID, r.lister, r.line.QuorumAddress())
		}
	}
	if first.line.SharesAddress(s) {
		return s, nil
	}
	return s.at(first.line), nil
}
