package handshake

import (
	"fmt"
	"strings"

	"troupe/cluster/node"
	"troupe/cluster/origin"
	"troupe/wire/peermsg"
)

// A standalone server commits each record alone, so no quorum proves anything about its log. Its clones go on to use the
// same zxids. Suppose that a clone is made at 0x5 and boots. It expires the copied sessions up to 0x9, while the original
// takes writes up to 0x7. The clone's log is longer, and yet lacks those writes.
//
// Invariant: of two linked servers, the one with a standalone log has a prefix of the other's log, or the other way round,
// as far as the records that neither has trimmed can tell.

// checkStandaloneLogs refuses a link if one server has standalone records that the other lacks, and the other has gone on.
func checkStandaloneLogs(own LocalState, peer peermsg.Hello) (Verdict, error) {
	unrelated := fmt.Errorf("one of servers %d and %d has standalone data that the other's ensemble lacks", own.Hello.Server, peer.Server)
	if lacksStandaloneLog(own.Hello, peer) || lacksStandaloneLog(peer, own.Hello) {
		return UnrelatedData, unrelated
	}
	isMember := own.Hello.ClusterID != ""
	if peer.SplitBrainInfo == nil || isMember && !origin.FromHello(peer).IsStandalone() {
		return Accepted, nil
	}
	theirs := peer.SplitBrainInfo.StandaloneLog
	if theirs.LastRecordHash == 0 {
		return Accepted, nil
	}
	switch hash, err := own.RecordHash(theirs.Zxid); {
	case err != nil:
		return Unreadable, fmt.Errorf("cannot compare the log with that of server %d: %w", peer.Server, err)
	case hash == 0, hash == theirs.LastRecordHash:
		return Accepted, nil
	case isMember:
		return UnrelatedData, unrelated
	}
	return Forked, fmt.Errorf("the standalone data of servers %d and %d differ", own.Hello.Server, peer.Server)
}

// lacksStandaloneLog reports whether a member, a copy of one, or an import is known to lack what another server has of a standalone log. Both
// servers come to the same result, so both can tell their operators.
func lacksStandaloneLog(member, other peermsg.Hello) bool {
	if member.SplitBrainInfo == nil || other.SplitBrainInfo == nil || origin.FromHello(member).IsStandalone() {
		return false
	}
	history := member.SplitBrainInfo.EpochHistory
	last := other.StoredData.LastZxid
	grewFromImport := history.Import().Number != 0
	hasSameImport := grewFromImport && history.Import() == other.SplitBrainInfo.EpochHistory.Import()
	switch {
	case member.SplitBrainInfo.LastZxid == 0:
		return false
	case other.ClusterID == node.ImportedClusterID: // a backup of a standalone server has no record to compare
		return grewFromImport && !hasSameImport && last.Epoch() == history.Import().First && other.Restore.ID != ""
	case !origin.FromHello(other).IsStandalone():
		// A leader's snapshot has no cluster id yet, and epoch 0 has no tenure unless the data were imported.
		isCopyOfImport := other.ClusterID == "" && other.SplitBrainInfo.LastZxid != 0 && other.SplitBrainInfo.EpochHistory.TenureID(0) != 0
		neverImported := member.ClusterID != "" && !strings.HasPrefix(member.ClusterID, node.ImportedClusterID) && history.TenureID(0) == 0
		return isCopyOfImport && neverImported
	case member.ClusterID == node.ImportedClusterID && !hasSameImport: // no election decides between an import and live data
		return true
	}
	writer := history.TenureID(last.Epoch())
	hasOtherWriter := writer != 0 && writer != other.SplitBrainInfo.EpochHistory.TenureID(last.Epoch())
	return hasOtherWriter || history.WasDiscardedByLaterLeader(last)
}
