//go:build integration

package loadgen

import (
	"context"
	"errors"
	"testing"
)

// TestWorkerGroup_StopsAtTheFirstFailure: the first failure cancels the other workers, and Stop returns it. Without a
// failure, Stop returns nil.
func TestWorkerGroup_StopsAtTheFirstFailure(t *testing.T) {
	for _, want := range []error{nil, errors.New("broken")} {
		ready := make(chan struct{}, 3)
		s := StartWorkers(t.Context(), 3, func(ctx context.Context, i int) error {
			ready <- struct{}{}
			if i == 1 && want != nil {
				return want
			}
			<-ctx.Done()
			return context.Cause(ctx)
		})
		if want != nil {
			<-s.Done()
		} else {
			for range 3 {
				<-ready
			}
		}
		if err := s.Stop(); err != want {
			t.Errorf("%v, want %v", err, want)
		}
	}
}
