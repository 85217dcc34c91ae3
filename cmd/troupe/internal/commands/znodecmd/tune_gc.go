package znodecmd

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"troupe/actors/data/memory"
	"troupe/cmd/troupe/internal/server/goruntime"
)

// tuneGC limits garbage by its size, as in a server, until stop is called. Go's default would double the memory of a large
// tree, and collect a small heap all the time.
func tuneGC(ctx context.Context) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	var allowsBursts atomic.Bool
	allowsBursts.Store(true)
	go goruntime.TuneGC(ctx, &allowsBursts)
	return stop
}

// limitGarbage keeps the memory of 'troupe log' low, because it runs beside a server, until ctx ends. It leaves GOGC alone if the
// user has set it.
func limitGarbage(ctx context.Context) {
	memory.SetGoMemoryLimit()
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	for tick := time.Tick(100 * time.Millisecond); os.Getenv("GOGC") == ""; {
		metrics.Read(samples)
		debug.SetGCPercent(gcPercentFor(samples[0].Value.Uint64(), samples[1].Value.Uint64()))
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
	}
}

// gcPercentFor allows garbage in proportion to what a collection costs. The replayed tree has hardly any pointers, so it is cheap to
// collect often. A long list of changes is full of them, and a fixed allowance would make its cost quadratic.
func gcPercentFor(liveBytes, scannedBytes uint64) int {
	const minGarbageBytes, minPercent, maxPercent = 12 << 20, 10, 300
	percent := 100 * max(minGarbageBytes, 2*scannedBytes) / max(liveBytes, 1)
	return int(min(max(percent, minPercent), maxPercent))
}
