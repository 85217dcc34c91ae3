package znode

import "troupe/cluster/sequence"

// NumHighCounters returns the number of sequence counters that have reached 80 % of their range, or have wrapped.
func (t *Tree) NumHighCounters() int { return t.nodes.NumHighCounters() }

// ReportHighCounters returns all of these counters, or else what has changed since its last call. It reports whether a leader
// needs the report.
func (t *Tree) ReportHighCounters(wantsAll bool) (r sequence.Report, isNeeded bool) {
	nodes, areAll := t.nodes.TakeHighCounters(wantsAll)
	r = sequence.Report{Zxid: t.appliedZxid, IsComplete: areAll}
	for _, n := range nodes {
		r.Counters = append(r.Counters, sequence.Counter{Path: t.nodes.Path(n), Next: t.nodes.Value(n).ChildrenCreated})
	}
	return r, areAll || t.NumHighCounters() > 0
}
