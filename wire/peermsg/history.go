package peermsg

import (
	"slices"

	"troupe/wire"
)

// Epoch numbers do not identify a history. If a server comes back with an old copy of its disk, and forms a quorum with
// others that also lack the latest epochs, epochs and zxids are used a second time. So each leader draws a random
// number when it is elected, and servers store these numbers with their logs.

// Tenure is the period in which one server leads. It covers the epochs from First up to the next tenure.
type Tenure struct {
	First  wire.Epoch
	Number uint64 // random id of the tenure; 0 if unknown
}

// History lists the tenures from which a log has its records, oldest first. The oldest ones may be missing. A tenure
// may be preceded by a mark: an entry with the same First, whose Number is the last zxid before that tenure.
type History []Tenure

// maxTenures is the maximum number of tenures and marks in a History.
const maxTenures = 128

// Append returns the history with t appended. t replaces the tenures from its first epoch on.
func (h History) Append(t Tenure) History {
	for len(h) > 0 && h[len(h)-1].First >= t.First {
		h = h[:len(h)-1]
	}
	return h.add(t)
}

func (h History) add(t Tenure) History {
	return append(slices.Clone(h[max(0, len(h)+1-maxTenures):]), t)
}

// AppendAfter is like Append, and also marks that t continues from the zxid last.
func (h History) AppendAfter(last wire.Zxid, t Tenure) History {
	return h.Append(Tenure{t.First, uint64(last)}).add(t)
}

// IsAbandoned reports whether z was abandoned: a later tenure is known to continue from an earlier zxid. A trimmed log cannot
// show that.
func (h History) IsAbandoned(z wire.Zxid) bool {
	for i := len(h) - 1; i > 0 && h[i].First > z.Epoch(); i-- {
		if h[i-1].First != h[i].First { // without a mark, the tenure may continue from any zxid
			return false
		}
		i--
		if last := wire.Zxid(h[i].Number); last.Epoch() <= z.Epoch() {
			return last < z
		}
	}
	return false
}

// TrustedPart returns the part of a stored history that is reliable. latest is the server's current epoch, or that of its
// last record. It may exceed the history, because a release that does not store tenures may have run since.
func (h History) TrustedPart(latest wire.Epoch) History {
	if n := len(h); n > 0 && h[n-1].First < latest {
		return h.Append(Tenure{First: h[n-1].First + 1})
	}
	return h
}

// number returns the random number of the tenure that covers an epoch, or 0 if it is not known.
func (h History) number(e wire.Epoch) uint64 {
	for _, t := range slices.Backward(h) {
		if t.First <= e {
			return t.Number
		}
	}
	return 0
}

// DivergesAt reports whether the two histories are known to have different leaders for epoch e.
func (h History) DivergesAt(o History, e wire.Epoch) bool {
	mine, theirs := h.number(e), o.number(e)
	return mine != 0 && theirs != 0 && mine != theirs
}
