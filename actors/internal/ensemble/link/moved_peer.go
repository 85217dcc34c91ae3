package link

import "github.com/asynkron/protoactor-go/actor"

// A peer may have restarted on another machine. If it connects through NAT or a sidecar, its new stream cannot be verified until
// the old link has ended. So if such a stream claims the id of an overdue peer, any answer at the listed address shows that the
// link is not worth keeping.

// checkClaim starts a check, unless one is running.
func (l *Link) checkClaim(c actor.Context) {
	if l.checksClaim {
		return
	}
	l.isClaimed = false
	l.checksClaim = true
	p := l.peerConn
	nonce := l.id
	self := c.Self()
	root := c.ActorSystem().Root
	go func() { root.Send(self, &claimChecked{nonce, p.answers()}) }()
}

func (l *Link) onClaimChecked(m *claimChecked) {
	l.checksClaim = false
	if m.isAnswered && m.nonce == l.id {
		l.tracker.OnReplaced(l.clock.now)
	}
}

// answers reports whether a server answers at the peer's address.
func (p *peerConn) answers() bool {
	c, err := p.dialPeer(p.network.done, p.countDial(), stepTimeout)
	if err != nil {
		return false
	}
	defer c.Close()
	return exchangePrefaces(c) == nil
}
