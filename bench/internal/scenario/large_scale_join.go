package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
)

// joinVariants lists the CPU priorities at which the joining server runs. At the lowest priority it takes almost no CPU
// time from the other servers, as if it had its own machine, although it still shares their disk.
var joinVariants = []struct {
	name string
	idle bool
}{{"sharing the CPUs", false}, {"at the lowest CPU priority", true}}

// runJoin replaces a follower by an empty server, while clients of the other servers read and write at a fixed rate.
func runJoin(ctx context.Context, w *RunEnv) (results []Result, err error) {
	leader, err := w.ensemble.Leader(ctx)
	if err != nil {
		return nil, err
	}
	i := (leader + 1) % len(w.Servers)
	rest := w.serversExcept(i)
	if err := w.Servers[i].Kill(); err != nil {
		return nil, err
	}
	if err := w.fill(ctx, loadgen.NewLargeTree(smallValue), w.FollowerJoinZnodes, rest); err != nil {
		return nil, err
	}
	if err := w.awaitIdle(ctx, rest); err != nil {
		return nil, err
	}
	clients, err := startProbe(ctx, addrs(rest), w.FollowerJoinRequestRate)
	if err != nil {
		return nil, err
	}
	before := period{time.Now().Add(w.Duration / 4), time.Now().Add(w.Duration)}
	err = servers.Sleep(ctx, w.Duration)
	joins := make([]period, len(joinVariants))
	for v := 0; v < len(joins) && err == nil; v++ {
		joins[v], err = w.joinEmpty(ctx, i, joinVariants[v].idle)
	}
	if err := errors.Join(err, clients.stop()); err != nil {
		return nil, err
	}
	add := func(what, unit string, value float64) {
		results = append(results, Result{fmt.Sprintf("%d znodes, %d requests/s: %s", w.FollowerJoinZnodes, w.FollowerJoinRequestRate, what), unit, value})
	}
	readsBefore, writesBefore := clients.p99(before)
	add("reads, p99 before", "ms", readsBefore)
	add("writes, p99 before", "ms", writesBefore)
	for v, during := range joins {
		reads, writes := clients.p99(during)
		variant := joinVariants[v].name
		add(variant+", until the new server serves", "s", during.to.Sub(during.from).Seconds())
		add(variant+", reads, "+labelP99Ratio, "times", reads/max(readsBefore, 1e-3))
		add(variant+", writes, "+labelP99Ratio, "times", writes/max(writesBefore, 1e-3))
	}
	return results, nil
}

// joinEmpty restarts server i without its data, and returns the period from its start until it serves.
func (w *RunEnv) joinEmpty(ctx context.Context, i int, idle bool) (period, error) {
	s := w.Servers[i]
	if err := errors.Join(s.Kill(), w.ensemble.Wipe(i)); err != nil {
		return period{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	began := time.Now()
	err := s.StartWithoutWaiting()
	if err == nil && idle {
		s.ExpectAlarms(alarms.OfStuck...) // a busy machine leaves it without a CPU for many seconds
		err = setIdlePriority(s.Pid())
	}
	if err == nil {
		err = s.WaitServing(ctx)
	}
	return period{began, time.Now()}, err
}
