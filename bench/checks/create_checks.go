package checks

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"troupe/bench/clients"
	"troupe/bench/internal/history"
)

// cleanupOutcomes returns the outcome of each cleanup delete (history.CleanupDelete) by its path: Done, Refused if there was
// no such znode, or Unknown. Paths without such a delete are not in the map.
func cleanupOutcomes(ops []history.Op) map[string]history.Outcome {
	all := make(map[string]history.Outcome)
	for i := range ops {
		if o := &ops[i]; o.Kind == history.CleanupDelete && o.Outcome != history.NotApplied {
			all[o.Path] = o.Outcome
		}
	}
	return all
}

// checkPresent verifies that each tree has every znode whose create was acknowledged, and none that was deleted later
// or whose create was refused.
func checkPresent(e *RunRecord) (found []Violation) {
	cleared := cleanupOutcomes(e.Ops)
	for _, server := range slices.Sorted(maps.Keys(e.FinalTrees)) {
		tree := e.FinalTrees[server]
		for i := range e.Ops {
			o := &e.Ops[i]
			path := o.Result
			if o.Kind == history.Create {
				path = o.Path
			} else if o.Kind != history.CreateSequential {
				continue
			}
			_, there := tree[path]
			deleted := cleared[path]
			switch {
			case there && deleted == history.Succeeded:
				found = append(found,
					violationf("%s (created by session %d at %v, and deleted later) still exists on %s",
						path, o.Session, o.End, server).provedBy(o))
			case o.Outcome == history.Succeeded && !there && (deleted == "" || deleted == history.Refused):
				found = append(found, violationf("%s (created by session %d at %v) is missing on %s", path, o.Session, o.End, server).provedBy(o))
			case o.Outcome == history.NotApplied && o.Kind == history.Create && there:
				found = append(found,
					violationf("%s (whose create by session %d failed at %v) exists on %s", path, o.Session, o.End, server).provedBy(o))
			}
		}
	}
	return found
}

// checkSequenceNumbers verifies that sequential znodes have unique numbers, in real-time order of their creates.
func checkSequenceNumbers(e *RunRecord) (found []Violation) {
	const digits = 10
	type given struct {
		number int64
		op     history.Op
	}
	by := make(map[string][]given)
	for _, o := range e.Ops {
		if o.Kind != history.CreateSequential || o.Outcome != history.Succeeded {
			continue
		}
		n, err := strconv.ParseInt(o.Result[max(len(o.Result)-digits, 0):], 10, 64)
		if err != nil || !strings.HasPrefix(o.Result, o.Path) {
			found = append(found, violationf("the sequential create of %s returned the malformed path %s", o.Path, o.Result).seenBy(&o))
			continue
		}
		by[o.Path] = append(by[o.Path], given{n, o})
	}
	for path, all := range by {
		slices.SortFunc(all, func(a, b given) int { return cmp.Compare(a.number, b.number) })
		var latest *history.Op // the last to start among the creates that got lower sequence numbers
		for i, g := range all {
			if i > 0 && all[i-1].number == g.number {
				found = append(found, violationf("%s: two znodes have the sequence number %d", path, g.number).seenBy(&g.op, &all[i-1].op))
			}
			if latest != nil && g.op.End < latest.Start {
				found = append(found,
					violationf("%s: sequence number %d was assigned by %v, but a create that started later got a lower number",
						path, g.number, g.op.End).seenBy(latest, &g.op))
			}
			if latest == nil || g.op.Start > latest.Start {
				latest = &all[i].op
			}
		}
	}
	return found
}

// checkCreatedOnce looks for a sequential create that was applied twice.
func checkCreatedOnce(e *RunRecord) (found []Violation) {
	creates := make(map[string]*history.Op) // by their data
	for i := range e.Ops {
		if o := &e.Ops[i]; o.Kind == history.CreateSequential {
			creates[o.Value] = o
		}
	}
	for _, server := range slices.Sorted(maps.Keys(e.FinalTrees)) {
		by := make(map[string]string)
		for _, path := range slices.Sorted(maps.Keys(e.FinalTrees[server])) {
			data := e.FinalTrees[server][path].Data
			if !strings.HasPrefix(path, history.SequentialZnodeParent+"/") || data == "" {
				continue
			}
			if other := by[data]; other != "" {
				found = append(found, violationf("%s and %s on %s both come from one create, with data %q", other, path, server, data).provedBy(creates[data]))
			}
			by[data] = path
		}
		for i := range e.Ops {
			o := &e.Ops[i]
			if path := by[o.Value]; o.Kind == history.CreateSequential && o.Result != "" && path != "" && path != o.Result &&
				e.FinalTrees[server][o.Result] == (clients.Node{}) {
				found = append(found, violationf("%s on %s is a duplicate from the create of %s", path, server, o.Result).provedBy(o))
			}
		}
	}
	return found
}

// checkCommitOrder checks that the zxids of a session's pipelined requests are in the order in which they were sent, and
// that no request was skipped while a later one on the same connection was applied. It resolves a create with an
// unknown outcome from the final tree, or from the outcome of the later delete of its znode.
func checkCommitOrder(e *RunRecord) (found []Violation) {
	var tree clients.Tree
	for _, t := range e.FinalTrees {
		tree = t // any server's tree will do: another check verifies that the trees are equal
	}
	sent, cleared := make(map[int][]history.Op), cleanupOutcomes(e.Ops)
	for _, o := range e.Ops {
		if o.Kind == history.PipelinedCreate || o.Kind == history.PipelinedWrite {
			if n, there := tree[o.Path]; o.Kind == history.PipelinedCreate && o.Outcome == history.Unknown && (there || cleared[o.Path] == history.Succeeded) {
				o.Outcome, o.Zxid = history.Succeeded, n.Stat.Czxid // the czxid is unknown (0) if the znode is no longer in the tree
			}
			sent[o.Session] = append(sent[o.Session], o)
		}
	}
	skipped := func(o *history.Op) bool {
		deleted := cleared[o.Path]
		return o.Outcome != history.Unknown || o.Kind == history.PipelinedCreate && (deleted == history.Refused || deleted == "" && tree != nil)
	}
	for session, ops := range sent {
		slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.SendOrder, b.SendOrder) })
		var last history.Op // the session's latest operation with a known zxid
		for i, o := range ops {
			if o.Outcome != history.Succeeded {
				continue
			}
			if o.Zxid != 0 && o.Zxid <= last.Zxid {
				found = append(found, violationf("session %d: %s request %d has zxid %v, but the earlier request %d has zxid %v",
					session, o.Kind, o.SendOrder, o.Zxid, last.SendOrder, last.Zxid).seenBy(&o, &last))
			}
			if o.Zxid != 0 {
				last = o
			}
			for j := i - 1; j >= 0 && ops[j].Outcome != history.Succeeded && ops[j].ConnNumber == o.ConnNumber; j-- {
				if skipped(&ops[j]) {
					found = append(found,
						violationf("session %d: request %d on connection %d was applied, but the earlier request %d was not (%s)",
							session, o.SendOrder, o.ConnNumber, ops[j].SendOrder, ops[j].Error).seenBy(&o, &ops[j]))
				}
			}
		}
	}
	return found
}
