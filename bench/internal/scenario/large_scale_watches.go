package scenario

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"troupe/bench/internal/scenario/swarm"
)

// watchingSessions is the number of sessions that register watches each time the watch count is increased.
const watchingSessions = 100

// runWatches adds exist watches in steps, each watch on a path of its own: watches that share a path take less memory.
func runWatches(ctx context.Context, w *RunEnv) (results []Result, err error) {
	empty, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	total := 0
	for step, n := range w.Watches {
		plan := swarm.Plan{Servers: w.Addrs, FirstSession: step * watchingSessions, Sessions: watchingSessions, Timeout: w.SessionTimeout,
			WatchesPerSession: max((n-total+watchingSessions-1)/watchingSessions, 1), WatchGroups: math.MaxInt32, ExistsWatches: true}
		added := plan.Sessions * plan.WatchesPerSession
		total += added
		all, startErr := swarm.Start(w.ChildProcessBinary, plan)
		if startErr != nil {
			return results, startErr
		}
		defer func() { err = errors.Join(err, all.Stop()) }() // stop the sessions only on return, so that their watches count in the later, larger measurements
		cpu := newCPUMeter(pids(w.Servers)...)
		_, addErr := all.Await(ctx, func(s *swarm.Status) bool { return s.ReadySessions() == plan.Sessions })
		spent, cpuErr := cpu.cpuTime()
		full, memoryErr := w.residentBytes(ctx)
		if err := errors.Join(addErr, cpuErr, memoryErr, w.checkWatchCount(ctx, total)); err != nil {
			return results, fmt.Errorf("%d watches: %w", total, err)
		}
		name := func(what string) string { return fmt.Sprintf("%d watches: %s", total, what) }
		results = append(results, Result{name(beyondPath), "B", float64(full-empty)/float64(total) - float64(swarm.WatchedPathLength)},
			Result{name("CPU time to add one"), "us", microsEach(spent, added)})
	}
	return results, nil
}

// checkWatchCount fails unless the server holds exactly want watches.
func (w *RunEnv) checkWatchCount(ctx context.Context, want int) error {
	ctx, cancel := context.WithTimeout(ctx, w.SessionTimeout)
	defer cancel()
	answer, err := w.Servers[0].FourLetterWord(ctx, "wchs")
	if err == nil && !strings.HasSuffix(strings.TrimSpace(answer), fmt.Sprint("Total watches:", want)) {
		err = fmt.Errorf("wchs answers %q, want %d watches", answer, want)
	}
	return err
}
