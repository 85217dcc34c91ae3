package znodecmd

import (
	"context"
	"sync/atomic"

	"troupe/cmd/troupe/internal/server/goruntime"
)

// tuneGC limits garbage by its size, as in a server, until stop is called. Go's default would double the memory of a large
// tree, and collect a small heap all the time. Without forSpeed, the limit is the low one of a server that is starting.
func tuneGC(ctx context.Context, forSpeed bool) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	var allowsBursts atomic.Bool
	allowsBursts.Store(forSpeed)
	go goruntime.TuneGC(ctx, &allowsBursts)
	return stop
}
