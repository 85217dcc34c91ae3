package scenario

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"troupe/bench/internal/load"
	"troupe/bench/internal/runner"
	"troupe/bench/servers"
)

// Scenario is a benchmark of one situation, such as a watch fan-out.
type Scenario struct {
	Name                   string
	Description            string // a one-line description for the help text
	minServers, maxServers int    // supported ensemble sizes
	withBaseline           bool   // the scenario also runs against the no-op baseline server
	logGC                  bool   // the servers log their garbage collections
	run                    func(context.Context, *RunEnv) ([]Result, error)
}

// Scenarios are the scenarios that run by default, in the order in which they are measured.
var Scenarios = []Scenario{
	{"fan-out", "how soon many watchers of a znode have the event of a change", 1, maxServers, true, false, runFanOut},
	{"sessions", "many sessions at once: the time to connect, their memory, and how many are lost while idle", 1, maxServers, false, false, sessions},
	{"trees", "memory, and the time of a start, by the size of the tree", 1, 1, false, false, forEachTreeSize},
	{"writes", "CPU time of a write, and the garbage collector's share, by the size of the tree", 1, 1, false, true, runWrites},
	{"checkpoints", "latency of writes at a fixed rate while a large tree is written to disk", 1, maxServers, false, false, runCheckpoints},
	{"overload", "latency of a quiet client beside greedy ones, and the shares of two saturating clients", 1, maxServers, false, false, runOverload},
	{"rejoin", "how soon a restarted follower serves again under load", 3, maxServers, false, false, runRejoin},
}

const maxServers = runner.MaxServers

// findScenario returns the scenario with a name; false if there is none.
func findScenario(name string) (Scenario, bool) {
	all := slices.Concat(Scenarios, sizeScenarios)
	i := slices.IndexFunc(all, func(s Scenario) bool { return s.Name == name })
	if i < 0 {
		return Scenario{}, false
	}
	return all[i], true
}

// DefaultNames are the names of the scenarios that run by default on an ensemble of this size.
func DefaultNames(ensembleSize int) []string { return namesFor(ensembleSize, Scenarios) }

func namesFor(servers int, scenarios []Scenario) (names []string) {
	for _, s := range scenarios {
		if s.minServers <= servers && servers <= s.maxServers {
			names = append(names, s.Name)
		}
	}
	return names
}

// Result is one metric of a scenario run. Lower is better, except for throughput and shares.
type Result struct {
	Name  string  `json:"name"`
	Unit  string  `json:"unit"`
	Value float64 `json:"value"`
}

// RunEnv holds the options and the servers of one scenario run. The servers are freshly started and empty, and are killed
// when the scenario returns.
type RunEnv struct {
	Options
	Target  string
	Addrs   []string          // where clients connect
	Servers []*servers.Server // empty for the no-op baseline

	ensemble *servers.Ensemble // the ensemble that Servers belong to
	// injectsFaults is set by a scenario whose servers have cause for an alarm. Otherwise an alarm fails the run.
	injectsFaults bool
	logsGC        bool // the servers log the work of their garbage collector
}

// warmUpJVM lets ZooKeeper compile its request path. Other targets need no warm-up.
func (w *RunEnv) warmUpJVM(ctx context.Context) error {
	if w.Target != string(servers.Apache) {
		return nil
	}
	level, err := load.WarmUpZooKeeper(ctx, w.Servers)
	if err != nil || level {
		return err
	}
	return w.Progressf("ZooKeeper's CPU time per operation has not levelled off: its results may drift")
}

// HelpText returns the help text that lists all scenarios, one per line.
func HelpText() string {
	var b strings.Builder
	for _, s := range Scenarios {
		fmt.Fprintf(&b, "\n  %-12s %s", s.Name, s.Description)
	}
	b.WriteString("\n\nThe size scenarios take minutes and gigabytes, and run only if --scenarios names them:\n")
	for _, s := range sizeScenarios {
		fmt.Fprintf(&b, "\n  %-12s %s", s.Name, s.Description)
	}
	return b.String()
}
