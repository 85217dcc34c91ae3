package membership

// A server listens on the addresses in its own line. Behind NAT, those differ from the addresses in the membership, and
// the server could not start with the latter. So the own line follows a change only in the parts in which it has agreed
// with the membership.

// OwnLine returns a server's own line in its configuration file once the membership l has taken effect. known is the line
// by which the other servers knew that server before, or the zero Server.
func (l Membership) OwnLine(own, known Server) Server {
	next, listed := l.Server(own.ID)
	if !listed {
		return own
	}
	own.Role = next.Role
	agreed := known.addressList() == own.addressList() && !next.Corrects(own)
	if !agreed && next.addressList() != own.addressList() {
		return own
	}
	if own.HasClientPort() && known.ClientPart() != own.ClientPart() {
		return next.WithClientPortsOf(own)
	}
	return next
}

// KnownLine returns the line by which the other servers know a server whose file has the line own, before the first
// change stores the membership next. It is the zero Server if they may know it by another address.
func (all Listings) KnownLine(own Server, next Membership) Server {
	line, _ := next.Server(own.ID)
	isAlone := len(all[own.ID].Servers) == 1
	switch {
	case line.SharesAddress(own):
	case all.Dials(line):
		return Server{}
	case all.Dials(own), isAlone && SameHost(line.Host, own.Host):
	default:
		return Server{}
	}
	// Listings have no client addresses. A new port is taken for a change, and another host for a translation.
	translated := func(listed, listensOn string) bool { return !IsWildcard(listed) && !SameHost(listed, listensOn) }
	if translated(line.ClientAddress, own.ClientAddress) || translated(line.SecureAddress, own.SecureAddress) {
		return own.WithClientPortsOf(line)
	}
	return own
}
