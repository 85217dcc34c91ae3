package serverlist

import (
	"net/netip"
	"slices"
)

// SharesLoopback reports whether a server's client address is a loopback address that another server of the list has,
// too. Each then listens on its own machine, and the address does not say which of them would answer.
func (l Membership) SharesLoopback(s Server) bool {
	ip, err := netip.ParseAddr(s.ClientAddress)
	return (s.ClientAddress == "localhost" || err == nil && ip.IsLoopback()) && slices.ContainsFunc(l.Servers, func(other Server) bool {
		return other.ID != s.ID && other.ClientAddress == s.ClientAddress && other.ClientPort == s.ClientPort
	})
}
