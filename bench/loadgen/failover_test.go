//go:build integration

package loadgen

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
)

func TestMeasure_ResumesOnAnotherServerWithinTheRun(t *testing.T) {
	for _, rate := range []float64{0, 1000} {
		first, second := inmemory.Start(t), inmemory.Start(t)
		m := Measurement{Outstanding: 2, Rate: rate, Duration: time.Hour, MaxOutage: time.Minute,
			ErrorCount: new(atomic.Int64), OperationCount: new(atomic.Int64)}
		ctx, cancel := context.WithCancel(t.Context())
		result := make(chan error, 1)
		go func() {
			get := func() wire.Request { return &wire.GetData{Path: "/"} }
			_, err := m.Measure(ctx, client.Options{SessionTimeout: SessionTimeout}, []string{first.Addr(), second.Addr()},
				[]RequestSource{get}, func() (time.Time, error) { return time.Now(), nil })
			result <- err
		}()
		wait.Until(t, "the load runs", func() bool { return m.OperationCount.Load() > 0 })
		first.Kill()
		wait.Until(t, "the loss is counted", func() bool { return m.ErrorCount.Load() > 0 })
		m.OperationCount.Store(0)
		wait.Until(t, "the load goes on", func() bool { return m.OperationCount.Load() > 20 })
		second.Kill()
		cancel()
		if err := wait.Receive(t, result); !errors.Is(err, context.Canceled) {
			t.Errorf("rate %v: got %v, want the run to last until it is cancelled", rate, err)
		}
	}
}
