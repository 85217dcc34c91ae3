package node

import (
	"troupe/cluster/quorum"
	"troupe/cluster/silence"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// SilenceRole returns what the server's silence.Monitor has to know, given the latest membership.
func (m *Machine) SilenceRole(config quorum.Config) silence.Role {
	r := silence.Role{Leader: m.leader, Config: config, IsObsolete: m.shuttingDown || m.fence != nil}
	for _, n := range m.peers {
		hasLeader := n != nil && n.State != peermsg.Looking && n.Leader != wire.Nobody
		if hasLeader && n.Leader != m.leader {
			r.IsObsolete = true
		}
	}
	return r
}

// OnSilence takes the state of the server's silence.Monitor. The driver calls it when that has changed, and after the
// machine's other events. It reports whether the clients must be told of a change of IsCutOff. They are not told when the role
// ends, so that their wait goes on.
func (m *Machine) OnSilence(s silence.State) (tellClients bool) {
	was := m.silence.IsCutOff
	m.silence = s
	m.silence.IsCutOff = s.IsCutOff && m.serving
	return m.serving && s.IsCutOff != was
}

// IsCutOff reports whether the server serves clients, although it hears no quorum or no leader.
func (m *Machine) IsCutOff() bool { return m.serving && m.silence.IsCutOff }
