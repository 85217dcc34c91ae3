package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/loadgen"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	watchedPath   = "/watched"
	fanOutWarm    = 10 // number of changes that are made before the measurement, as a warm-up
	fanOutChanges = 20
)

// runFanOut has many sessions watch one znode, and measures the time from sending a change until the
// last of them has its event.
func runFanOut(ctx context.Context, w *RunEnv) (results []Result, err error) {
	for _, n := range w.Watchers {
		lasts, err := w.fanOutLatencies(ctx, n)
		if err != nil {
			return nil, fmt.Errorf("%d watchers: %w", n, err)
		}
		results = append(results, Result{fmt.Sprintf("last of %d told", n), "ms", report.Median(lasts)},
			Result{fmt.Sprintf("last of %d told, slowest change", n), "ms", slices.Max(lasts)})
	}
	return results, nil
}

// fanOutLatencies returns, for each change, the milliseconds until the last of n watchers received its event.
func (w *RunEnv) fanOutLatencies(ctx context.Context, n int) (lasts []float64, err error) {
	told := &countdown{}
	watchers, err := loadgen.Connect(ctx, n, w.Addrs, client.Options{SessionTimeout: 30 * time.Second,
		OnEvent: func(wire.WatchEvent) { told.done() }})
	defer func() { err = errors.Join(err, loadgen.CloseAll(ctx, watchers)) }()
	if err != nil {
		return nil, err
	}
	lost := make(chan error, n)
	for _, c := range watchers {
		go func() {
			<-c.Done()
			lost <- c.Err()
		}()
	}
	writer := watchers[0]
	if _, err := writer.Create(ctx, watchedPath, nil, wire.OpenACL, wire.ModePersistent); err != nil && !errors.Is(err, wire.NodeExists) {
		return nil, err
	}
	if err := loadgen.SendOnAll(ctx, watchers, func(int) wire.Request { return &wire.Sync{Path: watchedPath} }); err != nil {
		return nil, err
	}
	for i := range fanOutWarm + fanOutChanges {
		if err := loadgen.SendOnAll(ctx, watchers, func(int) wire.Request { return &wire.GetData{Path: watchedPath, Watch: true} }); err != nil {
			return nil, err
		}
		all := told.reset(n)
		began := time.Now()
		if _, err := writer.Set(ctx, watchedPath, make([]byte, 100), -1); err != nil {
			return nil, err
		}
		select {
		case end := <-all:
			if i >= fanOutWarm {
				lasts = append(lasts, report.Millis(end.Sub(began)))
			}
		case err := <-lost:
			return nil, fmt.Errorf("a watcher has lost its connection: %w", err)
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	return lasts, nil
}

// countdown waits for a given number of calls to its done method, and reports the time of the last call.
type countdown struct {
	mu        sync.Mutex
	remaining int
	finished  chan time.Time
}

// reset resets the countdown to n. The returned channel receives the time at which the count reaches zero.
func (c *countdown) reset(n int) <-chan time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remaining, c.finished = n, make(chan time.Time, 1)
	return c.finished
}

func (c *countdown) done() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remaining--
	if c.remaining == 0 {
		c.finished <- time.Now()
	}
}
