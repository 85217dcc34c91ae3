package chaos

import (
	"context"
	"time"

	"troupe/bench/servers"
)

// RetryUntil repeats an attempt until it succeeds. If ctx ends first, it returns the last error that ctx has not caused.
func RetryUntil(ctx context.Context, attempt func() error) error {
	return RetryEvery(ctx, 50*time.Millisecond, attempt)
}

// RetryEvery is RetryUntil with a given pause between the attempts.
func RetryEvery(ctx context.Context, pause time.Duration, attempt func() error) error {
	var last error
	for {
		err := attempt()
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if servers.Sleep(ctx, pause) != nil {
			return last
		}
	}
}
