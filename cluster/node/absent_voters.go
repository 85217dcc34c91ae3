package node

import (
	"slices"

	"troupe/wire"
)

// absentVoters tracks the voters without which an election has gone on, although they may have writes that the leader lacks.
// They are stored at once, so that no restart loses the warning. Servers rarely start at the same moment, so the warning
// itself waits until this server has run for InitTimeout.
type absentVoters struct {
	unannounced []wire.ServerID
}

// recordAbsent stores the absent voters of an election. A self-managed ensemble has asked all its servers before.
func (m *Machine) recordAbsent(absent []wire.ServerID) []Effect {
	absent = slices.DeleteFunc(slices.Clone(absent), func(id wire.ServerID) bool {
		_, linked := m.peers[id]
		return linked // the handshake has compared the data, and only a new link would end the warning
	})
	if len(absent) == 0 || m.o.SelfManaged {
		return nil
	}
	m.unannounced = slices.Compact(slices.Sorted(slices.Values(slices.Concat(m.unannounced, absent))))
	return append([]Effect{StoreAbsentVoters{absent}}, m.announceAbsent()...)
}

func (m *Machine) announceAbsent() []Effect {
	if len(m.unannounced) == 0 || m.uptime+2*m.o.ProbeInterval < m.o.InitTimeout {
		return nil
	}
	absent := m.unannounced
	m.unannounced = nil
	return []Effect{ReportAbsentVoters{absent}}
}
