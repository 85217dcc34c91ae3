package zab

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// A server with damaged, lost or hung files may still serve from memory, but could not vote after a restart. The leader
// collects such faults and passes them on, so that every server can judge the ensemble's health.

// DiskFault tells the leader or follower the present fault of this server's disk.
type DiskFault struct{ Fault peermsg.DiskFault }

// SnapshotUnreadable tells the leader that it cannot read the snapshot that a learner needs.
type SnapshotUnreadable struct{}

func (DiskFault) event()          {}
func (SnapshotUnreadable) event() {}

// reportFaults sends this server's disk fault and broken links to the leader, if they have changed and the leader can
// read the message.
func (f *Follower) reportFaults(out []Effect) []Effect {
	unchanged := f.faults.disk == f.reportedFaults.disk && slices.Equal(f.faults.unlinked, f.reportedFaults.unlinked)
	if unchanged || !f.leaderAnswered || f.options.LeaderClusterVersion < schema.ClusterVersionDiskReport {
		return out
	}
	f.reportedFaults = f.faults
	m := &peermsg.DiskReport{JoinAttemptID: f.options.JoinID}
	for _, peer := range f.faults.unlinked {
		m.Faults = append(m.Faults, peermsg.ServerDiskFault{Server: f.options.Self, Fault: peermsg.LinkDown, Peer: peer})
	}
	m.Faults = append(m.Faults, peermsg.ServerDiskFault{Server: f.options.Self, Fault: f.faults.disk})
	return append(out, Send{f.options.Leader, m})
}

// ownFaults is what a learner reports about itself.
type ownFaults struct {
	disk     peermsg.DiskFault
	unlinked []wire.ServerID
}

// setDiskFault stores a fault in the given field of the leader or of a learner.
func (p *progressReporter) setDiskFault(field *peermsg.DiskFault, fault peermsg.DiskFault) {
	p.reportDue = p.reportDue || *field != fault
	*field = fault
}

// diskFaults lists the faults of the leader and its learners, and the broken links between those.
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
	return append(all, p.brokenLinks()...)
}

// bestSuccessor returns the most up-to-date serving voter whose disk has no fault, or nil.
func (l *Leader) bestSuccessor() *learner {
	var best *learner
	for _, id := range l.joinOrder {
		n := l.learners[id]
		if n.stage != stageServing || n.diskFault != peermsg.DiskOK || !l.config.MayLead(id) {
			continue
		}
		if best == nil || n.acked > best.acked {
			best = n
		}
	}
	return best
}

// onSnapshotUnreadable transfers leadership to a voter that can send a snapshot, if there is one.
func (l *Leader) onSnapshotUnreadable(out []Effect) []Effect {
	if best := l.bestSuccessor(); best != nil && l.reconfig.change == nil {
		return l.transferTo(best.id, peermsg.LeaveHandover, out)
	}
	return out
}
