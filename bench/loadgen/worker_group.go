package loadgen

import (
	"context"
	"errors"
	"sync"
)

// WorkerGroup is a group of goroutines that each repeat a function. Its context ends when the first of them fails.
type WorkerGroup struct {
	context.Context
	cancel  context.CancelCauseFunc
	workers sync.WaitGroup
}

var errGroupStopped = errors.New("the worker group was stopped")

// StartWorkers starts n goroutines. Worker i calls work repeatedly until the group is stopped.
func StartWorkers(ctx context.Context, n int, work func(ctx context.Context, i int) error) *WorkerGroup {
	s := &WorkerGroup{}
	s.Context, s.cancel = context.WithCancelCause(ctx)
	for i := range n {
		s.workers.Go(func() {
			for s.Err() == nil {
				if err := work(s, i); err != nil {
					s.cancel(err) // only the first error is kept
				}
			}
		})
	}
	return s
}

// Stop cancels the context and waits for all workers. It returns the error of a worker that failed earlier, if any.
func (s *WorkerGroup) Stop() error {
	s.cancel(errGroupStopped)
	s.workers.Wait()
	if err := context.Cause(s); err != errGroupStopped {
		return err
	}
	return nil
}
