package node

import (
	"time"

	"troupe/wire/peermsg"
)

// How long a measurement counts in elections.
const (
	// A failed bandwidth probe matters only for the election that the probe causes, because the sender may be the slow one.
	failedProbeCounts = 10 * time.Second
	// A step-down counts until every slow voter has had its turn, but not forever: one day all servers would be slow.
	slowStepDownCounts = 10 * time.Minute
)

// maxFailedJoins is how many leaders in a row may fail before a slow server competes again. Its elector cannot see a broken
// link between two other voters, which may leave them no quorum without the slow server's longer log.
const maxFailedJoins = 5

// slowness is what has been measured about this server's links and disk. The times are uptimes.
//
// To pass a probe does not cancel a step-down, because a probe measures only one direction of the links.
type slowness struct {
	failedProbeUntil time.Duration
	steppedDownUntil time.Duration
	failedJoins      int // consecutive attempts to follow that ended before serving
}

// OnBandwidthProbe reports whether this server has passed the latest probe of a leader with slow links (zab.ProbeLinks). A
// receiver has not passed while it waits for the bytes. The sender has passed if it has reached any server.
func (m *Machine) OnBandwidthProbe(passed bool) {
	m.failedProbeUntil = 0
	if !passed {
		m.failedProbeUntil = m.uptime + failedProbeCounts
	}
}

// updateSlowness is called when a role ends.
func (m *Machine) updateSlowness(cause peermsg.LeaveCause) {
	wasLeader := m.leader == m.o.Self
	if wasLeader || m.serving {
		m.failedJoins = 0
	} else {
		m.failedJoins++
	}
	leaderWasSlow := cause == peermsg.LeaveSlowLinks || cause == peermsg.LeaveSlowDisk
	if wasLeader && leaderWasSlow {
		m.steppedDownUntil = m.uptime + slowStepDownCounts
	}
}

func (m *Machine) isSlow() bool {
	return m.failedJoins < maxFailedJoins && m.uptime < max(m.failedProbeUntil, m.steppedDownUntil)
}
