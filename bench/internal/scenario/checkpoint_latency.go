package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
)

const (
	numKeys          = 1000
	valueSize        = 1024             // data size of each write, in bytes
	warmupTime       = 8 * time.Second  // unmeasured load before each measurement, to warm up the JVM
	peakMeasureTime  = 5 * time.Second  // how long Apache's peak throughput is measured
	followerDowntime = 5 * time.Second  // how long a killed follower stays down
	rejoinDuration   = 20 * time.Second // measured duration of the "rejoin" scenario; the kill comes a second into it
)

// runCheckpoints measures the latency of writes at a fixed rate, for each size of the tree, while the
// server writes checkpoints of it to disk.
func runCheckpoints(ctx context.Context, w *RunEnv) (results []Result, err error) {
	tree, err := loadgen.NewGrowingTree(ctx, w.Addrs, smallValue)
	if err != nil {
		return nil, err
	}
	rig, err := load.NewDriver(ctx, w.Addrs, numKeys, valueSize)
	if err != nil {
		return nil, err
	}
	for _, n := range w.Znodes {
		if err := tree.GrowTo(ctx, n); err != nil {
			return nil, fmt.Errorf("%d znodes: %w", n, err)
		}
		s, err := rig.Measure(ctx, load.Set, w.Rate, warmupTime, w.Duration)
		if err != nil {
			return nil, err
		}
		name := func(what string) string { return fmt.Sprintf("%d znodes, %.0f sets/s: %s", n, w.Rate, what) }
		results = append(results, Result{name("p50"), "ms", s.P50 / 1000}, Result{name("p99"), "ms", s.P99 / 1000},
			Result{name("p99.9"), "ms", s.P999 / 1000})
	}
	return results, nil
}

// runRejoin kills a follower and starts it again while the others take writes at a fixed rate.
func runRejoin(ctx context.Context, w *RunEnv) (results []Result, err error) {
	followers := servers.ServersInMode(ctx, w.Servers, "follower")
	if len(followers) == 0 {
		return nil, errors.New("no server follows")
	}
	victim := w.Servers[followers[0]]
	var addrs []string // client addresses of the servers that stay up
	for _, s := range w.Servers {
		if s != victim {
			addrs = append(addrs, s.Addr)
		}
	}
	rig, err := load.NewDriver(ctx, addrs, numKeys, valueSize)
	if err != nil {
		return nil, err
	}
	type result struct {
		sample load.Sample
		err    error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	loaded := make(chan result, 1)
	go func() {
		sample, err := rig.Measure(ctx, load.Set, w.Rate, warmupTime, rejoinDuration)
		loaded <- result{sample, err}
	}()
	took, err := w.measureOutage(ctx, victim)
	if err != nil {
		cancel()
		<-loaded
		return nil, err
	}
	measured := <-loaded
	if measured.err != nil {
		return nil, measured.err
	}
	name := func(what string) string { return fmt.Sprintf("%.0f sets/s: %s", w.Rate, what) }
	return []Result{{name("a follower away for 5 s serves again"), "ms", took}, {name("p99 meanwhile"), "ms", measured.sample.P99 / 1000},
		{name("p99.9 meanwhile"), "ms", measured.sample.P999 / 1000}}, nil
}

// measureOutage kills a server after the warm-up, starts it later, and returns how many milliseconds passed from its
// start until it served again.
func (w *RunEnv) measureOutage(ctx context.Context, victim *servers.Server) (float64, error) {
	if err := servers.Sleep(ctx, warmupTime+time.Second); err != nil {
		return 0, err
	}
	return load.MeasureRestart(ctx, victim, func(ctx context.Context, s *servers.Server) error {
		return errors.Join(s.Kill(), servers.Sleep(ctx, followerDowntime))
	})
}

// halfOfApache measures the highest rate of writes that Apache ZooKeeper reaches on this machine, and returns half of
// it: a fixed rate that both servers can sustain.
func (o *Options) halfOfApache(ctx context.Context) (rate float64, err error) {
	w, end, err := o.startServers(ctx, string(servers.Apache), false)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, end(err == nil)) }()
	rig, err := load.NewDriver(ctx, w.Addrs, numKeys, valueSize)
	if err != nil {
		return 0, err
	}
	s, err := rig.Measure(ctx, load.Set, 0, warmupTime, peakMeasureTime)
	if err != nil {
		return 0, err
	}
	return s.OpsPerSecond / 2, o.Progressf("Apache's highest rate is %.0f sets/s, so both are given %.0f", s.OpsPerSecond, s.OpsPerSecond/2)
}
