package node

import "time"

// candidacyPause is how long a server that has stepped down does not stand for election.
const candidacyPause = 2 * time.Second

// StepDownIfLeader steps down gracefully if this server is the leader, and makes it ineligible for candidacyPause.
// standalone is true if there is no other server.
func (m *Machine) StepDownIfLeader(standalone bool) []Effect {
	if m.leader != m.o.Self || m.shuttingDown || standalone {
		return nil
	}
	return []Effect{StopRole{Handover: true}, m.suspendCandidacy()}
}

// StepDown makes this server ineligible for candidacyPause, because another server has requested leadership.
func (m *Machine) StepDown(standalone bool) []Effect {
	if m.leader == m.o.Self {
		return m.StepDownIfLeader(standalone)
	}
	return []Effect{m.suspendCandidacy()}
}

// deferToSnapshotSource makes a server ineligible for a while, once, if it has just installed a snapshot and
// trustEmptyServers lets it vote. A snapshot has no cluster id. So if two such servers link to each other before they link
// to the snapshot's source, they would assign a new id, and then reject the source.
func (m *Machine) deferToSnapshotSource() []Effect {
	d := &m.disk
	hasOnlySnapshot := d.LastZxid != 0 && d.ClusterID == "" && !d.LogIntact && !d.Imported
	if !d.TrustEmptyServers || !hasOnlySnapshot || m.deferredToSource {
		return nil
	}
	m.deferredToSource = true
	return []Effect{m.suspendCandidacy()}
}

func (m *Machine) suspendCandidacy() Effect {
	m.candidacySuspended = true
	return SuspendCandidacy{candidacyPause}
}

// ResumeCandidacy makes this server eligible again after a step-down, and restarts the election if there is no leader
// yet.
func (m *Machine) ResumeCandidacy() []Effect {
	if !m.candidacySuspended {
		return nil
	}
	m.candidacySuspended = false
	return m.restartIfIdle()
}

// Shutdown ends the leader or follower role gracefully, so that another server can take over, and then stops this
// server.
func (m *Machine) Shutdown() []Effect {
	m.shuttingDown = true
	if m.hasRole() {
		return []Effect{StopRole{Handover: true}}
	}
	return m.leave(nil)
}

func (m *Machine) leave(out []Effect) []Effect {
	if m.stopped {
		return out
	}
	m.stopped = true
	return append(out, CloseLinksAndStop{})
}
