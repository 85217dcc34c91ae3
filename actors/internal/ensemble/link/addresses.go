package link

import (
	"net"

	"troupe/actors/ensemble/resolver"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Resolver returns the resolver for the names of servers.
func (n *Network) Resolver() *resolver.Resolver { return n.o.Resolver }

// Address returns the address at which a server is dialed; "" if the server is unknown.
func (n *Network) Address(id wire.ServerID) string { return n.address(id) }

func (n *Network) peerAddresses() map[wire.ServerID]string {
	all := make(map[wire.ServerID]string)
	for _, p := range n.peers.all() {
		all[p.peer] = n.address(p.peer)
	}
	return all
}

// OverrideAddress overrides the address at which a peer is dialed, until SetPeerAddress changes its listed address.
func (n *Network) OverrideAddress(id wire.ServerID, address string) {
	if p := n.peers.relocate(id, address); p != nil {
		n.port.PeersChanged()
		p.retryNow()
	}
}

// PeerHello returns the handshake message (Hello) that a connected peer sent, or nil if the link to it is down.
func (n *Network) PeerHello(id wire.ServerID) *peermsg.Hello {
	if p := n.peers.get(id); p != nil {
		return p.peerHello.Load()
	}
	return nil
}

// PeerHellos returns the handshake messages of all connected peers, including non-members.
func (n *Network) PeerHellos() (all []*peermsg.Hello) {
	for _, p := range n.peers.all() {
		if h := p.peerHello.Load(); h != nil {
			all = append(all, h)
		}
	}
	return all
}

// SetAdvertisedAddress sets the address that this server announces in its handshakes, in place of its address in the membership.
func (n *Network) SetAdvertisedAddress(address string) { n.advertised.Store(&address) }

// AdvertisedAddress returns the address that this server announces in its handshakes, or "" if none has been set.
func (n *Network) AdvertisedAddress() string {
	if address := n.advertised.Load(); address != nil {
		return *address
	}
	return ""
}

// myidHint returns the advice for an error message about a wrong server id. Self-managed servers have no myid file, and
// so get different advice than static ones.
func (n *Network) myidHint(static, selfManaged string) string {
	if n.o.SelfManaged {
		return selfManaged
	}
	return static
}

func portNumber(address string) string {
	_, port, _ := net.SplitHostPort(address) // the address has been dialed, so it is valid
	return port
}
