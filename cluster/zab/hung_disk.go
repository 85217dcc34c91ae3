package zab

import (
	"time"

	"troupe/wire/peermsg"
)

// The other voters commit without the leader's disk: see slow_disk.go. But a learner that lags needs that disk, for the log
// or a snapshot. If the quorum in turn needs that learner, nothing is committed, and there is no successor to choose. The
// leader then steps down, provided that its own disk is the only one that is late: a hang of all disks causes no election.
// If the quorum does not need that learner, the leader transfers leadership under the same condition.

// hungDiskTimeout is how long the leader's disk may hang, if the ensemble waits for nothing else.
const hungDiskTimeout = 2 * time.Second

// noteDiskProgress restarts the clocks of the leader's disk. If all disks pause for 3 s and the leader's for 5 s, the
// leader's disk makes no progress for 5 s, but is behind the quorum for only 2 s.
func (l *Leader) noteDiskProgress() {
	progress := ownDiskProgress{l.pipeline.durable, l.synchronizer.currentStored}
	behindQuorum := l.pipeline.committed > l.pipeline.durable
	if !behindQuorum {
		l.disk.caughtUpAt = l.now
	}
	if l.reporter.diskFault != peermsg.DiskStalled {
		l.disk.responsiveAt = l.now
	}
	hasWork := behindQuorum || l.awaitsOwnDisk()
	if !hasWork || progress != l.disk.progress {
		l.disk.progress = progress
		l.disk.progressAt = l.now
	}
}

// diskBlocksQuorum reports whether the other voters could commit, if it were not for this server's disk.
func (l *Leader) diskBlocksQuorum() bool {
	return l.awaitsOwnDisk() && l.hasQuorum(false, l.awaitsLeader)
}

// awaitsOwnDisk reports whether the leader waits for a quorum, of which its own disk is not a part yet.
func (l *Leader) awaitsOwnDisk() bool {
	switch l.phase {
	case synchronizing:
		return !l.synchronizer.currentStored
	case broadcasting, steppingDown:
		return max(l.pipeline.durable, l.pipeline.committed) < l.pipeline.lastSealed()
	}
	return false
}

// awaitsLeader reports whether a learner has stored all that it was sent, and has got nothing else to do for some time.
func (l *Leader) awaitsLeader(n *learner) bool {
	if len(n.unacked) > 0 {
		return false
	}
	awaitsRead := n.stage == stageSyncing && n.source != fromMemory && l.now-n.lastHeardAt >= hungDiskTimeout
	return awaitsRead || n.stage >= stageSynced
}

// ownDiskHangsFor returns for how long the leader's disk has hung while the quorum's have not. Without writes, only the reported
// fault shows that. It has to last, because the followers report a hang of all disks a moment later.
func (l *Leader) ownDiskHangsFor() time.Duration {
	behindQuorumFor := l.now - max(l.disk.progressAt, l.disk.caughtUpAt)
	return max(behindQuorumFor, l.now-l.disk.responsiveAt)
}

// learnerAwaitsDisk reports whether a learner has waited for the leader's log or snapshot for some time. A snapshot that is still
// being sent keeps the leader, because a successor would have to begin again, and so do the learners in the queue behind it.
func (l *Leader) learnerAwaitsDisk() bool {
	awaitsSnapshot := false
	sendsSnapshot := false
	for _, n := range l.learners {
		hasWaited := l.now-n.readBeganAt >= hungDiskTimeout
		switch {
		case n.source == fromMemory, n.link.IsSilent:
		case n.source == fromLog && hasWaited:
			return true
		case n.source == fromSnapshot && hasWaited:
			awaitsSnapshot = true
			sendsSnapshot = sendsSnapshot || l.now-n.lastHeardAt < hungDiskTimeout
		}
	}
	return awaitsSnapshot && !sendsSnapshot
}
