package actors

import (
	"net"
	"net/netip"

	"troupe/actors/clientconn/gateway"
	"troupe/wire"
)

// Enter opens an in-process client connection, which speaks the client protocol without a socket. The server treats the
// connection as coming from the given address, and as authenticated with the given identities.
func (s *Server) Enter(from netip.AddrPort, ids []wire.ID) (net.Conn, error) {
	select {
	case <-s.done:
		return nil, ErrNotServing
	default:
	}
	near, far := net.Pipe()
	s.send(&gateway.AcceptInProcess{Conn: &gateway.InProcessConn{Conn: far, ClientAddr: from, IDs: ids}})
	return near, nil
}
