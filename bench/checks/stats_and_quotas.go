package checks

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"troupe/bench/internal/history"
	"troupe/wire"
)

// checkQuotas compares the znode and byte counts in each server's quota stats with the actual content of its tree.
func checkQuotas(e *RunRecord) (found []Violation) {
	for _, server := range slices.Sorted(maps.Keys(e.FinalTrees)) {
		tree := e.FinalTrees[server]
		for stats, n := range tree {
			of, ok := strings.CutSuffix(strings.TrimPrefix(stats, history.QuotaRoot), history.QuotaStatsName)
			if !ok {
				continue
			}
			count, bytes := 0, 0
			for p, z := range tree {
				if p == of || strings.HasPrefix(p, of+"/") {
					count, bytes = count+1, bytes+len(z.Data)
				}
			}
			if want := fmt.Sprintf("count=%d,bytes=%d", count, bytes); n.Data != want {
				found = append(found, violationf("the quota statistics of %s are %s on %s, want %s", of, n.Data, server, want))
			}
		}
	}
	return found
}

// checkCounters checks that the counter znode's final value matches the recorded increments, and that each znode's
// numChildren and dataLength match its children and data.
func checkCounters(e *RunRecord) (found []Violation) {
	by := make(map[int32]*history.Op) // by version of the counter: the increment that produced it
	var latest *history.Op
	done, maybe := 0, 0
	for i := range e.Ops {
		o := &e.Ops[i]
		if o.Kind != history.Increment {
			continue
		}
		switch o.Outcome {
		case history.Succeeded:
			if other, counted := by[o.Version]; counted || strconv.Itoa(int(o.Version)) != o.Value {
				found = append(found,
					violationf("session %d incremented the counter to %s at version %d, which is a duplicate or the wrong value",
						o.Session, o.Value, o.Version).seenBy(o, other))
			}
			by[o.Version] = o
			latest = o
			done++
		case history.Unknown:
			maybe++
		}
	}
	for _, server := range slices.Sorted(maps.Keys(e.FinalTrees)) {
		tree := e.FinalTrees[server]
		if z, there := tree[history.CounterPath]; there {
			n := int(z.Stat.Version)
			if n < done || n > done+maybe || n > 0 && z.Data != strconv.Itoa(n) {
				found = append(found,
					violationf("the counter is %q at version %d on %s; it was increased %d times, and %d times with an unknown outcome", z.Data, n, server, done, maybe).provedBy(latest))
			}
		}
		children := make(map[string]int32)
		for p := range tree {
			parent, _ := wire.SplitPath(p)
			children[parent]++
		}
		for p, z := range tree {
			if z.Stat.NumChildren != children[p] || int(z.Stat.DataLength) != len(z.Data) {
				found = append(found,
					violationf("%s has %d children and %d bytes on %s, but its stat says %d and %d",
						p, children[p], len(z.Data), server, z.Stat.NumChildren, z.Stat.DataLength))
			}
		}
	}
	return found
}

// checkACLs compares the final ACLs with those that were set last. Only the session that created a znode sets its ACL.
func checkACLs(e *RunRecord) (found []Violation) {
	last := make(map[string]*history.Op)
	for i := range e.Ops {
		if o := &e.Ops[i]; o.Kind == history.SetACL && o.Outcome != history.NotApplied {
			last[o.Path] = o
		}
	}
	for _, server := range slices.Sorted(maps.Keys(e.FinalTrees)) {
		for _, path := range slices.Sorted(maps.Keys(last)) {
			o := last[path]
			n, there := e.FinalTrees[server][path]
			if want := fmt.Sprint(history.NamedACLs[o.Value]); there && o.Outcome == history.Succeeded && (n.ACL != want || n.Stat.Aversion != o.Version) {
				found = append(found,
					violationf("%s has the ACL %s of version %d on %s, and %s of version %d was set at %v",
						path, n.ACL, n.Stat.Aversion, server, want, o.Version, o.End).provedBy(o))
			}
		}
	}
	return found
}
