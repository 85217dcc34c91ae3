package checks

import (
	"cmp"
	"slices"

	"troupe/bench/internal/history"
	"troupe/wire"
)

// checkMonotonicReads checks that reads are monotonic. A session must never read an older version of a register than it has read
// or written before, nor a value that was overwritten before the newest zxid that the session has seen.
func checkMonotonicReads(e *RunRecord) (found []Violation) {
	written := make(map[string][]*history.Op)
	for i := range e.Ops {
		if o := &e.Ops[i]; slices.Contains(history.RegisterOpKinds, o.Kind) && o.Succeeded() {
			written[o.Path] = append(written[o.Path], o)
		}
	}
	for _, writes := range written {
		slices.SortFunc(writes, func(a, b *history.Op) int { return cmp.Compare(a.Zxid, b.Zxid) })
	}
	type view struct {
		session int
		path    string
	}
	highestVersion := make(map[view]*history.Op)
	highestZxid := make(map[int]*history.Op) // by session
	ops := sortedByStart(e.Ops)              // sessions that use registers have one operation at a time
	for i := range ops {
		o := &ops[i]
		if o.Outcome != history.Succeeded {
			continue
		}
		newest := highestZxid[o.Session]
		if newest == nil || o.Zxid > newest.Zxid {
			highestZxid[o.Session] = o
		}
		if !slices.Contains(history.RegisterOpKinds, o.Kind) {
			continue
		}
		v := view{o.Session, o.Path}
		if seen := highestVersion[v]; seen != nil && o.Version < seen.Version {
			found = append(found, violationf("session %d sees %s at version %d after %d (%s at %v)",
				o.Session, o.Path, o.Version, seen.Version, o.Kind, o.Start).seenBy(o, seen))
		} else {
			highestVersion[v] = o
		}
		writes := written[o.Path]
		next, _ := slices.BinarySearchFunc(writes, o.Zxid+1, func(w *history.Op, z wire.Zxid) int { return cmp.Compare(w.Zxid, z) })
		if newest != nil && next < len(writes) && writes[next].Zxid <= newest.Zxid {
			found = append(found, violationf("session %d read %s as of zxid %v (%s at %v), although it had seen zxid %v and the znode was written at %v",
				o.Session, o.Path, o.Zxid, o.Kind, o.Start, newest.Zxid, writes[next].Zxid).seenBy(o, newest, writes[next]))
		}
	}
	return found
}
