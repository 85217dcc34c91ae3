package scenario

import (
	"context"
	"fmt"

	"troupe/bench/internal/load"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
)

// forEachTreeSize fills a server to each size in turn. At each size it measures the server's memory, the time
// of a start after kill -9, and the memory after that.
func forEachTreeSize(ctx context.Context, w *RunEnv) (results []Result, err error) {
	s := w.Servers[0]
	took, err := w.restart(ctx, s)
	if err != nil {
		return nil, err
	}
	empty, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	results = append(results, Result{"start, empty", "ms", took}, Result{"memory, empty", "MiB", float64(empty) / (1 << 20)})
	tree, err := loadgen.NewGrowingTree(ctx, w.Addrs, smallValue)
	if err != nil {
		return nil, err
	}
	for _, n := range w.Znodes {
		if err := tree.GrowTo(ctx, n); err != nil {
			return nil, fmt.Errorf("%d znodes: %w", n, err)
		}
		full, err := w.residentBytes(ctx)
		if err != nil {
			return nil, err
		}
		took, err = w.restart(ctx, s)
		if err != nil {
			return nil, err
		}
		again, err := w.residentBytes(ctx)
		if err != nil {
			return nil, err
		}
		each := func(bytes int64) float64 { return float64(bytes-empty) / float64(n) }
		results = append(results, Result{fmt.Sprintf("%d znodes: memory of each", n), "B", each(full)},
			Result{fmt.Sprintf("%d znodes: start after kill -9", n), "ms", took},
			Result{fmt.Sprintf("%d znodes: memory of each after it", n), "B", each(again)})
	}
	return results, nil
}

// restart kills a server, starts it, and returns how many milliseconds it takes to serve again.
func (w *RunEnv) restart(ctx context.Context, s *servers.Server) (float64, error) {
	return load.MeasureRestart(ctx, s, func(context.Context, *servers.Server) error { return s.Kill() })
}
