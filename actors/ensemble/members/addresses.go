package members

import (
	"cmp"
	"fmt"
	"net"
	"strconv"

	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/cluster/discovery"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// addressBook knows where the members are, which need not be where the membership lists them.
type addressBook struct {
	o        Options
	view     *activeView
	warnings *peerWarnings

	proofs addressProofs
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
func (b *addressBook) Corrected() (list membership.Membership, version wire.Zxid, due bool) {
	active := b.view.active.Load()
	for _, s := range active.Logged.Servers {
		if !active.Logged.IsUnreachableWildcard(s) {
			continue
		}
		own := b.o.Config.Self().FirstQuorumAddress()
		if s.ID != b.o.Config.MyID {
			h := b.o.Network.PeerHello(s.ID)
			if h == nil {
				continue
			}
			own = h.Address
		}
		line, ok := serverAt(s.ID, own)
		due = due || ok && b.view.Listings().Dials(line)
	}
	return active.Membership, active.Version, due
}

// OwnHost implements state.MemberAddresses.
func (b *addressBook) OwnHost() string {
	own, _ := b.view.active.Load().Server(b.o.Config.MyID)
	if own.HasWildcard() {
		own, _ = b.view.Listings().Correction(own)
	}
	return own.Host
}

// AddressFaults implements state.MemberAddresses.
func (b *addressBook) AddressFaults() []health.AddressFault {
	view := b.view.active.Load()
	if view.Source != membership.FromLog {
		return nil
	}
	return addressFaults(view.Logged, b.view.Listings())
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

// SetNonMemberAddress implements peer.Ensemble.
func (b *addressBook) SetNonMemberAddress(id wire.ServerID, address string) {
	b.o.Network.SetPeerAddress(id, address)
}

// UnreachableReason implements peer.Ensemble.
func (b *addressBook) UnreachableReason(id wire.ServerID) health.Reason {
	active := b.view.active.Load()
	if active.Quorum.IsVoter(id) && !active.Lists(id) {
		return reason.PeerUnreachable.New(id, "this server does not dial it, because no server.N line here or on a linked member has its address")
	}
	why := b.o.Network.LastError(id)
	if s, _ := active.Server(id); why.Text != "" && active.Source == membership.FromLog && active.IsUnreachableWildcard(s) {
		return reason.PeerUnreachable.New(id, fmt.Sprintf("the stored membership lists it at the wildcard %s; "+
			"put its real address into the line server.%d of this server's configuration, and restart this server", s.QuorumAddress(), id))
	}
	return why
}

// ForgetAddress implements peer.Ensemble.
func (b *addressBook) ForgetAddress(id wire.ServerID) {
	b.o.Network.RemoveServer(id)
	b.warnings.SetPeerWarning(id, health.Reason{}) // warnings about a removed server are obsolete
}

// peers returns the other members, and this server's listed address.
func (b *addressBook) peers() (peers []discovery.Peer, listed string) {
	cfg := b.o.Config
	network := b.o.Network
	listed = cfg.Self().FirstQuorumAddress()
	for _, s := range b.view.active.Load().Servers {
		if s.ID == cfg.MyID {
			listed = s.FirstQuorumAddress()
		}
		// Keep a member's multiple addresses: discovery would replace them with a single one.
		if s.ID == cfg.MyID || len(s.More) > 0 {
			continue
		}
		p := discovery.Peer{ID: s.ID, ConfiguredAddress: s.CanonicalAddress(), DialedAddress: b.addressOf(s)}
		if h := network.PeerHello(s.ID); h != nil {
			p.ProcessID = h.ProcessID
		}
		peers = append(peers, p)
	}
	return peers, membership.QuorumAddress(listed)
}

func (b *addressBook) ownAddress(listed string) string {
	return membership.QuorumAddress(cmp.Or(b.o.Network.AdvertisedAddress(), listed))
}

// addressOf returns the address at which a member is now, as far as this server knows.
func (b *addressBook) addressOf(s membership.Server) string {
	if s.ID == b.o.Config.MyID {
		return b.ownAddress(s.FirstQuorumAddress())
	}
	if dialed := b.o.Network.Address(s.ID); dialed != "" && dialed != s.QuorumAddress() {
		return membership.QuorumAddress(dialed)
	}
	return s.CanonicalAddress()
}

// addAddresses adds this server's address to its NodeInfo, and the addresses of members that have moved.
func (b *addressBook) addAddresses(c *peermsg.NodeInfo) {
	peers, listed := b.peers()
	// Cannot fail, because the address has been parsed before.
	c.ServerLine, _ = b.o.Config.ServerLine(b.ownAddress(listed))
	for _, p := range peers {
		if p.DialedAddress != p.ConfiguredAddress {
			c.ChangedPeerAddresses = append(c.ChangedPeerAddresses, p.DialedAddress)
		}
	}
}

// leaderAddress returns the leader's address, "" if there is none.
func (b *addressBook) leaderAddress() string {
	if s, listed := b.view.active.Load().Server(wire.ServerID(b.o.State.Leader.Load())); listed && b.o.State.Role() != state.RoleNone {
		return b.addressOf(s)
	}
	return ""
}
