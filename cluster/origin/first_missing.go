package origin

import (
	"slices"
	"sort"

	"troupe/wire"
)

// FirstMissing returns the first of the records up to the commit point of other that Find shows l to lack, or 0 if there is
// none. epochEnds are those of other, as in Records.
//
// Suppose that other has 0x100000001 to 0x100000009, and 0x200000001 to 0x200000003. If l has continued from 0x100000005,
// the result is 0x100000006. If it has continued from 0x100000009, the result is 0x200000001.
func (l Log) FirstMissing(other Log, epochEnds []wire.Zxid) (first wire.Zxid) {
	lacks := func(z wire.Zxid) bool { return l.Find(other.At(z)) == Missing }
	for end := other.CommittedZxid; lacks(end); end = other.endBefore(end.Epoch(), epochEnds) {
		start := min(wire.MakeZxid(end.Epoch(), 1), end)
		first = start + wire.Zxid(sort.Search(int(end-start), func(i int) bool { return lacks(start + wire.Zxid(i)) }))
		if first > start {
			break
		}
	}
	return first
}

// endBefore returns the log's last record before an epoch, or 0 if that is not known.
func (l Log) endBefore(e wire.Epoch, epochEnds []wire.Zxid) wire.Zxid {
	if i := slices.IndexFunc(epochEnds, func(end wire.Zxid) bool { return end.Epoch() < e }); i >= 0 {
		return epochEnds[i]
	}
	if e == 0 {
		return 0
	}
	last, _ := l.History.LastKeptUpTo(e - 1)
	return last
}
