package checks

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"troupe/bench/internal/history"
	"troupe/wire"
)

// checkMutualExclusion looks for two simultaneous holders of a lock. A session is known to hold the lock from the
// moment it acquires it until it sends its last successful write under that lock. The check also looks for writes of a
// former holder that were committed after those of a later holder.
func checkMutualExclusion(e *RunRecord) (found []Violation) {
	type hold struct {
		op        history.Op
		until     time.Duration
		lastWrite *history.Op
	}
	holds := make(map[string][]*hold)
	of := make(map[wire.Zxid]*hold)
	guards := make(map[string][]history.Op)
	for _, o := range sortedByStart(e.Ops) {
		switch {
		case o.Kind == history.LockAcquired:
			h := &hold{op: o, until: o.End}
			of[o.Czxid] = h
			holds[o.Path] = append(holds[o.Path], h)
		case o.Kind == history.LockGuardedWrite && o.Outcome == history.Succeeded:
			guards[o.Path] = append(guards[o.Path], o)
			if h := of[o.Czxid]; h != nil {
				h.until = max(h.until, o.Start)
				h.lastWrite = new(o)
			}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(holds)) {
		var longest *hold
		for _, h := range holds[path] {
			if longest != nil && h.op.End < longest.until {
				found = append(found, violationf("%s: session %d holds the lock from %v, while session %d holds it from %v to %v",
					path, h.op.Session, h.op.End, longest.op.Session, longest.op.End, longest.until).seenBy(&h.op, &longest.op, longest.lastWrite))
			}
			if longest == nil || h.until > longest.until {
				longest = h
			}
		}
		slices.SortFunc(guards[path], func(a, b history.Op) int { return cmp.Compare(a.Zxid, b.Zxid) })
		for i, o := range guards[path] {
			if i > 0 && o.Czxid < guards[path][i-1].Czxid {
				found = append(found,
					violationf("%s: session %d wrote with fencing token %v at %v, after a write with the newer token %v",
						path, o.Session, o.Czxid, o.Zxid, guards[path][i-1].Czxid).seenBy(&o, &guards[path][i-1]))
			}
		}
	}
	return found
}
