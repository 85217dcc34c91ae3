package link

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"troupe/wire/peermsg"
)

// A side connection belongs to a link that is up, but does not wait behind that link's messages: see bypass.go and
// bandwidth_probe.go. It begins as a discovery connection, on which the caller names the link's nonce. Only the two ends of
// the link know that nonce, so a side connection is as authentic as its link.

var (
	errNoSideConnections = errors.New("the peer runs an earlier release, which has no side connections")
	errLinkDown          = errors.New("the link is down")
)

// sideDialTimeout is how long the attempt at one of a peer's addresses may take. It allows for a lost SYN.
const sideDialTimeout = 3 * time.Second

// openSideConn opens a side connection to the peer.
func (p *peerConn) openSideConn(ctx context.Context, request peermsg.SideConnection) (net.Conn, error) {
	p.mu.Lock()
	up := p.out.up
	request.Nonce = p.out.nonce
	p.mu.Unlock()
	if !up {
		return nil, errLinkDown
	}
	request.Server = p.network.o.Self
	var errs []error
	for address := range strings.SplitSeq(p.network.address(p.peer), "|") {
		c, err := p.network.dialSide(ctx, address, request)
		if err == nil {
			return c, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

func (n *Network) dialSide(ctx context.Context, address string, request peermsg.SideConnection) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, max(sideDialTimeout, 3*n.o.PeerTimeout))
	defer cancel()
	raw, err := n.Resolver().Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	tuneRetransmission(raw)
	c, err := secureDiscovery(ctx, raw, address, n.o.Security)
	if err != nil {
		return nil, err
	}
	interrupt := context.AfterFunc(ctx, func() { _ = raw.SetDeadline(time.Unix(1, 0)) }) // it fails only on a closed connection
	var answer peermsg.NodeInfo
	// HealthCheck keeps earlier releases, which ignore SideConnection, from taking the message for a request to join.
	// The peer's decoder might leave a final newline unread, which would then precede the connection's data.
	if _, err = c.Write(bytes.TrimSpace(peermsg.NodeInfo{HealthCheck: true, SideConnection: &request}.Pack())); err == nil {
		answer, err = readNodeInfoLine(c)
	}
	switch {
	case !interrupt():
		err = ctx.Err()
	case err != nil:
	case answer.PendingReason != "":
		err = fmt.Errorf("the peer refuses a side connection: %s", answer.PendingReason)
	case answer.SideConnection == nil:
		err = errNoSideConnections
	default:
		return c, nil
	}
	return nil, errors.Join(err, c.Close())
}

// serveSideConn accepts or refuses a side connection, and serves it.
func (n *Network) serveSideConn(a *inboundConn, c net.Conn, request peermsg.SideConnection) {
	in := n.linkNamedBy(request)
	if in == nil {
		_, _ = c.Write(peermsg.NodeInfo{PendingReason: errLinkDown.Error()}.Pack()) // the caller reports it
		return
	}
	a.markAuthenticated()
	_, err := c.Write(peermsg.NodeInfo{SideConnection: &peermsg.SideConnection{Purpose: request.Purpose}}.Pack())
	if err == nil {
		err = c.SetDeadline(time.Time{}) // that of gRPC's handshake
	}
	if err == nil {
		switch request.Purpose {
		case peermsg.PurposeBypass:
			err = serveBypass(c, in, request.Nonce)
		case peermsg.PurposeProbeRequest:
			err = n.serveProbeRequest(c, request)
		case peermsg.PurposeProbe:
			err = serveProbe(c, request)
		}
	}
	if err != nil { // the link reports whatever is wrong with the peer
		n.o.Log.Debug().Int64("peer", int64(request.Server)).Err(err).Msg("a side connection has ended")
	}
}

// linkNamedBy returns the inbound stream of the link that a request names, or nil if that link is not up.
func (n *Network) linkNamedBy(request peermsg.SideConnection) *inboundStream {
	p := n.peers.get(request.Server)
	if p == nil {
		return nil
	}
	if hello := p.peerHello.Load(); hello == nil || hello.Nonce != request.Nonce {
		return nil
	}
	return p.inbound.Load()
}
