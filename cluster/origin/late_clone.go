package origin

import (
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Log is the end of a log, and the tenures that have written it.
type Log struct {
	History  peermsg.EpochHistory
	LastZxid wire.Zxid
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
