package node

import (
	"troupe/cluster/origin"
	"troupe/cluster/zab"
	"troupe/wire/peermsg"
)

// A static ensemble waits only initLimit for unreachable voters, so it can bootstrap empty while a server with data is
// down. If that server returns before anything was written, the others may in fact have lost their disks. They reset
// their epochs, so that their votes do not count unless the operator sets trustEmptyServers.

// emptyState is the state of a server with an empty log, whose ensemble may have to bootstrap.
type emptyState struct {
	disk         zab.DiskState   // the persistent state when the last election started
	hasServed    bool            // this process has served clients, and has not reset its epochs since
	peerClusters map[string]bool // cluster ids of the data that other servers have
}

// MayBootstrap reports whether this server could bootstrap a new ensemble: it is in an election, has no data, and has
// not served clients.
func (m *Machine) MayBootstrap() bool { return m.looking && !m.hasServed && m.disk.LastZxid == 0 }

// PeerHasData records that a peer has data with the given cluster id. older is true if those data predate this server's
// bootstrap, which suggests that this server has lost its own data. The host must tell the elector before it performs
// the effects.
func (m *Machine) PeerHasData(clusterID string) (older bool, out []Effect) {
	older = m.disk.IsNewerThanDataOf(clusterID)
	m.peerClusters[clusterID] = true
	if !older || !m.looking {
		return older, nil
	}
	out = m.checkAgainstPeers()
	return true, append(out, ReloadDiskState{m.disk})
}

// ProbeFindsData reports whether the answer to a probe shows a voter with an ensemble's data, for which a bootstrap must
// wait. Such a voter sends no Hello if its log has another address for this server.
func (m *Machine) ProbeFindsData(f LocalState, address string, peer *peermsg.SplitBrainInfo) bool {
	if peer == nil || m.o.SelfManaged || !m.MayBootstrap() {
		return false
	}
	isListedVoter := peer.Server != m.o.Self && f.Config.IsVoter(peer.Server) && f.Addresses[peer.Server] == address
	return isListedVoter && peer.ClusterID != "" && peer.LastZxid != 0
}

// checkAgainstPeers resets the epochs if another server's data predate this server's empty bootstrap, and decides
// whether reads may be served.
func (m *Machine) checkAgainstPeers() (out []Effect) {
	for ensemble := range m.peerClusters {
		enteredEpoch := m.disk.LogIntact || m.disk.CurrentEpoch != 0
		if enteredEpoch && m.disk.IsNewerThanDataOf(ensemble) {
			m.disk.ResetEpochs()
			m.hasServed = false
			out = []Effect{ResetEpochs{}}
		}
	}
	o := originOf(m.disk)
	m.readable = !o.LostLog && !m.needSnapshot && o.Kind != origin.Recovered
	return out
}
