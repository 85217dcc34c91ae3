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
	Ops           []history.Op
	Leaders       []LeaderAt
	Outages       []Outage
	OverdueZnodes []string                // TTL nodes and containers that were still there when they should have been gone
	Trees         map[string]clients.Tree // by server, read when all sessions had ended; nil if a server did not serve at the end
	// Sessions are the ids of each server's sessions when the trees were read, sorted. Only the sessions that read the
	// trees should be left.
	Sessions    map[string][]string
	RecoveryErr error    // error that ended the run: a server did not serve again, or a session did not close
	LoggedBugs  []string // signs of bugs in the servers' logs
}

// Outage is the time from the beginning of a fault until all servers served again.
type Outage struct{ Start, End time.Duration }

// Violation is a case in which a check does not hold.
type Violation struct {
	Check       string `json:"check"`
	Description string `json:"what"`
	// WriteHTML writes an HTML page that draws a history that is not linearizable; nil for other violations.
	WriteHTML func(io.Writer) error `json:"-"`
}

// Check is a guarantee that must hold in every run.
type Check struct {
	Name, Guarantee string
	find            func(*RunRecord) []Violation
	NeedsFinalState bool // the check needs the final trees
}

// AllChecks are the checks of a run.
var AllChecks = []Check{
	{"returns", "all servers serve again after every fault, and sessions end when they are closed", checkRecovery, false},
	{"sound", "no server's log tells of an error in the program: an index out of range, a data race", checkNoBugsLogged, false},
	{"linearizable", "writes, and reads behind a sync (with --linearizable-reads: without one), of each register are linearizable", linearizable, false},
	{"serializable", "transactions that read several lists and append to them are strictly serializable", serializable, false},
	{"monotonic", "no session reads an older state than it has seen before, on any server, of one register or several", monotonic, false},
	{"sequence", "numbers of sequential znodes are given once, and in order", checkSequenceNumbers, false},
	{"once", "each create of a sequential znode makes one znode", checkCreatedOnce, true},
	{"order", "the requests of a session are committed in the order in which it sends them, and none is skipped", commitOrder, false},
	{"lifetimes", "ephemerals exist as long as their sessions, and are soon gone from every server after that", lifetimes, false},
	{"exclusive", "no lock has two holders, and no election two leaders; a former holder cannot write any more", checkMutualExclusion, false},
	{"told", "no session sees a change, or anything later, before it gets the event of its watch, for all kinds of watches", checkWatchOrder, false},
	{"lists", "a list of names has the znodes that exist at that moment, and no others", checkChildLists, false},
	{"passing", "TTL nodes and containers are there until their time, and gone soon after", checkExpiry, false},
	{"atomic", "clients see all writes of a multi, or none", checkMultiAtomic, false},
	{"whole", "at the end, every server has all znodes that a multi creates, or none", checkMultiComplete, true},
	{"present", "at the end, every server has all acknowledged znodes, and none whose create was refused", checkPresent, true},
	{"counters", "a counter that is increased by compare and set is exact, and so are the numbers in stats", counters, true},
	{"quotas", "the numbers that are kept for quotas are exact on every server", quotas, true},
	{"permits", "at the end, every znode has the ACL that was set last", checkACLs, true},
	{"equal", "at the end, all servers have equal trees, in every field, with ACLs, and equal sessions", equal, true},
	{"ephemerals", "at the end, when all sessions have ended, there are no ephemerals", ephemerals, true},
}

// CheckAll runs all checks on a run's record.
func CheckAll(e *RunRecord) (all []Violation) {
	for _, c := range AllChecks {
		for _, v := range c.find(e) {
			v.Check = c.Name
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
	for _, what := range e.LoggedBugs {
		found = append(found, Violation{Description: what})
	}
	return found
}

// LeaderAt records which server reported itself as leader at a moment: its id, or 0 if none or several did.
type LeaderAt struct {
	At     time.Duration `json:"at"` // nanoseconds from the start of the run
	Leader int           `json:"leader"`
}
