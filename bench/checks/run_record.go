package checks

import (
	"cmp"
	"io"
	"slices"
	"time"

	"troupe/bench/clients"
	"troupe/bench/clients/history"
)

// RunRecord is everything that a chaos run has recorded: the input of the checks.
type RunRecord struct {
	Ops                    []history.Op
	LeaderObservations     []LeaderObservation
	Outages                []Outage
	UndeletedExpiredZnodes []string                // TTL znodes and containers that still existed after their expiry
	FinalTrees             map[string]clients.Tree // by server, read when all sessions had ended; nil if a server did not serve at the end
	// FinalSessions are the ids of each server's sessions when the trees were read, sorted. Only the sessions that read the
	// trees should be left.
	FinalSessions  map[string][]string
	RecoveryErr    error    // error that ended the run: a server did not serve again, or a session did not close
	PanicsAndRaces []string // signs of bugs in the servers' logs
	LocalSessions  bool     // the servers have localSessionsEnabled
}

// Outage is the time from the beginning of a fault until all servers served again.
type Outage struct{ Start, End time.Duration }

// Violation describes one failure of a check.
type Violation struct {
	CheckName   string `json:"check"`
	Description string `json:"what"`
	// WriteHTML writes an HTML page that draws a history that is not linearizable; nil for other violations.
	WriteHTML func(io.Writer) error `json:"-"`
}

// Check verifies one guarantee against the record of a chaos run.
type Check struct {
	Name, Guarantee string
	findViolations  func(*RunRecord) []Violation
	NeedsFinalState bool // the check needs the final trees
}

// AllChecks lists the guarantees that every chaos run is checked for.
var AllChecks = []Check{
	{"returns", "all servers serve again after every fault, and sessions end when they are closed", checkRecovery, false},
	{"sound", "no server's log shows a bug, such as an index out of range or a data race", checkNoBugsLogged, false},
	{"linearizable", "writes, and reads after a sync (with --linearizable-reads: all reads), of each register are linearizable", checkLinearizable, false},
	{"serializable", "transactions that read several lists and append to them are strictly serializable", checkSerializable, false},
	{"monotonic", "no session reads an older state than it has already seen, across servers and registers", checkMonotonicReads, false},
	{"sequence", "sequence numbers of sequential znodes are unique, and assigned in order", checkSequenceNumbers, false},
	{"once", "each sequential create produces exactly one znode", checkCreatedOnce, true},
	{"order", "the requests of a session are committed in the order in which it sends them, and none is skipped", checkCommitOrder, false},
	{"lifetimes", "ephemeral znodes exist while their session is alive, and are deleted on every server soon after it ends", checkSessionLifetimes, false},
	{"exclusive", "no lock has two holders, and no election two leaders; a former holder's writes are fenced", checkMutualExclusion, false},
	{"told", "a session gets a watch event before it sees the change or any later one, for all kinds of watches", checkWatchOrder, false},
	{"lists", "getChildren returns exactly the children that exist at that moment", checkChildLists, false},
	{"passing", "TTL znodes and containers exist until they expire, and are deleted soon after", checkExpiry, false},
	{"atomic", "clients see all writes of a multi, or none", checkMultiAtomic, false},
	{"whole", "at the end, every server has all znodes that a multi creates, or none", checkMultiComplete, true},
	{"present", "at the end, every server has all acknowledged znodes, and none whose create was refused", checkPresent, true},
	{"counters", "a counter incremented by compare-and-set is exact, and so are numChildren and dataLength", checkCounters, true},
	{"quotas", "quota statistics are exact on every server", checkQuotas, true},
	{"permits", "at the end, every znode has the ACL that was set last", checkACLs, true},
	{"equal", "at the end, all servers have equal trees, in every field, with ACLs, and equal sessions", checkTreesEqual, true},
	{"ephemerals", "at the end, when all sessions have ended, there are no ephemerals", checkNoEphemeralsLeft, true},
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
	return []Violation{{Description: e.RecoveryErr.Error()}}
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
