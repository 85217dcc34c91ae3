package link

import (
	"errors"
	"net"
	"strings"
	"syscall"

	"troupe/actors/ensemble/quorumport"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/health"
	"troupe/wire"
)

// LastError returns why the link to a peer is down, with the remedy. It is zero if the link is up, or nothing is known
// yet.
func (n *Network) LastError(id wire.ServerID) health.Reason {
	p := n.peers.get(id)
	if p == nil {
		return health.Reason{}
	}
	why := p.downReason()
	if hint := n.port.LoopbackHint(id); why.Text != "" && hint != "" {
		return why.Append("; ", health.Reason{Text: hint})
	}
	return why
}

func (p *peerConn) downReason() health.Reason {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dialBack.isLasting() && (p.lastError.Text == "" || IsNonMemberRejection(p.lastError.Text)) {
		return reason.PeerUnreachable.New(p.peer, p.dialBack.describe(p.network.Addr()))
	}
	return p.lastError
}

// OwnDataText is a substring of the error with which a server rejects a non-member whose data rule out that it joins.
// Peers match on it, so it is part of the protocol.
const OwnDataText = "cannot be added, because it has data of its own"

// IsNonMemberRejection reports whether the text of LastError says only that one server does not list the other.
func IsNonMemberRejection(why string) bool {
	return strings.Contains(why, nonMemberErrorText) && !strings.Contains(why, OwnDataText)
}

// maxErrorLength bounds the length of a stored link error, since its text may come from the peer.
const maxErrorLength = 600

// setLastError records, as a single line, why the link is down; the zero Reason clears it.
func (p *peerConn) setLastError(why health.Reason) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastError = shortReason(why)
	p.lastErrorIsDial = false
	if why.Text == "" {
		p.dialBack = dialBack{}
	}
}

// setDialError is like setLastError for a failed dial.
func (p *peerConn) setDialError(err error) {
	why := shortReason(p.dialError(err))
	failure := shortLine(p.network.address(p.peer) + " (" + dialCause(err) + ")")
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastError = why
	p.lastErrorIsDial = true
	p.dialFailure = failure
}

func shortReason(why health.Reason) health.Reason {
	why.Text = shortLine(why.Text)
	return why
}

func shortLine(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > maxErrorLength {
		return strings.ToValidUTF8(text[:maxErrorLength], "") + "…"
	}
	return text
}

// dialError describes a failed dial for operators.
func (p *peerConn) dialError(err error) health.Reason {
	if lost := p.network.port.LostBindAddress(); lost != "" { // no peer can connect back, whatever else is wrong
		return reason.PeerUnreachable.New(p.peer, "this machine no longer has "+lost+", on which this server listens; "+
			"give the machine that address again, or correct the membership and restart this server")
	}
	if p.network.o.SelfManaged {
		moved := health.NewMessage("peer_moved", "if it has moved, correct ensemble.servers")
		return p.describeDialFailure(err).Append("; ", health.Reason{Text: moved.Text}.WithMessages(moved))
	}
	return p.describeDialFailure(err)
}

func (p *peerConn) describeDialFailure(err error) health.Reason {
	address := p.network.address(p.peer)
	var name *net.DNSError
	switch {
	case errors.As(err, &name):
		return reason.PeerUnresolved.New(p.peer, name.Name)
	case errors.Is(err, syscall.ECONNREFUSED):
		return reason.PeerDown.New(p.peer, address)
	case isUnanswered(err):
		return reason.PeerTimeout.New(p.peer, address)
	}
	why := reason.PeerUnreachable.New(p.peer, errors.New(quorumport.ErrorWithoutPorts(err)))
	switch {
	case errors.Is(err, quorumport.ErrHandshakeTimeout):
		return why.WithMessages(health.NewMessage("peer_handshake_timeout",
			"server %v: the handshake timed out; check for a stalled server, packet loss or an MTU mismatch", p.peer))
	case quorumport.IsClosedByPeer(err):
		return why.WithMessages(health.NewMessage("peer_closed", "server %v: the connection is closed during the handshake; "+
			"check that the server runs, lists this one, and has the same quorum secret or TLS settings", p.peer))
	}
	return why
}

// dialCause returns the cause of a failed dial, without a remedy.
func dialCause(err error) string {
	switch {
	case errors.As(err, new(*net.DNSError)):
		return "the host name does not resolve"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case isUnanswered(err):
		return "no answer"
	}
	return quorumport.ErrorWithoutPorts(err)
}

func isUnanswered(err error) bool {
	var late net.Error
	timedOut := errors.As(err, &late) && late.Timeout()
	return timedOut || errors.Is(err, quorumport.ErrRTTTooHigh) || errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH)
}
