package link

import (
	"fmt"

	"troupe/wire/peermsg"
)

// Without a quorum secret or certificates, peers are identified by address. A member's connections may still come from
// an unlisted address: through NAT, a service mesh's sidecar, or a second interface. Such a connection is confirmed by
// a return-routability check. The link's nonce is random, new for each attempt, and sent only to the listed address. A
// process that echoes the nonce has therefore received it there.
//
//	stream from elsewhere --Hello of server 2--> guard    unconfirmed: the link is notified
//	link                  --Hello with nonce--> server 2's listed address
//	the same stream       --Hello with echo--> guard      confirmed
//
// Both servers may be in this position. So each answers an unconfirmed Hello with a Hello that echoes its nonce. That
// answer goes to the listed address only, so an unknown host cannot make this server dial another one.

// maxUnverifiedReplies limits how many Hellos this server sends in reply to one stream from an unverified source address. A real
// peer needs only one. If there is no outbound stream yet, the first Hello on the next one serves as the reply.
const maxUnverifiedReplies = 4

// isSourceConfirmed reports whether a stream from an address outside the membership really comes from the server that its Hello
// names. The proof is an echo of the nonce that was sent to that server's configured address. Without the echo,
// confirmed asks the link actor to send the nonce.
func (in *inboundStream) isSourceConfirmed(h *peermsg.Hello) bool {
	if in.peerConn.isEcho(h.EchoedNonce) {
		return true
	}
	in.conn.SetExpiryCause(in.peerConn.unconfirmedError())
	in.unverifiedReplies++
	if in.unverifiedReplies <= maxUnverifiedReplies {
		in.peerConn.notifyLink(&identityClaimed{h.Nonce})
	}
	return false
}

// isEcho reports whether echo is the nonce that was last sent to the peer.
func (p *peerConn) isEcho(echo uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return echo != 0 && echo == p.sentID
}

// unconfirmedError returns the error for a stream that claimed to be this peer's and was not confirmed in time.
func (p *peerConn) unconfirmedError() error {
	return fmt.Errorf("the peer claims to be server %d, but cannot be verified: its source address is not in the membership, "+
		"and a callback to server %d at %s did not confirm the connection", p.peer, p.peer, p.network.address(p.peer))
}

// onClaimed replies to a Hello from an unverified source address, so that the real peer can prove its identity by
// echoing the nonce. It does not reply if the link already has an inbound stream, but see moved_peer.go.
func (l *Link) onClaimed(m *identityClaimed) {
	l.isClaimed = l.up
	if l.connected && l.in == nil && !l.leaving {
		l.sendHelloEchoing(m.id)
	}
}
