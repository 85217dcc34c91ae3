package election

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// After 'troupe ensemble recover', a quorum of the new voters need not include a disk with the last acknowledged write.
// Suppose that the disks of servers 1, 2 and 3 are left of five, and that only server 3 has that write: servers 1 and 2
// must not elect one of themselves. So a recovered disk (StartElection.RecoveryIsPending) is a candidate only once it has
// been compared with every voter's. A server that has copied the winner's data needs no such rule.

// hasNewestDisk reports whether all voters have reported their log positions, and no server's log ends later than this one's.
func (e *Elector) hasNewestDisk() bool {
	isNewer := func(id wire.ServerID) bool {
		n := e.peers[id]
		return n != nil && n.LastZxid > e.ownNotification.LastZxid
	}
	return !slices.ContainsFunc(e.config.AllVoters(), e.isSilent) && !slices.ContainsFunc(e.peerOrder, isNewer)
}

// lacksRecoveredData reports whether a candidate's log ends before this server's recovered data. A candidate that
// was empty would step down for this server, even after it has copied them.
func (e *Elector) lacksRecoveredData(candidate peermsg.LogPosition) bool {
	isWorse := candidate.LostLog || candidate.LastZxid < e.ownNotification.LastZxid
	return e.recoveryIsPending && isWorse
}
