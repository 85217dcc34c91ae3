package peermsg

import (
	"slices"

	"troupe/wire"
)

// Epoch numbers do not identify a history. If a server comes back with an old copy of its disk, and forms a quorum with
// others that also lack the latest epochs, epochs and zxids are used a second time. So each leader draws a random
// number when it is elected, and servers store these numbers with their logs.

// LeaderTenure is the period in which one server leads. It covers the epochs from First up to the next tenure.
type LeaderTenure struct {
	First  wire.Epoch
	Number uint64 // random id of the tenure; 0 if unknown
}

// EpochHistory lists the leader tenures that produced a log's records, oldest first. The oldest ones may be missing. A
// tenure may be preceded by a marker entry with the same first epoch, whose Number field holds the last zxid before
// that tenure.
type EpochHistory []LeaderTenure

// An election takes two entries.
const (
	// maxTenures is the maximum number of entries in an EpochHistory. Servers repeat it as JSON in each Hello:
	// twice, after a recovery. So much fits in MaxHelloBytes.
	maxTenures = 512
	// recentTenures is the number of entries in the result of Recent.
	recentTenures = 128
)

// Recent returns the end of the history, for a SplitBrainInfo, which members exchange as JSON every few seconds, and for backups.
func (h EpochHistory) Recent() EpochHistory { return h[max(0, len(h)-recentTenures):] }

// MayBeTrimmed reports whether a result of Recent may lack the oldest tenures.
func (h EpochHistory) MayBeTrimmed() bool { return len(h) >= recentTenures }

// Start returns the last zxid that precedes the oldest known tenure.
func (h EpochHistory) Start() (last wire.Zxid, known bool) {
	if len(h) == 0 || h[0].First == 0 {
		return 0, false
	}
	return h.LastKeptUpTo(h[0].First - 1)
}

// Append returns the history with t appended. t replaces the tenures from its first epoch on.
func (h EpochHistory) Append(t LeaderTenure) EpochHistory {
	for len(h) > 0 && h[len(h)-1].First >= t.First {
		h = h[:len(h)-1]
	}
	return h.add(t)
}

func (h EpochHistory) add(t LeaderTenure) EpochHistory {
	return append(slices.Clone(h[max(0, len(h)+1-maxTenures):]), t)
}

// AppendAfter is like Append, but also records the last zxid from which the tenure t continues.
func (h EpochHistory) AppendAfter(last wire.Zxid, t LeaderTenure) EpochHistory {
	return h.Append(LeaderTenure{t.First, uint64(last)}).add(t)
}

// WasDiscardedByLaterLeader reports whether a later leader has discarded the record at z, because its tenure is known
// to continue from an earlier zxid. The log itself cannot show that once it is trimmed.
func (h EpochHistory) WasDiscardedByLaterLeader(z wire.Zxid) bool {
	last, known := h.LastKeptUpTo(z.Epoch())
	return known && last < z
}

// WasKeptByLaterLeader reports whether a later tenure is known to continue from the record at z, or from a later record
// of the same epoch.
func (h EpochHistory) WasKeptByLaterLeader(z wire.Zxid) bool {
	last, known := h.LastKeptUpTo(z.Epoch())
	return known && last >= z
}

// LastKeptUpTo returns the last zxid of epoch e or an earlier one that the later tenures have kept.
func (h EpochHistory) LastKeptUpTo(e wire.Epoch) (last wire.Zxid, known bool) {
	for i := len(h) - 1; i > 0 && h[i].First > e; i-- {
		if h[i-1].First != h[i].First { // no marker entry
			if h[i].Number != 0 && h[i].Number == h[i-1].Number {
				continue // the same leader has begun a new epoch after a counter overflow, which discards nothing
			}
			return 0, false // the zxid from which this tenure continues is unknown
		}
		i--
		if last := wire.Zxid(h[i].Number); last.Epoch() <= e {
			return last, true
		}
	}
	return 0, false
}

// ValidUpToEpoch returns the reliable part of a stored history, given the server's current epoch or that of its last
// record. That epoch may be later than the history, because a release that does not store tenures may have run since.
func (h EpochHistory) ValidUpToEpoch(latest wire.Epoch) EpochHistory {
	if n := len(h); n > 0 && h[n-1].First < latest {
		return h.Append(LeaderTenure{First: h[n-1].First + 1})
	}
	return h
}

// UpTo returns the prefix of h that ends with the tenure in which z was written. Later tenures may have been abandoned
// without committing anything.
func (h EpochHistory) UpTo(z wire.Zxid) EpochHistory {
	for len(h) > 0 && h[len(h)-1].First > z.Epoch() {
		h = h[:len(h)-1]
	}
	return h
}

// TenureID returns the random number of the tenure that covers an epoch, or 0 if it is not known.
func (h EpochHistory) TenureID(e wire.Epoch) uint64 {
	for _, t := range slices.Backward(h) {
		if t.First <= e {
			return t.Number
		}
	}
	return 0
}

// Import returns the tenure in which a standalone server has begun with imported data, or the zero tenure. Only such an
// import gives epoch 0 the same number as the next tenure.
func (h EpochHistory) Import() LeaderTenure {
	if len(h) < 2 || h[0].First != 0 || h[0].Number != h[1].Number {
		return LeaderTenure{}
	}
	return h[1]
}

// LastTenureID returns the random id of the last tenure, or 0 if it is not known.
func (h EpochHistory) LastTenureID() uint64 {
	if len(h) == 0 {
		return 0
	}
	return h[len(h)-1].Number
}

// DivergesAt reports whether the two histories are known to have different leaders for epoch e.
func (h EpochHistory) DivergesAt(o EpochHistory, e wire.Epoch) bool {
	mine, theirs := h.TenureID(e), o.TenureID(e)
	return mine != 0 && theirs != 0 && mine != theirs
}
