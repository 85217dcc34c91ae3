package origin

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Releases up to 0.11.0 do not store who has written a standalone log, and the first releases store no history at all.
// Nor does Apache ZooKeeper. This file compares such logs by their records, which works only while those are not trimmed.

// Records is what is known of a log's records.
type Records struct {
	// Fingerprint is zero unless the log has no cluster id, and has not changed since the server started.
	Fingerprint peermsg.LogFingerprint
	// FirstImportedZxid is where ZooKeeper's transaction log begins, if the data are imported and have one.
	FirstImportedZxid wire.Zxid
	// HashAtOthersEnd is the hash of this log's record at the zxid of the other log's Fingerprint, or 0.
	HashAtOthersEnd uint64
	// EpochEnds has the last record of each epoch that is not trimmed, newest first.
	EpochEnds []wire.Zxid
}

// RecordsOfImport returns what ZooKeeper's transaction log shows of imported data that end at last.
func RecordsOfImport(l peermsg.ImportedLog, last wire.Zxid) Records {
	if l.LastZxid != last { // a leader's snapshot has replaced the server's own import
		return Records{}
	}
	return Records{Fingerprint: peermsg.LogFingerprint{Zxid: last, LastRecordHash: l.LastTxnHash}, FirstImportedZxid: l.FirstZxid}
}

// find is Log.Find, by records alone.
func (r Records) find(other Log) Presence {
	z := other.CommittedZxid
	if i := slices.IndexFunc(r.EpochEnds, func(end wire.Zxid) bool { return end.Epoch() <= z.Epoch() }); i >= 0 && r.EpochEnds[i] < z {
		return Missing
	}
	theirs := other.Records.Fingerprint
	if r.Fingerprint.FirstRecordHash != 0 && theirs.FirstRecordHash != 0 && r.Fingerprint.FirstRecordHash != theirs.FirstRecordHash {
		return Missing
	}
	mine := r.HashAtOthersEnd
	if r.Fingerprint.Zxid == z {
		mine = r.Fingerprint.LastRecordHash
	}
	switch {
	case theirs.Zxid != z, theirs.LastRecordHash == 0, mine == 0:
		return Unproven
	case mine == theirs.LastRecordHash:
		return Found
	}
	return Missing
}

// comparesRecordsOf reports whether l is a peer's import whose log still has the zxid at which other ends. That peer compares the two
// records in each handshake, and refuses the link if they differ.
func (l Log) comparesRecordsOf(other Log) bool {
	theirs := other.Records.Fingerprint
	return theirs.LastRecordHash != 0 && l.Records.FirstImportedZxid != 0 && l.Records.FirstImportedZxid <= theirs.Zxid && theirs.Zxid <= l.LastZxid
}

// hasServedAlone reports whether a log without a cluster id is known to be that of a standalone server.
func (l Log) hasServedAlone() bool {
	imported := l.History.Import()
	switch {
	case !l.WasWrittenAlone(l.LastZxid):
		return false
	case l.Records.Fingerprint.FirstRecordHash != 0, l.Records.Fingerprint.LastRecordHash != 0:
		return true
	case l.History.WasKeptByLaterLeader(l.LastZxid): // a leader's snapshot has no record either
		return false
	case imported.Number != 0 && l.LastZxid > wire.MakeZxid(imported.First, 0): // release 0.10.0 sends no fingerprint of imported data
		return true
	}
	return l.Records.Fingerprint.Zxid != 0 && (imported.Number != 0 || len(l.Runs) > 0)
}

// IsLateClone reports whether a standalone log descends from an import, and an ensemble has grown from its original without
// it. No quorum then depends on the clone's records, so a shorter snapshot leaves it like any member that lags.
//
// Suppose that the clone ends at 0x200000005. If the member has 0x300000001, a leader has proposed that record, which it does
// only once a quorum has its whole log. A member that ends at 0x200000009 proves nothing: it may have the only other copy.
func IsLateClone(clone, member Log) bool {
	imported := clone.History.Import()
	switch {
	case imported.Number == 0, member.History.Import() != imported:
		return false
	case clone.LastZxid.Epoch() != imported.First: // it has records of a leader
		return false
	case !member.History.WasKeptByLaterLeader(clone.LastZxid):
		return false
	}
	return member.LastZxid.Epoch() > imported.First
}
