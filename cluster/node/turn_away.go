package node

import (
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// leftOutPeerTimeouts is how long the others must have had a leader that this server cannot join, in multiples of
// peerTimeout. They notice the loss of a leader at different times, and links return one by one after a partition.
const leftOutPeerTimeouts = 3

// ClientWait decides when a server without a leader disconnects its clients before their own waits are over.
type ClientWait struct {
	PeerTimeout time.Duration
	// MaxWait counts from when the server was cut off. It also ends the waits of the clients that have connected since.
	MaxWait time.Duration

	wasCutOff    bool // when the server last served
	cutOffSince  time.Duration
	isLeftOut    bool
	leftOutSince time.Duration
	isOver       bool // the clients have been turned away, and the server has not served since
}

// TurnsAway reports whether the clients must be disconnected now. The driver calls it after the machine's events, and
// regularly while the server does not serve.
func (w *ClientWait) TurnsAway(m *Machine, now time.Duration) bool {
	if m.serving {
		if !w.wasCutOff {
			w.cutOffSince = now
		}
		w.wasCutOff = m.IsCutOff()
		w.isLeftOut = false
		w.isOver = false
		return false
	}
	if w.isOver || !m.hasServed {
		return false
	}
	if !w.isLeftOut {
		w.leftOutSince = now
	}
	w.isLeftOut = m.isLeftOut()
	treeMayBeWrong := m.fence != nil || m.halted || m.needSnapshot
	hasWaited := w.wasCutOff && now-w.cutOffSince >= w.MaxWait
	w.isOver = treeMayBeWrong || hasWaited || w.isLeftOut && now-w.leftOutSince >= leftOutPeerTimeouts*w.PeerTimeout
	return w.isOver
}

// isLeftOut reports whether other servers have a leader that this one cannot reach, that keeps rejecting it, or that it
// does not even try to join, as when its disk hangs.
func (m *Machine) isLeftOut() bool {
	if m.isExcluded() {
		return true
	}
	for _, n := range m.peers {
		if n == nil || n.State == peermsg.Looking || n.Leader == wire.Nobody || n.Leader == m.o.Self {
			continue
		}
		if _, linked := m.peers[n.Leader]; !linked || !m.hasRole() || m.failedAttempts >= maxRejections {
			return true
		}
	}
	return false
}
