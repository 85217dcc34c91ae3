package link

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/security/revocation"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A link rests on the secrets or certificates with which its connection was opened. When those change, the link is reopened: it
// continues on a new connection as in reconnect.go, so it stays up and loses no byte. Only the end that has dialed a connection can
// continue it. The other end asks for that on a side connection, which the peer closes when it is done.
//
// A server reopens its links when its own credentials change, so the last step of a rotation finds none to close. If a link does
// rest on a revoked credential, the peer may have a valid one by now. So that link is reopened too, and goes down only if that fails.

const (
	// reopenTimeout limits DisconnectRevoked, and so for how long a peer with revoked credentials can keep its link.
	reopenTimeout = quorumport.DefaultHandshakeTimeout
	// rejoinPause is the time that a follower gets to rejoin its leader, before the next link is taken down.
	rejoinPause = 2 * time.Second
)

const reasonRevoked = "the peer has authenticated with a secret, a certificate or a CA that is no longer accepted"

// PeerCertificates returns the certificates on which the connections of the quorum port rest.
func (n *Network) PeerCertificates() []*revocation.Accepted { return n.o.Security.Certificates() }

// DisconnectRevoked ends every connection that rests on a peer's revoked credentials, and reopens the links that rest on earlier
// credentials of this server, one at a time. It returns the peers whose links it has taken down.
func (n *Network) DisconnectRevoked() (disconnected []wire.ServerID) {
	ctx, cancel := context.WithTimeout(n.done, reopenTimeout)
	defer cancel()
	peers := n.peers.all()
	var ofLinks []*quorumport.Socket
	for _, p := range peers {
		for _, c := range p.connections() {
			ofLinks = append(ofLinks, c.socket())
		}
	}
	for _, socket := range n.o.Security.Sockets() {
		if socket.IsRevoked() && !slices.Contains(ofLinks, socket) {
			_ = socket.Close() // it may be closed already
		}
	}
	isDown := make([]bool, len(peers))
	var revocations sync.WaitGroup
	for i, p := range peers {
		revocations.Go(func() { isDown[i] = p.replaceRevoked(ctx) })
	}
	revocations.Wait()
	for i, p := range peers {
		if isDown[i] {
			disconnected = append(disconnected, p.peer)
		} else if err := p.reopen(ctx, (*quorumport.Socket).IsOutdated); err != nil {
			// The link stays as it is. If the peer does not accept the new credentials, that also keeps the ensemble available.
			n.o.Log.Info().Str("code", "link_not_reopened").Int64("peer", int64(p.peer)).Err(err).
				Msg("a link keeps the connection that was opened with this server's previous secret or certificate")
		}
	}
	return disconnected
}

// connections returns the connections that carry the link: none while it is down, and two until its streams have merged.
func (p *peerConn) connections() (all []*resumableConn) {
	if dialed := p.dialedConn(); dialed != nil {
		all = append(all, dialed.conn)
	}
	if in := p.inbound.Load(); in != nil {
		all = append(all, in.conn.tcp.Load().accepted.conn)
	}
	return slices.DeleteFunc(all, func(c *resumableConn) bool { return !c.isEnabled.Load() })
}

// socket waits for a move that is in progress, since the peer may already have acted on its answer.
func (c *resumableConn) socket() *quorumport.Socket {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current.Load().socket
}

// replaceRevoked reopens the link if it rests on revoked credentials. It reports whether it has taken the link down instead.
func (p *peerConn) replaceRevoked(ctx context.Context) (isDown bool) {
	if errors.Is(p.reopen(ctx, (*quorumport.Socket).IsRevoked), errNotReopenedByPeer) {
		time.AfterFunc(p.disconnectDelay(), func() { p.disconnectIfRevoked() })
		return false
	}
	return p.disconnectIfRevoked()
}

// disconnectDelay spreads out the ends of links to peers that have valid credentials, but do not reopen a link. Such a peer has
// dialed, so it has the lower id. Server 3 ends its link to server 2 at once, and that to server 1 a pause later. Server 1 loses
// its link to server 2 at once, and that to server 3 a pause later. So a leader keeps its quorum, even if all servers reload at once.
func (p *peerConn) disconnectDelay() (delay time.Duration) {
	for _, other := range p.network.peers.all() {
		if p.peer < other.peer && other.peer < p.network.o.Self {
			delay += rejoinPause
		}
	}
	return delay
}

func (p *peerConn) disconnectIfRevoked() (isDown bool) {
	revoked := slices.DeleteFunc(p.connections(), func(c *resumableConn) bool { return !c.socket().IsRevoked() })
	if len(revoked) == 0 {
		return false
	}
	p.notifyLink(&Disconnect{Reason: reasonRevoked})
	for _, c := range revoked {
		c.release() // without waiting for the link's actor
	}
	return true
}

// errNotReopenedByPeer means that the peer has authenticated, but has kept the link's connection, as release 0.14.0 does.
var errNotReopenedByPeer = errors.New("the peer has not opened a new connection")

// reopen continues each of the link's connections that is stale on a new one.
func (p *peerConn) reopen(ctx context.Context, isStale func(*quorumport.Socket) bool) error {
	dialed := p.dialedConn()
	for _, c := range p.connections() {
		var err error
		switch {
		case !isStale(c.socket()):
		case dialed != nil && c == dialed.conn:
			err = p.reopenDialed(ctx, dialed)
		default:
			if err = p.askToReopen(ctx); err == nil && isStale(c.socket()) {
				err = errNotReopenedByPeer
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// reopenDialed may return before the attempt has ended, because a request to resume must be repeated until it has an answer.
func (p *peerConn) reopenDialed(ctx context.Context, dialed *packetConn) error {
	result := make(chan error, 1)
	go func() { result <- p.resume(dialed, reopenTimeout/2) }()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// askToReopen returns nil once the peer has done what it can.
func (p *peerConn) askToReopen(ctx context.Context) error {
	c, err := p.dialSideConn(ctx, peermsg.SideConnection{Purpose: peermsg.PurposeReopen})
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })() // ends the read
	_, _ = c.Read(make([]byte, 1))                           // the peer sends nothing, and the link's connection shows the outcome
	return ctx.Err()
}

// serveReopen continues the connection that this server has dialed for the link with the peer's nonce.
func (p *peerConn) serveReopen(nonce uint64) error {
	hello, dialed := p.peerHello.Load(), p.dialedConn()
	isThisLink := hello != nil && hello.Nonce == nonce
	if !isThisLink || dialed == nil || !dialed.conn.isEnabled.Load() {
		return errLinkDown
	}
	ctx, cancel := context.WithTimeout(p.network.done, reopenTimeout)
	defer cancel()
	return p.reopenDialed(ctx, dialed)
}
