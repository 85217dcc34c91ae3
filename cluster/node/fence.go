package node

import (
	"troupe/cluster/zab"
	"troupe/wire/peermsg"
)

// Fence says why a server must not serve. Peer describes the server that it yields to.
type Fence struct {
	Self      peermsg.SplitBrainInfo
	Peer      *peermsg.SplitBrainInfo
	Duplicate bool // Peer is another process of the same member
}

// Fence stops this server's leader or follower role, and prevents it from starting another. The data stay untouched.
func (m *Machine) Fence(f Fence) []Effect {
	if m.fence != nil || m.shuttingDown {
		return nil
	}
	m.fence = &f
	if m.hasRole() {
		return []Effect{ResignLeadership{}, StopRole{}}
	}
	return append([]Effect{ResignLeadership{}}, m.completeFence()...)
}

// completeFence completes a fence once no role is running. A fenced server does not serve reads either, since its tree is not
// the ensemble's.
func (m *Machine) completeFence() (out []Effect) {
	if m.reading {
		m.reading = false
		out = append(out, EndReadOnlyMode{})
	}
	h := ReportFenced{Fence: *m.fence}
	for _, j := range m.queued {
		h.JoinRejections = append(h.JoinRejections, zab.NotLeaderReply(j.From, j.Info))
	}
	m.halted = true
	m.queued = nil
	if m.fence.Duplicate {
		out = append(out, DropLinks{})
	}
	return append(out, h)
}
