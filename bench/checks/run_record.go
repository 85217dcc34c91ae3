package checks

import (
	"cmp"
	"slices"
	"time"

	"troupe/bench/clients"
	"troupe/bench/internal/history"
)

// RunRecord is everything that a chaos run has recorded: the input of the checks.
type RunRecord struct {
	Ops                    []history.Op
	LeaderObservations     []LeaderObservation
	Outages                []Outage
	UndeletedExpiredZnodes []string                // TTL znodes and containers that still existed after their expiry
	FinalTrees             map[string]clients.Tree // by server, read when all sessions had ended; nil if a server did not serve at the end
	// FinalSessions are each server's sessions when the trees were read. Only the sessions that read the trees should be left.
	FinalSessions  map[string]Sessions
	RecoveryErr    error    // error that ended the run: a server did not serve again, or a session did not close
	PanicsAndRaces []string // signs of bugs in the servers' logs
	LocalSessions  bool     // the servers have localSessionsEnabled
}

// Outage is the time from the beginning of a fault until all servers served again.
type Outage struct{ Start, End time.Duration }

// Check verifies one guarantee against the record of a chaos run.
type Check struct {
	Name            string
	Summary         string // the guarantee in a few words, for reports
	Guarantee       string
	findViolations  func(*RunRecord) []Violation
	NeedsFinalState bool // the check needs the final trees
}

// AllChecks lists the guarantees that every chaos run is checked for.
var AllChecks = []Check{
	{Name: "returns", Summary: "all servers serve again after every fault", findViolations: checkRecovery,
		Guarantee: "all servers serve again after every fault, and sessions end when they are closed"},
	{Name: "sound", Summary: "no server logs a crash or a data race", findViolations: checkNoBugsLogged,
		Guarantee: "no server's log shows a bug, such as an index out of range or a data race"},
	{Name: "linearizable", Summary: "reads and writes take effect in real-time order", findViolations: checkLinearizable,
		Guarantee: "writes, and reads after a sync (with --linearizable-reads: all reads), of each register are linearizable"},
	{Name: "serializable", Summary: "transactions behave as if run one at a time", findViolations: checkSerializable,
		Guarantee: "transactions that read several lists and append to them are strictly serializable"},
	{Name: "monotonic", Summary: "no session reads older data than it has seen", findViolations: checkMonotonicReads,
		Guarantee: "no session reads an older state than it has already seen, across servers and registers"},
	{Name: "sequence", Summary: "sequence numbers are unique and ordered", findViolations: checkSequenceNumbers,
		Guarantee: "sequence numbers of sequential znodes are unique, and assigned in order"},
	{Name: "once", Summary: "no create is applied twice", findViolations: checkCreatedOnce, NeedsFinalState: true,
		Guarantee: "each sequential create produces exactly one znode"},
	{Name: "order", Summary: "a session's requests are applied in order", findViolations: checkCommitOrder,
		Guarantee: "the requests of a session are committed in the order in which it sends them, and none is skipped"},
	{Name: "journal", Summary: "no write is doubled, late or reordered", findViolations: checkJournals,
		Guarantee: "pipelined sequential creates and multis are applied once and in order, and never after their client has moved and found them missing"},
	{Name: "lifetimes", Summary: "ephemeral znodes live as long as their session", findViolations: checkSessionLifetimes,
		Guarantee: "ephemeral znodes exist while their session is alive, and are deleted on every server soon after it ends"},
	{Name: "exclusive", Summary: "a lock never has two owners", findViolations: checkMutualExclusion,
		Guarantee: "no lock has two holders, and no election two leaders; a former holder's writes are fenced"},
	{Name: "told", Summary: "a watch fires before its client sees the change", findViolations: checkWatchOrder,
		Guarantee: "a session gets a watch event before it sees the change or any later one, for all kinds of watches"},
	{Name: "lists", Summary: "lists of children are exact", findViolations: checkChildLists,
		Guarantee: "getChildren returns exactly the children that exist at that moment"},
	{Name: "passing", Summary: "TTL znodes and containers expire on time", findViolations: checkExpiry,
		Guarantee: "TTL znodes and containers exist until they expire, and are deleted soon after"},
	{Name: "atomic", Summary: "no client sees half of a multi", findViolations: checkMultiAtomic,
		Guarantee: "clients see all writes of a multi, or none"},
	{Name: "whole", Summary: "no server stores half of a multi", findViolations: checkMultiComplete, NeedsFinalState: true,
		Guarantee: "at the end, every server has all znodes that a multi creates, or none"},
	{Name: "present", Summary: "no acknowledged znode is lost", findViolations: checkPresent, NeedsFinalState: true,
		Guarantee: "at the end, every server has all acknowledged znodes, and none whose create was refused"},
	{Name: "counters", Summary: "no increment is lost or doubled", findViolations: checkCounters, NeedsFinalState: true,
		Guarantee: "a counter incremented by compare-and-set is exact, and so are numChildren and dataLength"},
	{Name: "quotas", Summary: "quota usage is exact", findViolations: checkQuotas, NeedsFinalState: true,
		Guarantee: "quota statistics are exact on every server"},
	{Name: "permits", Summary: "no ACL change is lost", findViolations: checkACLs, NeedsFinalState: true,
		Guarantee: "at the end, every znode has the ACL that was set last"},
	{Name: "equal", Summary: "all servers end with the same data", findViolations: checkTreesEqual, NeedsFinalState: true,
		Guarantee: "at the end, all servers have equal trees, in every field, with ACLs, and equal sessions"},
	{Name: "ephemerals", Summary: "no ephemeral znode is left at the end", findViolations: checkNoEphemeralsLeft, NeedsFinalState: true,
		Guarantee: "at the end, when all sessions have ended, there are no ephemerals"},
}

// CheckAll runs all checks on a run's record.
func CheckAll(e *RunRecord) (all []Violation) {
	for _, c := range AllChecks {
		for _, v := range c.findViolations(e) {
			v.CheckName = c.Name
			all = append(all, v)
		}
	}
	return all
}

// checkRecovery reports servers that did not serve again, and sessions that did not close.
func checkRecovery(e *RunRecord) []Violation {
	if e.RecoveryErr == nil {
		return nil
	}
	v := Violation{Description: e.RecoveryErr.Error()}
	for _, outage := range e.Outages {
		v.At = max(v.At, outage.End)
	}
	return []Violation{v.provedBy(endOfWrites(e.Ops)...)}
}

// endOfWrites returns the last acknowledged write and the last request that has failed after it, or nil if none has.
func endOfWrites(ops []history.Op) []*history.Op {
	var acknowledged, failed *history.Op
	for i := range ops {
		switch o := &ops[i]; {
		case o.Succeeded():
			acknowledged = o
			failed = nil
		case o.Outcome == history.Unknown, o.Outcome == history.NotApplied:
			failed = o
		}
	}
	if failed == nil {
		return nil
	}
	return []*history.Op{acknowledged, failed}
}

// sortedByStart returns the operations sorted by their start time.
func sortedByStart(ops []history.Op) []history.Op {
	return slices.SortedStableFunc(slices.Values(ops), func(a, b history.Op) int { return cmp.Compare(a.Start, b.Start) })
}

// checkNoBugsLogged reports the signs of bugs that were found in the logs.
func checkNoBugsLogged(e *RunRecord) (found []Violation) {
	for _, what := range e.PanicsAndRaces {
		found = append(found, Violation{Description: what})
	}
	return found
}

// LeaderObservation records which server reported itself as leader at a moment: its id, or 0 if none or several did.
type LeaderObservation struct {
	At       time.Duration `json:"at"` // nanoseconds from the start of the run
	LeaderID int           `json:"leader"`
}
