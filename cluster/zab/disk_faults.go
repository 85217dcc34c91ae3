package zab

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// A server with damaged, lost or hung files may still serve from memory, but could not vote after a restart. The leader
// collects such faults and passes them on, so that every server can judge the ensemble's health.

// DiskFault tells the leader or follower the present fault of this server's disk.
type DiskFault struct{ Fault peermsg.DiskFault }

// SnapshotUnreadable tells the leader that it cannot read the snapshot that a learner needs.
type SnapshotUnreadable struct{}

func (DiskFault) event()          {}
func (SnapshotUnreadable) event() {}

// reportDiskFault sends this server's fault to the leader, if it has changed and the leader can read the message.
func (f *Follower) reportDiskFault(fault peermsg.DiskFault, out []Effect) []Effect {
	m := &peermsg.DiskReport{JoinAttemptID: f.options.JoinID, Faults: []peermsg.ServerDiskFault{{Server: f.options.Self, Fault: fault}}}
	if fault == f.reportedDiskFault || !f.leaderAnswered || f.options.LeaderClusterVersion < peermsg.MinClusterVersion(m) {
		return out
	}
	f.reportedDiskFault = fault
	return append(out, Send{f.options.Leader, m})
}

// setDiskFault stores a fault in the given field of the leader or of a learner.
func (p *progressReporter) setDiskFault(field *peermsg.DiskFault, fault peermsg.DiskFault) {
	p.diskFaultChanged = p.diskFaultChanged || *field != fault
	*field = fault
}

// diskFaults lists the faults of the leader and its learners.
func (p *progressReporter) diskFaults() (all []peermsg.ServerDiskFault) {
	add := func(id wire.ServerID, fault peermsg.DiskFault) {
		if fault != peermsg.DiskOK {
			all = append(all, peermsg.ServerDiskFault{Server: id, Fault: fault})
		}
	}
	add(p.o.Self, p.diskFault)
	members := p.config.AllServers()
	for _, id := range p.joinOrder {
		if slices.Contains(members, id) {
			add(id, p.learners[id].diskFault)
		} else {
			add(id, peermsg.NotAMember)
		}
	}
	return all
}

// bestSuccessor returns the most up-to-date serving voter whose disk has no fault, or nil.
func (l *Leader) bestSuccessor() *learner {
	var best *learner
	for _, id := range l.joinOrder {
		n := l.learners[id]
		if n.stage == stageServing && n.diskFault == peermsg.DiskOK && l.config.MayLead(id) && (best == nil || n.acked > best.acked) {
			best = n
		}
	}
	return best
}

// onSnapshotUnreadable transfers leadership to a voter that can send a snapshot, if there is one.
func (l *Leader) onSnapshotUnreadable(out []Effect) []Effect {
	if best := l.bestSuccessor(); best != nil && l.reconfig.change == nil {
		return l.transferTo(best.id, out)
	}
	return out
}
