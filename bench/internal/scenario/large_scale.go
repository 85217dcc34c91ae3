package scenario

import (
	"context"
	"fmt"
	"slices"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
)

// sizeScenarios are the large-scale scenarios, with tens of thousands of sessions or millions of znodes or watches.
// They take minutes and gigabytes, so they run only if --scenarios names them.
var sizeScenarios = []Scenario{
	{Name: "failover", Description: "the leader is killed under many sessions with many watches", minServers: 3, maxServers: maxServers, run: runFailover},
	{Name: "storm", Description: "many sessions connect at once, beside established clients", minServers: 1, maxServers: maxServers, run: runConnectionStorm},
	{Name: "watches", Description: "memory and CPU time of a watch, by the number of watches", minServers: 1, maxServers: 1, run: runWatches},
	{Name: "large-tree", Description: "memory, restart time and CPU time of a write, up to tens of millions of znodes", minServers: 1,
		maxServers: 1, run: runLargeTree},
	{Name: "join", Description: "latency of clients while an empty server gets a large tree", minServers: 3, maxServers: maxServers, run: runJoin},
}

func isSizeScenario(name string) bool {
	return slices.ContainsFunc(sizeScenarios, func(s Scenario) bool { return s.Name == name })
}

// LargeScaleSizes holds the numbers of sessions, watches and znodes for the large-scale scenarios in sizeScenarios.
type LargeScaleSizes struct {
	FailoverSessions, FailoverWatches int
	ConnectStormSessions              int
	Watches                           []int // numbers of watches, in ascending order
	TreeZnodes                        []int // tree sizes, in ascending order; a fifth of the znodes are children of one parent
	FollowerJoinZnodes                int
	FollowerJoinRequestRate           int  // requests per second, half of them writes
	OfflineFill                       bool // large-tree and join write Troupe's data directories instead of sending creates
	SessionTimeout                    time.Duration
}

func defaultSizes() LargeScaleSizes {
	return LargeScaleSizes{FailoverSessions: 36_000, FailoverWatches: 10_000_000, ConnectStormSessions: 50_000,
		Watches:    []int{5_000_000, 20_000_000, 50_000_000},
		TreeZnodes: []int{5_000_000, 50_000_000}, FollowerJoinZnodes: 10_000_000, FollowerJoinRequestRate: 2000, SessionTimeout: 30 * time.Second}
}

func (s *LargeScaleSizes) check(wrong *report.OptionErrors) {
	const maxSessions, maxEntries = 1_000_000, 1_000_000_000
	wrong.CheckRange("failover-sessions", s.FailoverSessions, 1, maxSessions)
	wrong.CheckRange("failover-watches", s.FailoverWatches, 1, min(maxEntries, max(s.FailoverSessions, 1)*1_000_000))
	wrong.CheckRange("storm-sessions", s.ConnectStormSessions, 1, maxSessions)
	wrong.CheckRange("join-znodes", s.FollowerJoinZnodes, 1, maxEntries)
	wrong.CheckRange("join-rate", s.FollowerJoinRequestRate, 1, 1_000_000)
	ascending := func(name string, sizes []int, least int) {
		for _, n := range sizes {
			wrong.CheckRange(name, n, least, maxEntries)
			least = n + 1
		}
	}
	ascending("watches", s.Watches, 1)
	ascending("tree-znodes", s.TreeZnodes, smallTreeZnodes+1)
	if s.SessionTimeout < 4*time.Second || s.SessionTimeout > 40*time.Second {
		*wrong = append(*wrong, fmt.Errorf("session-timeout is %v, want 4s to 40s, which servers grant by default", s.SessionTimeout))
	}
}

// Name suffixes of results.
const (
	labelAllBack   = "until all are back with their watches"
	labelExpired   = "expired"
	eventsLost     = "events lost or wrong"
	labelAllServed = "until all are served"
	establishedAt  = "p99 of established clients meanwhile"
	beyondPath     = "memory of each beyond its path"
	labelRestart   = "restart after kill -9"
	ofSmallTree    = "against a small tree"
	labelP99Ratio  = "p99 against before"
)

// cpuMeter measures the CPU time of some processes since its creation.
type cpuMeter struct {
	pids  []int
	start time.Duration
	err   error
}

func newCPUMeter(pids ...int) cpuMeter {
	start, err := load.CPUTime(pids...)
	return cpuMeter{pids, start, err}
}

func (m cpuMeter) cpuTime() (time.Duration, error) {
	if m.err != nil {
		return 0, m.err
	}
	now, err := load.CPUTime(m.pids...)
	return now - m.start, err
}

func pids(all []*servers.Server) (pids []int) {
	for _, s := range all {
		pids = append(pids, s.Pid())
	}
	return pids
}

func addrs(all []*servers.Server) (addrs []string) {
	for _, s := range all {
		addrs = append(addrs, s.Addr)
	}
	return addrs
}

// serversExcept returns the servers other than the one with index i.
func (w *RunEnv) serversExcept(i int) []*servers.Server {
	return slices.Delete(slices.Clone(w.Servers), i, i+1)
}

func microsEach(d time.Duration, n int) float64 { return d.Seconds() * 1e6 / float64(max(n, 1)) }

// awaitIdle waits until the servers have finished their checkpoints and compactions, which would otherwise count as the
// cost of what is measured next. It gives up after ten times the timeout for stable memory.
func (w *RunEnv) awaitIdle(ctx context.Context, all []*servers.Server) error {
	window := min(2*time.Second, w.Duration)
	for deadline := time.Now().Add(10 * w.StableMemoryTimeout); time.Now().Before(deadline); {
		meter := newCPUMeter(pids(all)...)
		if err := servers.Sleep(ctx, window); err != nil {
			return err
		}
		if spent, err := meter.cpuTime(); err != nil || spent <= window/10 {
			return err
		}
	}
	return w.Progressf("the servers are still busy %v after the last write; measuring anyway", 10*w.StableMemoryTimeout)
}
