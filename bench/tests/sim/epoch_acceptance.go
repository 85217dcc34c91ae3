package sim

import (
	"troupe/cluster/zab"
	"troupe/wire"
)

// A leader may use an epoch only once a quorum has durably accepted it. If it counted its own acceptance before the fsync,
// it could crash, forget the epoch, and help a second leader to the same one. That leader can then truncate committed
// records, as cluster/zab/forgotten_epoch_test.go shows. It takes too many coincidences for random faults, so the cause is
// checked instead.

// checkEpochAccepted is called when a leader begins an epoch, after discovery or a rollover.
func (w *world) checkEpochAccepted(leader *node, f zab.SetEpochHistory) {
	epoch := f.History[len(f.History)-1].First
	if leader.disk.accepted >= epoch || leader.canReconfigure() { // only the leader knows the quorum during a reconfiguration
		return
	}
	if !w.othersFormQuorum(leader, func(n *node) bool { return n.highestAccepted >= epoch }) {
		w.fail(OneLeader, "%v begins epoch %d before a quorum has durably accepted it", leader, epoch)
	}
}

// checkEpochEntered is called when a leader serves in an epoch. That commits its whole log, which later elections preserve
// only if a quorum has durably made the epoch its current one.
func (w *world) checkEpochEntered(leader *node, epoch wire.Epoch) {
	isRollover := epoch != leader.discoveredEpoch
	if isRollover || leader.disk.current >= epoch || leader.canReconfigure() {
		return
	}
	if !w.othersFormQuorum(leader, func(n *node) bool { return n.highestCurrent >= epoch }) {
		w.fail(PrimaryIntegrity, "%v serves in epoch %d before a quorum has durably entered it", leader, epoch)
	}
}

// othersFormQuorum reports whether the servers that satisfy test are a quorum without the leader.
func (w *world) othersFormQuorum(leader *node, test func(*node) bool) bool {
	votes := make(map[wire.ServerID]bool)
	for _, n := range w.nodes {
		if n != leader && test(n) {
			votes[n.id] = true
		}
	}
	return leader.servers().WithoutFormerConfigs().Quorum().IsQuorum(votes)
}

// acceptsEpochEarly reports whether a leader takes its acceptance of an epoch for durable as soon as it is queued.
func (m PlantedBug) acceptsEpochEarly(n *node) bool {
	switch {
	case n.leader == nil:
		return false
	case n.serving:
		return m == RollOverBeforeFsync
	}
	return m == BeginEpochBeforeFsync
}
