package gateway

import (
	"net"
	"net/netip"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/wire"
)

// InProcessConn is the server's end of a connection from within the process, by which the admin server acts on behalf
// of a user.
type InProcessConn struct {
	net.Conn
	ClientAddr netip.AddrPort // the address of the user for whom the client acts
	IDs        []wire.ID      // identities that are already authenticated
}

// RemoteAddr implements net.Conn.
func (c *InProcessConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.ClientAddr) }

// MaxFrameBytes leaves room for a check that repeats a request's path. The console adds one to each edit, and applies the
// configured limit to the edit alone.
func (*InProcessConn) MaxFrameBytes(configured int) int { return 2*configured + 256 }

// onAcceptInProcess accepts an in-process connection, subject to the usual connection limits.
func (g *Gateway) onAcceptInProcess(c actor.Context, m *AcceptInProcess) {
	evict, refusal := g.limits.admit(m.Conn.ClientAddr.Addr())
	if refusal != nil {
		g.refuse(m.Conn, refusal)
		return
	}
	if evict.IsValid() {
		g.evictNewest(c, evict)
	}
	g.onAccepted(c, &connAccepted{conn: m.Conn})
}
