package checks

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"troupe/bench/internal/history"
	"troupe/wire"
)

// MaxServerPause is the longest time for which a fault may stop a server.
const MaxServerPause = 30 * time.Second

// maxLateApply is how long after the loss of its connection a request may still be applied.
const maxLateApply = MaxServerPause + 5*time.Second

// change is a create or a delete of a znode.
type change struct {
	zxid   wire.Zxid // 0 if the outcome is unknown
	exists bool
	op     *history.Op
}

// checkChildLists compares each getChildren result for history.QuotaLimitedPath with the preceding creates and deletes. A
// child is skipped while a request for it has an unknown outcome.
func checkChildLists(e *RunRecord) (found []Violation) {
	changes := make(map[string][]change)
	for i := range e.Ops {
		o := &e.Ops[i]
		if o.Kind != history.QuotaCreate && o.Kind != history.QuotaDelete {
			continue
		}
		name := strings.TrimPrefix(o.Path, history.QuotaLimitedPath+"/")
		switch o.Outcome {
		case history.Succeeded:
			changes[name] = append(changes[name], change{o.ReplyZxid, o.Kind == history.QuotaCreate, o})
		case history.Unknown:
			changes[name] = append(changes[name], change{op: o})
		}
	}
	for _, all := range changes {
		slices.SortStableFunc(all, func(a, b change) int { return cmp.Compare(a.zxid, b.zxid) })
	}
	for i := range e.Ops {
		o := &e.Ops[i]
		if o.Kind != history.QuotaList || o.Outcome != history.Succeeded {
			continue
		}
		names := strings.Fields(o.Result)
		for name, all := range changes {
			if last, known := lastChangeBefore(all, o); known && last.exists != slices.Contains(names, name) {
				found = append(found, violationf("session %d listed %s on %s at %v, as of zxid %v: child %s is listed = %v, want %v",
					o.Session, o.Path, o.Server, o.End, o.Zxid, name, !last.exists, last.exists).seenBy(o, last.op))
			}
		}
	}
	return found
}

// lastChangeBefore returns the change that decides whether a getChildren lists a znode, given all creates and deletes of
// that znode, sorted by zxid. known is false if a change with an unknown outcome (zxid 0) leaves that open.
func lastChangeBefore(all []change, list *history.Op) (last change, known bool) {
	i, _ := slices.BinarySearchFunc(all, list.Zxid+1, func(c change, z wire.Zxid) int { return cmp.Compare(c.zxid, z) })
	if i > 0 && all[i-1].zxid != 0 {
		last = all[i-1]
	}
	for _, c := range all {
		if c.zxid != 0 {
			break
		}
		if c.op.Start < list.End && (last.zxid == 0 || last.op.Start < c.op.End+maxLateApply) {
			return last, false
		}
	}
	return last, true
}
