package membership

import "slices"

// HasAmbiguousLoopbackAddress reports whether s has the same loopback client address and port as another member. The servers must
// then be on different machines, so connecting to that address may reach the wrong one.
func (l Membership) HasAmbiguousLoopbackAddress(s Server) bool {
	return IsLoopback(s.ClientAddress) && slices.ContainsFunc(l.Servers, func(other Server) bool {
		return other.ID != s.ID && other.ClientAddress == s.ClientAddress && other.ClientPort == s.ClientPort
	})
}
