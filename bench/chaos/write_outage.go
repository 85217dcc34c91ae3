package chaos

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"troupe/bench/internal/history"
)

// writeOutage returns the longest time without an acknowledged write that overlaps the fault or its recovery.
func (e *FaultEvent) writeOutage(ops []history.Op) time.Duration {
	if e.Observed != nil { // the workload may have been paused
		return e.Observed.LongestPause
	}
	return longestWriteGap(ops, e.InjectedAt, e.RecoveredAt)
}

func longestWriteGap(ops []history.Op, from, to time.Duration) (longest time.Duration) {
	for start, end := range writeGaps(ops, from, to) {
		longest = max(longest, end-start)
	}
	return longest
}

// totalOutage adds up the gaps between writes that exceed a threshold. For a step in which the harness has paused its
// sessions, it takes what that step has measured.
func totalOutage(ops []history.Op, events []FaultEvent, threshold time.Duration) (total time.Duration) {
	if len(events) == 0 {
		return 0
	}
	for start, end := range writeGaps(ops, events[0].InjectedAt, events[len(events)-1].RecoveredAt) {
		gap := end - start
		if gap <= threshold {
			continue
		}
		if e := lastFaultBefore(events, end); e != nil && e.Observed != nil && e.Observed.HasPausedLoad && start < e.RecoveredAt {
			gap = min(gap, e.Observed.LongestPause)
		}
		if gap > threshold {
			total += gap
		}
	}
	return total
}

// writeGaps yields the start and the end of each interval between two acknowledged writes that overlaps the period
// [from, to]. If writes never resume, the last gap ends with the history. The operations must be sorted by their ends.
func writeGaps(ops []history.Op, from, to time.Duration) iter.Seq2[time.Duration, time.Duration] {
	return func(yield func(start, end time.Duration) bool) {
		first, _ := slices.BinarySearchFunc(ops, from, func(o history.Op, t time.Duration) int { return cmp.Compare(o.End, t) })
		start := from
		for i := first - 1; i >= 0; i-- {
			if ops[i].Succeeded() {
				start = ops[i].End
				break
			}
		}
		for i := first; i < len(ops); i++ {
			if !ops[i].Succeeded() {
				continue
			}
			if !yield(start, ops[i].End) || ops[i].End > to {
				return
			}
			start = ops[i].End
		}
		end := to
		if len(ops) > 0 {
			end = max(to, ops[len(ops)-1].End)
		}
		yield(start, end)
	}
}
