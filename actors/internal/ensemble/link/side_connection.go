package link

import (
	"context"
	"errors"
	"net"
	"time"

	"troupe/wire/peermsg"
)

// A side connection belongs to a link that is up, but does not wait behind that link's messages: see bypass.go,
// bandwidth_probe.go and reopen.go. It begins as a request, in which the caller names the link's nonce. Only the two ends of
// the link know that nonce, so a side connection is as authentic as its link.

var errLinkDown = errors.New("the link is down")

// sideDialTimeout is how long the attempt at one of a peer's addresses may take. It allows for a lost SYN.
const sideDialTimeout = 3 * time.Second

// openSideConn opens a side connection to the peer. The link works without one, so only a warning tells the operator of
// a failure, at most once a minute for each peer.
func (p *peerConn) openSideConn(ctx context.Context, request peermsg.SideConnection) (net.Conn, error) {
	c, err := p.dialSideConn(ctx, request)
	switch {
	case err == nil:
	case ctx.Err() != nil, errors.Is(err, errLinkDown): // the link reports its own end
	case p.sideLogFilter.IsNew(""):
		p.network.o.Log.Warn().Str("code", "side_connection_failed").Int64("peer", int64(p.peer)).Err(err).
			Msg("cannot open a second connection to the peer's quorum port, so clients' heartbeats wait behind writes, " +
				"and a slow leader may stay; check firewalls and connection limits")
	}
	return c, err
}

func (p *peerConn) dialSideConn(ctx context.Context, request peermsg.SideConnection) (net.Conn, error) {
	p.mu.Lock()
	up := p.out.up
	request.Nonce = p.out.nonce
	p.mu.Unlock()
	if !up {
		return nil, errLinkDown
	}
	request.Server = p.network.o.Self
	return p.network.requests.OpenSideConnection(ctx, p.peer, request, max(sideDialTimeout, 3*p.network.o.PeerTimeout))
}

// serveSideConn serves a side connection that has named the nonce of a link.
func (n *Network) serveSideConn(c net.Conn, request peermsg.SideConnection) {
	var err error
	switch p := n.peers.get(request.Server); {
	case p == nil || p.inbound.Load() == nil: // the peer has just been removed
	case request.Purpose == peermsg.PurposeBypass:
		err = serveBypass(c, p.inbound.Load(), request.Nonce)
	case request.Purpose == peermsg.PurposeProbeRequest:
		err = p.serveProbeRequest(c, request)
	case request.Purpose == peermsg.PurposeProbe:
		err = p.serveProbe(c, request)
	case request.Purpose == peermsg.PurposeReopen:
		err = p.serveReopen(request.Nonce)
	}
	if err != nil { // the link reports whatever is wrong with the peer
		n.o.Log.Debug().Int64("peer", int64(request.Server)).Err(err).Msg("a side connection has ended")
	}
}
