package loadgen

import (
	"context"
	"errors"
	"sync"
)

// WorkerGroup is a group of goroutines that each repeat a function. Its context ends when the first of them fails.
type WorkerGroup struct {
	context.Context
	end   context.CancelCauseFunc
	works sync.WaitGroup
}

var errOver = errors.New("the worker group was stopped")

// StartWorkers starts n goroutines. Worker i calls work repeatedly until the group is stopped.
func StartWorkers(ctx context.Context, n int, work func(ctx context.Context, i int) error) *WorkerGroup {
	s := &WorkerGroup{}
	s.Context, s.end = context.WithCancelCause(ctx)
	for i := range n {
		s.works.Go(func() {
			for s.Err() == nil {
				if err := work(s, i); err != nil {
					s.end(err) // only the first error is kept
				}
			}
		})
	}
	return s
}

// Stop cancels the context and waits for all workers. It returns the error of a worker that failed earlier, if any.
func (s *WorkerGroup) Stop() error {
	s.end(errOver)
	s.works.Wait()
	if err := context.Cause(s); err != errOver {
		return err
	}
	return nil
}
