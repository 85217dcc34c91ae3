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
// Invariant: of two linked servers with standalone logs, one log contains the other. A member links to a standalone log unless
// its history is known to lack that log; the learner's gate in package zab keeps a copy if that is unproven.

// checkStandaloneLogs refuses a link if one server has committed records alone that the other would discard.
func checkStandaloneLogs(own LocalState, peer peermsg.Hello) (Verdict, error) {
	if own.Hello.SplitBrainInfo == nil || peer.SplitBrainInfo == nil {
		return Accepted, nil
	}
	mine := logOf(own.Hello)
	mine.Records.FirstImportedZxid = 0 // this is that comparison
	theirs := logOf(peer)
	var err error
	switch end := theirs.Records.Fingerprint; {
	case end.LastRecordHash == 0:
	case theirs.IsStandalone:
		mine.Records.HashAtOthersEnd, err = own.RecordHash(end.Zxid)
	case isStandaloneImport(peer):
		mine.Records.HashAtOthersEnd = own.ImportedTxnHash(end.Zxid)
	}
	if err != nil {
		return Unreadable, fmt.Errorf("cannot compare the log with that of server %d: %w", peer.Server, err)
	}
	// A leader's copy of an import has that leader's history, and is compared as a member is.
	bothImported := isStandaloneImport(own.Hello) && isStandaloneImport(peer) && len(mine.History)+len(theirs.History) == 0
	switch relation := origin.Compare(mine, theirs); {
	case bothImported && relation == origin.Incomparable && mine.LastZxid == theirs.LastZxid:
		// An exported snapshot has no log. The leader compares the digests of the two trees instead.
	case bothImported, mine.IsStandalone && theirs.IsStandalone:
		if relation.MayLoseWrites() {
			return Forked, fmt.Errorf("the standalone data of servers %d and %d differ", own.Hello.Server, peer.Server)
		}
	case wouldDiscard(mine, theirs), wouldDiscard(theirs, mine), beganApart(own.Hello, peer), beganApart(peer, own.Hello):
		return UnrelatedData, fmt.Errorf("one of servers %d and %d has standalone data that the other's ensemble lacks", own.Hello.Server, peer.Server)
	}
	return Accepted, nil
}

// logOf returns the log of a Hello's sender. Its commit point covers only what the server has committed alone: for the records of
// a leader, Zab's quorums decide.
func logOf(h peermsg.Hello) origin.Log {
	l := origin.LogOf(*h.SplitBrainInfo)
	l.IsStandalone = false
	switch {
	case isStandaloneImport(h):
		l.Records = origin.RecordsOfImport(h.SplitBrainInfo.ImportedLog, l.LastZxid)
		return l.At(l.LastZxid)
	case origin.FromHello(h).IsStandalone() && l.WasWrittenAlone(l.LastZxid):
		return l.AsStandalone()
	}
	return l.At(0)
}

// isStandaloneImport reports whether a server has the files of a standalone ZooKeeper, and no record since.
func isStandaloneImport(h peermsg.Hello) bool {
	return h.ClusterID == node.ImportedClusterID && origin.IsStandaloneImport(h.SplitBrainInfo.EpochHistory, h.SplitBrainInfo.LastZxid)
}

// wouldDiscard reports whether a member, a copy of one, or an import is known to lack what another log has committed.
func wouldDiscard(member, other origin.Log) bool {
	return !member.IsStandalone && member.LastZxid != 0 && member.Continued().Find(other) == origin.Missing
}

// beganApart reports whether only one of two servers has a backup or an import. No election decides between that and live data.
func beganApart(member, other peermsg.Hello) bool {
	history := member.SplitBrainInfo.EpochHistory
	grewFromImport := history.Import().Number != 0
	hasSameImport := grewFromImport && history.Import() == other.SplitBrainInfo.EpochHistory.Import()
	switch {
	case member.SplitBrainInfo.LastZxid == 0, origin.FromHello(member).IsStandalone(), hasSameImport:
		return false
	case other.ClusterID == node.ImportedClusterID: // a backup of a standalone server has no record to compare
		return grewFromImport && other.StoredData.LastZxid.Epoch() == history.Import().First && other.Restore.ID != ""
	case origin.FromHello(other).IsStandalone():
		return member.ClusterID == node.ImportedClusterID
	}
	// A leader's snapshot has no cluster id yet, and epoch 0 has no tenure unless the data were imported.
	isCopyOfImport := other.ClusterID == "" && other.SplitBrainInfo.LastZxid != 0 && other.SplitBrainInfo.EpochHistory.TenureID(0) != 0
	neverImported := member.ClusterID != "" && !strings.HasPrefix(member.ClusterID, node.ImportedClusterID) && history.TenureID(0) == 0
	return isCopyOfImport && neverImported
}
