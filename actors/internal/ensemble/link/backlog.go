package link

import (
	"time"

	"troupe/cluster/backlog"
	"troupe/wire"
)

// Backlog returns the latest estimate for the link to a peer. It is zero while the link is down.
func (n *Network) Backlog(to wire.ServerID) backlog.Estimate {
	p := n.peers.get(to)
	if p == nil {
		return backlog.Estimate{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.out.up {
		return backlog.Estimate{}
	}
	return p.out.estimate
}

// DiscardBacklog takes the link to a peer down. The two servers then connect again.
func (n *Network) DiscardBacklog(to wire.ServerID) {
	if p := n.peers.get(to); p != nil {
		p.notifyLink(&Disconnect{Reason: "the link is too slow for the messages that wait on it"})
	}
}

// measureBacklog follows each periodic heartbeat. It lets urgent messages overtake a backlog.
func (p *peerConn) measureBacklog(now, interval time.Duration, confirmedFrames, receivedBytes uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.out.up {
		return
	}
	p.out.estimator.OnConfirmed(confirmedFrames)
	p.out.estimate = p.out.estimator.Tick(now, interval, receivedBytes)
	p.out.bypass.forget(confirmedFrames)
	p.expediteLocked()
}
