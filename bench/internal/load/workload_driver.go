package load

import (
	"context"
	"time"

	"troupe/bench/loadgen"
	"troupe/bench/servers"
)

// Driver runs workloads against servers that the caller has started.
type Driver struct{ t *target }

// NewDriver creates the znodes from which the workloads choose, and returns a driver for them. There are keys znodes, with
// valueBytes of data each.
func NewDriver(ctx context.Context, addrs []string, keys, valueBytes int) (*Driver, error) {
	t := &target{addrs: addrs, data: newDataset(loadgen.UniqueRoot(), loadgen.NewKeyChooser(keys, 0), valueBytes, warmupConcurrency.Sessions)}
	return &Driver{t}, loadgen.Execute(ctx, addrs, t.data.setUpScript())
}

// NewLocalDriver is like NewDriver for a local server process, whose CPU time is then measured too.
func NewLocalDriver(ctx context.Context, s *servers.Server, keys, valueBytes int) (*Driver, error) {
	r, err := NewDriver(ctx, []string{s.Addr}, keys, valueBytes)
	if err == nil {
		r.t.pids, r.t.leader = []int{s.Pid()}, -1
	}
	return r, err
}

// WarmUpZooKeeper sends reads and writes to local ZooKeeper servers until their CPU time per operation has levelled off. It
// returns false if it has given up.
func WarmUpZooKeeper(ctx context.Context, ensemble []*servers.Server) (level bool, err error) {
	var addrs []string
	var pids []int
	for _, s := range ensemble {
		addrs = append(addrs, s.Addr)
		pids = append(pids, s.Pid())
	}
	defaults := Defaults()
	r, err := NewDriver(ctx, addrs, defaults.Keys, defaults.ValueBytes)
	if err != nil {
		return false, err
	}
	r.t.name = Apache
	r.t.pids = pids
	r.t.leader = -1
	_, level, err = r.t.warmUp(ctx, run{Workload: MixedWorkload(50), Concurrency: warmupConcurrency}, maxWarmupSteps)
	return level, err
}

// Measure performs one run with 10 sessions x 40 outstanding requests. The two durations are those of the warm-up and
// of the measurement. rate is the requests per second of an open loop; 0 selects a closed loop.
func (r *Driver) Measure(ctx context.Context, w Workload, rate float64, warmup, duration time.Duration) (Sample, error) {
	return r.t.measure(ctx, run{Workload: w, Concurrency: warmupConcurrency, rate: rate, warmup: warmup, duration: duration})
}

// WaitIdle waits, for at most the given time, until the server has used almost no CPU for two seconds. A server that is
// writing a large checkpoint can pause for less than that.
func (r *Driver) WaitIdle(ctx context.Context, timeout time.Duration) error {
	return awaitIdle(ctx, []*target{r.t}, 2*time.Second, timeout)
}
