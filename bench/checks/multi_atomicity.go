package checks

import (
	"maps"
	"slices"
	"strings"

	"troupe/bench/internal/history"
	"troupe/wire"
)

// checkMultiAtomic looks for sessions that have seen only part of a multi.
func checkMultiAtomic(e *RunRecord) (found []Violation) {
	type state struct {
		group   string
		version int32
	}
	type content struct {
		zxid  wire.Zxid
		value string
	}
	is := make(map[state]content) // the zxid and value that all znodes updated by the same multi must have, by version
	witness := make(map[state]*history.Op)
	meant := make(map[string]bool)
	failed := make(map[string]*history.Op) // the multis that were not applied, by value
	type view struct {
		session int
		group   string
	}
	seen := make(map[view]*history.Op) // the operation with the highest version
	for i := range e.Ops {
		if o := &e.Ops[i]; o.Kind == history.AtomicGroupWrite && o.Outcome != history.Refused && o.Outcome != history.NotApplied {
			meant[o.Value] = true
		} else if o.Kind == history.AtomicGroupWrite || o.Kind == history.FailingMulti {
			failed[o.Value] = o
		}
	}
	ops := sortedByStart(e.Ops)
	for i := range ops {
		o := &ops[i]
		value, group := o.Value, o.Path
		switch {
		case o.Kind == history.FailingMulti && o.Outcome == history.Succeeded:
			found = append(found,
				violationf("the multi %s of session %d succeeded, though one of its operations must fail", o.Value, o.Session).seenBy(o))
			continue
		case o.Outcome != history.Succeeded || o.Kind != history.AtomicGroupWrite && o.Kind != history.ReadGroupMember && o.Kind != history.ReadWholeGroup:
			continue
		case o.Kind == history.ReadWholeGroup:
			texts := strings.Fields(o.Result)
			if k := len(slices.Compact(slices.Clone(texts))); k > 1 || k == 1 && len(texts) != len(history.GroupZnodeNames) {
				found = append(found,
					violationf("session %d read the inconsistent values %q from %s in one atomic read", o.Session, o.Result, o.Path).seenBy(o))
				continue
			}
			value = strings.Join(texts[:min(1, len(texts))], "")
		case o.Kind == history.ReadGroupMember:
			value, group = o.Result, o.Path[:len(o.Path)-len(history.GroupZnodeNames[0])]
		}
		at, now := state{group, o.Version}, content{o.Zxid, value}
		if was, known := is[at]; o.Version > 0 && known && was != now {
			found = append(found,
				violationf("%s at version %d is %v for session %d, and %v for another", o.Path, o.Version, now, o.Session, was).seenBy(o, witness[at]))
		}
		is[at] = now
		witness[at] = o
		if value != "" && !meant[value] {
			found = append(found,
				violationf("session %d read %q from %s, a value that only a failed multi wrote", o.Session, value, o.Path).seenBy(o, failed[value]))
		}
		v := view{o.Session, group}
		if newest := seen[v]; newest != nil && o.Version < newest.Version {
			found = append(found,
				violationf("session %d read %s at version %d, after another znode of the same multi at version %d",
					o.Session, o.Path, o.Version, newest.Version).seenBy(o, newest))
		} else {
			seen[v] = o
		}
	}
	return found
}

// checkMultiComplete checks the multis that create two znodes each. In the final trees, both znodes must exist or
// neither, in agreement with the multi's reply.
func checkMultiComplete(e *RunRecord) (found []Violation) {
	cleared := cleanupOutcomes(e.Ops)
	for _, server := range slices.Sorted(maps.Keys(e.FinalTrees)) {
		tree := e.FinalTrees[server]
		for i := range e.Ops {
			o := &e.Ops[i]
			if o.Kind != history.AtomicGroupWrite && o.Kind != history.FailingMulti {
				continue
			}
			a, first := tree[history.MultiCreatedPaths(o)[0]]
			b, second := tree[history.MultiCreatedPaths(o)[1]]
			deleted := cleared[o.CleanupPath()]
			switch {
			case first != second || a.Stat.Czxid != b.Stat.Czxid,
				first && (o.Kind == history.FailingMulti || o.Outcome == history.Refused || o.Outcome == history.NotApplied || deleted == history.Succeeded),
				!first && o.Kind == history.AtomicGroupWrite && o.Outcome == history.Succeeded && (deleted == "" || deleted == history.Refused):
				found = append(found,
					violationf("multi %s of session %d, %s at %v: on %s, the first znode exists = %v (zxid %v), the second = %v (zxid %v)",
						o.Value, o.Session, o.Outcome, o.End, server, first, a.Stat.Czxid, second, b.Stat.Czxid).provedBy(o))
			}
		}
	}
	return found
}
