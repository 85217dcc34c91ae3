package link

import (
	"time"

	"troupe/wire"
)

// minBacklogBytes is how much must be on its way for a delay to count. A distant peer confirms late, but has no backlog.
const minBacklogBytes = 16 << 10

// sentMark is how much a link had sent when it sent a heartbeat.
type sentMark struct {
	frames, bytes uint64
	at            time.Duration
}

// backlog measures how long data take to reach the peer, by the frames that the peer's heartbeats confirm. That includes
// the buffers of the kernel and of proxies, which this process cannot see.
type backlog struct {
	marks          []sentMark // unconfirmed, oldest first
	confirmedBytes uint64
}

// confirm handles the peer's count of the frames that it has received.
func (b *backlog) confirm(frames uint64) {
	n := 0
	for ; n < len(b.marks) && b.marks[n].frames <= frames; n++ {
		b.confirmedBytes = b.marks[n].bytes
	}
	b.marks = b.marks[:copy(b.marks, b.marks[n:])]
}

// add records a heartbeat, and returns the delay of the oldest unconfirmed one, not counting the interval by which a
// confirmation follows an arrival.
func (b *backlog) add(m sentMark, interval time.Duration) time.Duration {
	b.marks = append(b.marks, m)
	if m.bytes-b.confirmedBytes < minBacklogBytes {
		return 0
	}
	if delay := m.at - b.marks[0].at - interval; delay > interval/2 {
		return delay
	}
	return 0
}

// Backlog returns how long data have been waiting to reach a peer, and a count of the bytes that have crossed the link in
// both directions. Both are 0 while the link is down.
func (n *Network) Backlog(to wire.ServerID) (delay time.Duration, transferredBytes uint64) {
	p := n.peers.get(to)
	if p == nil {
		return 0, 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.out.up {
		return 0, 0
	}
	return p.out.delay, p.out.transferredBytes
}

// DiscardBacklog takes the link to a peer down. The two servers then connect again.
func (n *Network) DiscardBacklog(to wire.ServerID) {
	if p := n.peers.get(to); p != nil {
		p.notifyLink(&Disconnect{Reason: "the link is too slow for the messages that wait on it"})
	}
}

// setBacklog publishes a measurement, and lets urgent messages overtake a backlog.
func (p *peerConn) setBacklog(delay time.Duration, confirmedFrames, transferredBytes uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.out.up {
		return
	}
	p.out.delay = delay
	p.out.transferredBytes = transferredBytes
	p.out.bypass.forget(confirmedFrames)
	p.expediteLocked()
}
