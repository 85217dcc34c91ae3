// Package quorum decides which sets of servers are a quorum: by majority, or by groups and weights. It has only data
// types and pure functions.
package quorum

import (
	"cmp"
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Quorum is a rule that says which sets of servers can commit a record or elect a leader.
type Quorum interface {
	// Committed returns the highest zxid that a quorum has acknowledged, or 0 if there is none. A server that
	// acknowledges a record has all records before it, too.
	Committed(acked map[wire.ServerID]wire.Zxid) wire.Zxid
	// IsQuorum reports whether the servers that map to true form a quorum.
	IsQuorum(votes map[wire.ServerID]bool) bool
}

// ComparePositions orders two log positions by current epoch, then by last zxid. An empty log sorts before any other,
// even if its epoch is later: either nothing was committed in that epoch, or another server that entered it has the
// records.
func ComparePositions(a, b peermsg.LogPosition) int {
	if (a.LastZxid == 0) != (b.LastZxid == 0) {
		return cmp.Compare(a.LastZxid, b.LastZxid)
	}
	return cmp.Or(cmp.Compare(a.CurrentEpoch, b.CurrentEpoch), cmp.Compare(a.LastZxid, b.LastZxid))
}

// Majority is the simple majority quorum: more than half of the voters.
type Majority struct{ Voters []wire.ServerID }

// Committed implements Quorum.
func (m Majority) Committed(acked map[wire.ServerID]wire.Zxid) wire.Zxid {
	var buf [8]wire.Zxid
	zxids := buf[:0]
	for _, v := range m.Voters {
		zxids = append(zxids, acked[v])
	}
	slices.Sort(zxids)
	return zxids[(len(zxids)-1)/2]
}

// IsQuorum implements Quorum.
func (m Majority) IsQuorum(votes map[wire.ServerID]bool) bool {
	n := 0
	for _, v := range m.Voters {
		if votes[v] {
			n++
		}
	}
	return n > len(m.Voters)/2
}
