package load

import (
	"context"
	"errors"
	"time"

	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire/client"
)

// runWorkers performs one run in which n goroutines each repeat a blocking operation. The operation returns its latency.
func (t *target) runWorkers(ctx context.Context, r run, n int, operation func(ctx context.Context, worker int) (time.Duration, error)) (Sample, error) {
	all := make([]loadgen.Latencies, n)
	for i := range all {
		all[i] = loadgen.NewLatencies()
	}
	start := time.Now().Add(r.warmup)
	workers := loadgen.StartWorkers(ctx, n, func(ctx context.Context, i int) error {
		latency, err := operation(ctx, i)
		if err == nil && time.Now().After(start) {
			all[i].Record(latency)
		}
		return err
	})
	t.leader = t.leaderIndex(ctx)
	// Sleep fails only if a worker has failed or the context has ended, and Stop returns that error.
	_ = servers.Sleep(workers, time.Until(start))
	before, err := t.usage()
	_ = servers.Sleep(workers, time.Until(start.Add(r.duration)))
	if err = errors.Join(err, workers.Stop()); err != nil {
		return Sample{}, err
	}
	after, err := t.usage()
	sum := loadgen.NewLatencies()
	for _, l := range all {
		sum.Merge(l.Histogram)
	}
	return newSample(sum, before, after), err
}

// connectOnce is one operation of the Connect workload. It opens a session and closes it, and returns the time to open it.
func (t *target) connectOnce(ctx context.Context, worker int) (time.Duration, error) {
	o := t.options()
	o.Servers, o.ConnectTimeout = t.addrs[worker%len(t.addrs):][:1], loadgen.SessionTimeout // a loaded server may be slow to accept
	begun := time.Now()
	c, err := client.Dial(ctx, o)
	if err != nil {
		return 0, err
	}
	return time.Since(begun), c.Close(ctx)
}

// connectWithFailover is connectOnce for external servers: it counts a failure, and tries the next server.
func (t *target) connectWithFailover(ctx context.Context, worker int) (time.Duration, error) {
	for ; ; worker++ {
		latency, err := t.connectOnce(ctx, worker)
		if err == nil {
			t.external.meter.operations.Add(1)
			return latency, nil
		}
		if servers.Sleep(ctx, loadgen.RetryPause) != nil {
			return 0, err
		}
		t.external.meter.errors.Add(1)
	}
}
