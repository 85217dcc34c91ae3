package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/bench/internal/scenario/swarm"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire"
)

const (
	stormProbeRate  = 500 // requests per second of the established clients
	sessionsInGroup = 100 // number of sessions that watch the same znodes in the failover scenario
	electionTimeout = 2 * time.Minute
)

// runConnectionStorm connects many sessions at once. A session is served once its first read has been answered.
func runConnectionStorm(ctx context.Context, w *RunEnv) (results []Result, err error) {
	if err := w.warmUpJVM(ctx); err != nil {
		return nil, err
	}
	n := w.ConnectStormSessions
	empty, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	all, err := swarm.Start(w.ChildProcessBinary, swarm.Plan{Servers: w.Addrs, Sessions: n, Timeout: w.SessionTimeout})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, all.Stop()) }()
	established, err := startProbe(ctx, w.Addrs, stormProbeRate)
	if err != nil {
		return nil, err
	}
	began, serverCPU, clientCPU := time.Now(), newCPUMeter(pids(w.Servers)...), newCPUMeter(all.Pids()...)
	status, err := all.Await(ctx, func(s *swarm.Status) bool { return s.ReadySessions()+s.ExpiredSessions == n })
	ofServers, serverErr := serverCPU.cpuTime()
	ofClients, clientErr := clientCPU.cpuTime()
	if err := errors.Join(err, serverErr, clientErr, established.stop()); err != nil {
		return nil, err
	}
	full, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	reads, writes := established.p99(period{began, status.LastReady})
	name := func(what string) string { return fmt.Sprintf("%d sessions: %s", n, what) }
	return []Result{
		{name(labelAllServed), "s", status.LastReady.Sub(began).Seconds()},
		{name(labelExpired), "sessions", float64(status.ExpiredSessions)},
		{name("failed attempts"), "connections", float64(status.ConnectionFailures)},
		{name("reads, " + establishedAt), "ms", reads},
		{name("writes, " + establishedAt), "ms", writes},
		{name("CPU time of the servers for each"), "us", microsEach(ofServers, n)},
		{name("CPU time of the clients for each"), "us", microsEach(ofClients, n)},
		{name("memory of each"), "KiB", float64(full-empty) / float64(n) / 1024},
	}, nil
}

// runFailover kills the leader while many sessions hold data watches, and checks that every watch fires exactly once. Some
// watched znodes are set as soon as there is a new leader, while sessions are still reconnecting, and the rest once all
// sessions are back.
func runFailover(ctx context.Context, w *RunEnv) (results []Result, err error) {
	if err := w.warmUpJVM(ctx); err != nil {
		return nil, err
	}
	n := w.FailoverSessions
	plan := swarm.Plan{Servers: w.Addrs, Sessions: n, Timeout: w.SessionTimeout, WatchesPerSession: (w.FailoverWatches + n - 1) / n,
		WatchGroups: max(n/sessionsInGroup, 1)}
	if err := createWatched(ctx, &plan); err != nil {
		return nil, err
	}
	all, err := swarm.Start(w.ChildProcessBinary, plan)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, all.Stop()) }()
	before, err := all.Await(ctx, func(s *swarm.Status) bool { return s.ReadySessions() == n })
	if err != nil {
		return nil, fmt.Errorf("before the failover: %w", err)
	}
	memory, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	leader, err := w.ensemble.Leader(ctx)
	if err != nil {
		return nil, err
	}
	rest := w.serversExcept(leader)
	killed, cpu := time.Now(), newCPUMeter(pids(rest)...)
	if err := errors.Join(w.Servers[leader].Kill(), setWatched(ctx, addrs(rest), &plan, 0, 1)); err != nil {
		return nil, err
	}
	written := time.Since(killed)
	back, err := all.Await(ctx, func(s *swarm.Status) bool {
		return s.ReadyByServer[leader] == 0 && s.ReadySessions()+s.ExpiredSessions == n
	})
	spent, cpuErr := cpu.cpuTime()
	if err := errors.Join(err, cpuErr); err != nil {
		return nil, fmt.Errorf("after the failover: %w", err)
	}
	end, err := w.fireRemainingWatches(ctx, all, addrs(rest), &plan)
	if err != nil {
		return nil, err
	}
	name := func(what string) string {
		return fmt.Sprintf("%d sessions, %d watches: %s", n, n*plan.WatchesPerSession, what)
	}
	return []Result{
		{name("memory of all servers"), "MiB", float64(memory) / (1 << 20)},
		{name("until a new client has written"), "s", written.Seconds()},
		{name(labelAllBack), "s", max(back.LastReady.Sub(killed), written).Seconds()},
		{name("CPU time of the servers until then"), "s", spent.Seconds()},
		{name("reconnects"), "sessions", float64(end.Reconnects - before.Reconnects)},
		{name(labelExpired), "sessions", float64(end.ExpiredSessions)},
		{name(eventsLost), "events", float64(n*plan.WatchesPerSession - end.FiredWatches + end.UnexpectedEvents)},
	}, nil
}

// fireRemainingWatches sets the watched znodes that were not set during the failover, and returns the sessions' status once the
// events have arrived or have stopped coming. It takes at least 1.5 times Options.Duration (by default one session
// timeout), so that sessions that have not reached the new leader have time to expire.
func (w *RunEnv) fireRemainingWatches(ctx context.Context, all *swarm.Swarm, addrs []string, p *swarm.Plan) (swarm.Status, error) {
	began := time.Now()
	if err := setWatched(ctx, addrs, p, 1, p.WatchesPerSession); err != nil {
		return swarm.Status{}, err
	}
	_, err := all.Await(ctx, func(s *swarm.Status) bool {
		return s.FiredWatches >= (p.Sessions-s.ExpiredSessions)*p.WatchesPerSession
	})
	if err != nil && !errors.Is(err, swarm.ErrStalled) {
		return swarm.Status{}, err
	}
	if err := servers.Sleep(ctx, w.Duration*3/2-time.Since(began)); err != nil {
		return swarm.Status{}, err
	}
	return all.Status()
}

func createWatched(ctx context.Context, p *swarm.Plan) error {
	create := func(yield func(wire.Request) bool) {
		for g, more := 0, yield(loadgen.CreateRequest(swarm.WatchedRoot, nil)); g < p.WatchGroups && more; g++ {
			more = yield(loadgen.CreateRequest(swarm.WatchGroupPath(g), nil))
			for i := 0; i < p.WatchesPerSession && more; i++ {
				more = yield(loadgen.CreateRequest(swarm.WatchedPath(g, i), nil))
			}
		}
	}
	if err := loadgen.ExecuteInMultis(ctx, p.Servers[0], create); err != nil {
		return err
	}
	return syncAll(ctx, p.Servers)
}

// setWatched sets the watched znodes with indexes in [from, to) of each group of sessions. It retries while the
// ensemble has no leader, which is safe because setting a znode twice fires no further watch.
func setWatched(ctx context.Context, addrs []string, p *swarm.Plan, from, to int) error {
	set := func(yield func(wire.Request) bool) {
		for g := range p.WatchGroups {
			for i := from; i < to; i++ {
				if !yield(&wire.SetData{Path: swarm.WatchedPath(g, i), Version: -1}) {
					return
				}
			}
		}
	}
	for attempt, began := 0, time.Now(); ; attempt++ {
		err := loadgen.ExecuteInMultis(ctx, addrs[attempt%len(addrs)], set)
		if err == nil || time.Since(began) > electionTimeout {
			return err
		}
		if err := servers.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}
