package node

import (
	"time"

	"troupe/cluster/quorum"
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

	reviewedAt       time.Duration // the last call of RefusesNewSessions
	holdsNewSessions bool
	hasLostLeader    bool
	lostLeaderAt     time.Duration
	relinksUntil     time.Duration // the server has been away, and its links may take this long to return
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

// RefusesNewSessions reports whether new sessions must stop waiting for a leader now, until the server serves again. They wait
// only while it has a prospect of one, because their clients lose nothing by trying another server. The driver calls it after
// TurnsAway, and when a link has ended.
func (w *ClientWait) RefusesNewSessions(m *Machine, c quorum.Config, now time.Duration) bool {
	relinkTime := leftOutPeerTimeouts * w.PeerTimeout
	if wasFrozen := now-w.reviewedAt > max(w.PeerTimeout, m.o.ProbeInterval*9/8); wasFrozen && w.holdsNewSessions {
		w.relinksUntil = now + relinkTime
	}
	w.reviewedAt = now
	if m.serving {
		w.holdsNewSessions = true
		w.hasLostLeader = false
		return false
	}
	if !w.holdsNewSessions {
		return false
	}
	if !w.hasLostLeader {
		w.hasLostLeader = true
		w.lostLeaderAt = now
		// A role that ends before the wait for silent links does has heard from a peer, so the network is back.
		if w.wasCutOff && now-w.cutOffSince < w.MaxWait-w.PeerTimeout*3/2 {
			w.relinksUntil = now + relinkTime
		}
	}
	w.holdsNewSessions = w.hasProspect(m, c, now)
	return !w.holdsNewSessions
}

// hasProspect reports whether a server that has lost its leader is likely to have one soon.
func (w *ClientWait) hasProspect(m *Machine, c quorum.Config, now time.Duration) bool {
	switch {
	case w.isOver, m.shuttingDown:
		return false
	case now < w.relinksUntil:
		return true
	case now-w.lostLeaderAt >= max(w.MaxWait, leftOutPeerTimeouts*w.PeerTimeout):
		return false
	case w.isLeftOut && now-w.leftOutSince >= w.PeerTimeout: // the others have had the time to notice that their leader is gone
		return false
	}
	voters := map[wire.ServerID]bool{m.o.Self: true}
	for id, n := range m.peers {
		voters[id] = n == nil || !n.LostLog
	}
	return m.hasRole() || c.Quorum().IsQuorum(voters)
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
