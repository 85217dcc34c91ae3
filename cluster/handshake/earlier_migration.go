package handshake

import (
	"strings"

	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// An ensemble begins from a quorum's imports, in an epoch that none of those ZooKeeper servers has accepted. Suppose that the
// imports end at 0x100000009, and the ensemble begins in epoch 2. ZooKeeper can enter an epoch 2 of its own only with one of
// those servers, and so only afterwards. An import of that epoch therefore belongs to a later migration.
//
// A member that has missed the return to ZooKeeper would win the election against such imports. So it gets no link. An
// ensemble that serves has a quorum without them, and its leader takes them in; the learner's gate keeps a copy.

// IsFromEarlierMigration reports whether a server without a leader has the tree of a migration that the other's has followed.
func IsFromEarlierMigration(member, other peermsg.Hello) bool {
	if !member.Leaderless || !beganWithZooKeeper(member) || !beganWithZooKeeper(other) {
		return false
	}
	history := member.SplitBrainInfo.EpochHistory
	isSameEnsemble := member.ClusterID == other.ClusterID && member.ClusterID != node.ImportedClusterID
	if _, hasBegun := history.Start(); !hasBegun || isSameEnsemble {
		return false
	}
	return importedEpoch(other.SplitBrainInfo) >= history[0].First
}

func beganWithZooKeeper(h peermsg.Hello) bool {
	return strings.HasPrefix(h.ClusterID, node.ImportedClusterID) && h.SplitBrainInfo != nil && h.Restore.ID == "" && h.Recovery() == nil
}

// importedEpoch returns ZooKeeper's epoch at the import from which a server's data descend, or 0 if it is not known.
func importedEpoch(info *peermsg.SplitBrainInfo) wire.Epoch {
	switch {
	case len(info.EpochHistory) == 0:
		return info.ImportedEpoch
	case info.EpochHistory.MayBeTrimmed():
		return 0
	}
	start, _ := info.EpochHistory.Start() // 0 if it is not known
	return start.Epoch()
}
