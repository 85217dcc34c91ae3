package sim

import (
	"slices"

	"troupe/cluster/election"
	"troupe/cluster/handshake"
	"troupe/cluster/origin"
	"troupe/cluster/zab"
	"troupe/wire"
)

// onLinkUp and down handle the opening and closing of the link to a peer.
func (n *node) onLinkUp(peer wire.ServerID, s *stream) {
	if n.isStuck(linksPart, func() { n.onLinkUp(peer, s) }) {
		return
	}
	if n.streams[peer] != nil { // the handshake replaces a link whose end this server has missed
		if n.onLinkDown(peer); !n.alive {
			return
		}
	}
	n.tracef("up %d", peer)
	n.streams[peer] = s
	n.track(s)
	n.disk.absentVoters = slices.DeleteFunc(slices.Clone(n.disk.absentVoters), func(id wire.ServerID) bool { return id == peer })
	if n.view.Quorum.DiffersFromFile() { // the peer's file may have a missing address
		n.applyRules(n.view.Quorum)
	}
	other := s.pair.nodes[1-s.pair.side(n)]
	n.learnPeerData(other, peer)
	n.performNodeEffects(n.machine.PeerConnected(peer, s.processes[s.pair.side(other)], other.serving && other.leader != nil))
	if n.isRunningMember() && other.isRunningMember() && other.processID() == s.processes[s.pair.side(other)] {
		n.performNodeEffects(n.machine.OnLinkLineage(n.LocalState(), peer, other.announcedLineage()))
	}
	hello := s.hellos[s.pair.side(other)]
	announced := origin.FromHello(hello)
	if r := n.w.o.Recovery; r != nil && r.ElectsByQuorum {
		announced = origin.Announced{}
	}
	n.stepElector(election.PeerConnected{Peer: peer, Announced: announced, HasOtherVoters: handshake.HasOtherVoters(n.servers(), hello)})
}

func (n *node) onLinkDown(peer wire.ServerID) {
	if n.isStuck(linksPart, func() { n.onLinkDown(peer) }) {
		return
	}
	n.tracef("down %d", peer)
	n.streams[peer] = nil
	n.monitor.Forget(peer)
	n.machine.PeerDisconnected(peer)
	n.stepElector(election.PeerDisconnected{Peer: peer})
	n.stepRole(zab.PeerDisconnected{Peer: peer})
}
