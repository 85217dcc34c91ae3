package link

import (
	"fmt"
	"net"
	"time"

	"troupe/wire"
)

// A link needs a connection in each direction. If only the peer's connection fails, this server sees no error, although
// the mistake is most likely on its side. The peer therefore names the cause in its answers to this server's probes.

// dialBackDelay is how long a peer must keep reporting a failure. Its last dial may precede this server's start.
const dialBackDelay = 1500 * time.Millisecond

// dialBack is a peer's report that it cannot connect to this server.
type dialBack struct {
	failure     string // the address that the peer dials, and the cause
	first, last time.Time
	ended       bool // the peer has stopped dialing, because it no longer lists this server
}

func (d dialBack) isLasting() bool { return d.last.Sub(d.first) >= dialBackDelay }

func (d dialBack) describe(listensOn net.Addr) string {
	what := "it cannot connect to this server"
	if d.ended {
		what = "while it listed this server, it could not connect to it"
	}
	advice := "check that address, and the firewall"
	if bound, ok := listensOn.(*net.TCPAddr); ok && !bound.IP.IsUnspecified() {
		advice += ". If that address is published or translated to another of this machine, set quorumListenOnAllIPs=true"
	}
	return fmt.Sprintf("%s at %s, and this server listens on %v; %s", what, d.failure, listensOn, advice)
}

// DialFailure returns the address and the cause if this server's dials to a peer fail, and otherwise "".
func (n *Network) DialFailure(id wire.ServerID) string {
	p := n.peers.get(id)
	if p == nil {
		return ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.dialFailure
}

// NoteDialBack records a peer's DialFailure for this server. A failure outlasts this server's removal from the peer's
// membership, since it is the reason why 'troupe ensemble add' has taken the line back.
func (n *Network) NoteDialBack(id wire.ServerID, failure string, listsThisServer bool) {
	p := n.peers.get(id)
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	switch {
	case failure == "" && !listsThisServer:
		p.dialBack.ended = true
	case failure == "" || p.peerHello.Load() != nil:
		p.dialBack = dialBack{}
	case p.dialBack.failure == "":
		p.dialBack = dialBack{failure: shortLine(failure), first: now, last: now}
	default:
		p.dialBack = dialBack{failure: shortLine(failure), first: p.dialBack.first, last: now}
	}
}
