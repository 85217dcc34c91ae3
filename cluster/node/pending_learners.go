package node

import (
	"slices"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// pendingLearners queues the FollowerInfo messages that arrive before this server has a role.
type pendingLearners struct {
	queued          []PendingLearner
	lastJoinAttempt peermsg.JoinAttemptID // id of this server's last attempt to join a leader
}

// PendingLearner is a server that asks to follow this one.
type PendingLearner struct {
	From wire.ServerID
	Info *peermsg.FollowerInfo
}

// NextJoinID returns the id of this server's next attempt to follow a leader. The ids increase across restarts, because
// they derive from wall, the Unix time in nanoseconds.
func (m *Machine) NextJoinID(leader wire.ServerID, wall int64) peermsg.JoinAttemptID {
	m.lastJoinAttempt = peermsg.NewJoinAttemptID(m.o.Self, leader, max(m.lastJoinAttempt+1<<8, peermsg.JoinAttemptID(wall)))
	return m.lastJoinAttempt
}

// Received handles a peer's message. It returns whether the host must pass the message on to the leader or follower,
// and a reply to send at once, or nil.
func (m *Machine) Received(from wire.ServerID, message peermsg.PeerMessage) (pass bool, answer *zab.Send) {
	switch q := message.(type) {
	case *peermsg.Notification: // notifications go to the elector
		m.peers[from] = q
		return false, nil
	case *peermsg.Leave:
		if q.JoinAttemptID.IsForLearnerAndLeader(from, m.o.Self) {
			// The sender withdraws its join requests. A Leave in the other direction would only end this server's own
			// attempt to follow the sender.
			m.queued = slices.DeleteFunc(m.queued, func(j PendingLearner) bool { return j.From == from && j.Info.JoinAttemptID <= q.JoinAttemptID })
		}
	case *peermsg.FollowerInfo:
		switch {
		case m.hasRole():
		case m.halted:
			no := zab.NotLeaderReply(from, q)
			return false, &no
		default:
			m.release(from)
			m.queued = append(m.queued, PendingLearner{from, q})
			return false, nil
		}
	}
	return m.hasRole(), nil
}

// PeerConnected says that the link to another server is up. processID identifies the process at its other end, and leads
// is true if that process led the ensemble during the handshake.
func (m *Machine) PeerConnected(peer wire.ServerID, processID uint64, leads bool) []Effect {
	m.peers[peer] = nil
	m.peerProcesses[peer] = processID
	delete(m.differentData, peer)
	m.unannounced = slices.DeleteFunc(m.unannounced, func(id wire.ServerID) bool { return id == peer })
	return m.onMemberLinked(peer, leads)
}

// PeerDisconnected says that another server cannot be reached any more.
func (m *Machine) PeerDisconnected(peer wire.ServerID) {
	delete(m.peers, peer)
	delete(m.peerProcesses, peer)
	delete(m.queried, peer)
	delete(m.peerConfigs, peer)
	m.recheckAddresses()
	m.release(peer)
}

// LastNotification returns the last notification of a linked server, or nil.
func (m *Machine) LastNotification(peer wire.ServerID) *peermsg.Notification { return m.peers[peer] }

func (m *Machine) release(peer wire.ServerID) {
	m.queued = slices.DeleteFunc(m.queued, func(j PendingLearner) bool { return j.From == peer })
}
