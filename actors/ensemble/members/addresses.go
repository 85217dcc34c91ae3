package members

import (
	"maps"
	"net"
	"slices"
	"strconv"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Listings implements leader.AddressBook. A peer's listing is that of its handshake.
func (e *Ensemble) Listings() membership.Listings {
	all := membership.Listings{e.o.Config.MyID: e.active.Load().Membership}
	for _, h := range e.o.Network.PeerHellos() {
		if h.SplitBrainInfo != nil {
			all[h.Server] = listingOf(h.SplitBrainInfo)
		}
	}
	return all
}

// listingOf returns the addresses at which a peer dials the members.
func listingOf(l *peermsg.SplitBrainInfo) (listing membership.Membership) {
	ids := slices.Sorted(maps.Keys(l.CommittedAddresses))
	if len(ids) != len(l.Members) { // release 0.2.0 sends no ids
		return listing
	}
	for i, id := range ids {
		if s, ok := serverAt(id, l.Members[i]); ok {
			listing.Servers = append(listing.Servers, s)
		}
	}
	return listing
}

// serverAt returns the partial line of a server at the host:port that a peer has sent.
func serverAt(id wire.ServerID, address string) (s membership.Server, ok bool) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return s, false
	}
	s.ID = id
	s.Host, err = membership.ParseHost(host)
	if err == nil {
		s.QuorumPort, err = membership.ParsePort(port)
	}
	return s, err == nil
}

// Corrected implements leader.AddressBook.
func (e *Ensemble) Corrected() (list membership.Membership, version wire.Zxid, due bool) {
	active := e.active.Load()
	for _, s := range active.Logged.Servers {
		if !active.Logged.IsUnreachableWildcard(s) {
			continue
		}
		own := e.o.Config.Self().FirstQuorumAddress()
		if s.ID != e.o.Config.MyID {
			h := e.o.Network.PeerHello(s.ID)
			if h == nil {
				continue
			}
			own = h.Address
		}
		line, ok := serverAt(s.ID, own)
		due = due || ok && e.Listings().Dials(line)
	}
	return active.Membership, active.Version, due
}

// OwnHost implements state.MemberAddresses.
func (e *Ensemble) OwnHost() string {
	own, _ := e.active.Load().Server(e.o.Config.MyID)
	if own.HasWildcard() {
		own, _ = e.Listings().Correction(own)
	}
	return own.Host
}

// ClientPorts implements state.MemberAddresses.
func (e *Ensemble) ClientPorts(id wire.ServerID) string {
	if id == e.o.Config.MyID {
		return e.o.Config.ClientPortsSetting().Value
	}
	if e.lacksLink(id) {
		return ""
	}
	details, _ := e.o.State.PeerDetails(id)
	return details.ClientPorts
}

// AddressFaults implements state.MemberAddresses.
func (e *Ensemble) AddressFaults() []health.AddressFault {
	view := e.active.Load()
	if view.Source != membership.FromLog {
		return nil
	}
	return addressFaults(view.Logged, e.Listings())
}

// addressFaults returns the members that a stored membership lists at a wildcard or on loopback, although they are on
// different machines.
func addressFaults(stored membership.Membership, listings membership.Listings) (faults []health.AddressFault) {
	for _, s := range stored.SortedByID() {
		dialed, found := listings.Correction(s)
		fault := health.AddressFault{ID: s.ID, Stored: s.QuorumAddress()}
		if found && !membership.IsLoopback(dialed.Host) {
			fault.Real = net.JoinHostPort(dialed.Host, strconv.Itoa(dialed.QuorumPort)) + ":" + strconv.Itoa(dialed.ElectionPort)
		}
		if fault.Real != "" || stored.IsUnreachableWildcard(s) {
			faults = append(faults, fault)
		}
	}
	return faults
}
