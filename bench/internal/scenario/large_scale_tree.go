package scenario

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	smallTreeZnodes = 10_000 // size of the small tree that serves as the baseline for the large ones
	startTimeout    = 15 * time.Minute
)

// runLargeTree grows a tree in steps. At each size it measures the memory, a restart, and the CPU time of writes.
func runLargeTree(ctx context.Context, w *RunEnv) (results []Result, err error) {
	tree := loadgen.NewLargeTree(smallValue)
	empty, err := w.residentBytes(ctx)
	if err != nil {
		return nil, err
	}
	if err := tree.GrowTo(ctx, w.Addrs[0], smallTreeZnodes); err != nil {
		return nil, err
	}
	if w.Target == string(servers.Apache) {
		if _, err := w.writeCosts(ctx, tree); err != nil { // warms up the JVM
			return nil, err
		}
	}
	small, err := w.writeCosts(ctx, tree)
	if err != nil {
		return nil, err
	}
	for i, load := range treeWrites {
		results = append(results, Result{fmt.Sprintf("%d znodes: CPU time of %s", smallTreeZnodes, load.name), "us", small[i]})
	}
	for _, n := range w.TreeZnodes {
		more, err := w.measureTree(ctx, tree, n, empty, small)
		results = append(results, more...)
		if err != nil {
			return results, fmt.Errorf("%d znodes: %w", n, err)
		}
	}
	return results, nil
}

// measureTree grows the tree to n znodes, and measures memory, disk space, write costs and restart time. emptyMemory and
// smallTreeCosts are baselines: the empty server's memory, and the costs of treeWrites in a small tree.
func (w *RunEnv) measureTree(ctx context.Context, tree *loadgen.LargeTree, n int, emptyMemory int64, smallTreeCosts []float64) (results []Result, err error) {
	s, added := w.Servers[0], n-tree.Len()
	add := func(what, unit string, value float64) {
		results = append(results, Result{fmt.Sprintf("%d znodes: %s", n, what), unit, value})
	}
	cpu := newCPUMeter(s.Pid())
	if err := w.fill(ctx, tree, n, w.Servers); err != nil {
		return nil, err
	}
	idleErr := w.awaitIdle(ctx, w.Servers)
	usage, usageErr := s.ResourceUsage(ctx)
	if err := errors.Join(idleErr, usageErr); err != nil {
		return nil, err
	}
	if !w.fillsOffline() {
		spent, err := cpu.cpuTime()
		if err != nil {
			return nil, err
		}
		add("CPU time to create one", "us", microsEach(spent, added))
	}
	add("memory of each", "B", float64(usage.MemoryBytes-emptyMemory)/float64(n))
	add("disk space of each", "B", float64(usage.DiskBytes)/float64(n))
	costs, err := w.writeCosts(ctx, tree)
	if err != nil {
		return results, err
	}
	for i, load := range treeWrites {
		add("CPU time of "+load.name, "us", costs[i])
		add(load.name+" "+ofSmallTree, "times", costs[i]/max(smallTreeCosts[i], 1e-3))
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	took, err := w.restart(ctx, s)
	if err == nil {
		add(labelRestart, "s", took/1000)
	}
	return results, err
}

// treeWrites lists the kinds of writes whose CPU cost is compared between tree sizes. Each has a function that returns
// one session's requests.
var treeWrites = []struct {
	name   string
	script func(t *loadgen.LargeTree, rng *rand.Rand) loadgen.RequestSource
}{
	{"a set of 1000 hot znodes", func(t *loadgen.LargeTree, rng *rand.Rand) loadgen.RequestSource {
		return func() wire.Request { return t.SetDataRequest(rng.IntN(numKeys)*(t.Len()/numKeys), rng) }
	}},
	{"a set of any znode", func(t *loadgen.LargeTree, rng *rand.Rand) loadgen.RequestSource {
		return func() wire.Request { return t.SetDataRequest(rng.IntN(t.Len()), rng) }
	}},
	{"a create or delete under the large parent", func(t *loadgen.LargeTree, rng *rand.Rand) loadgen.RequestSource {
		prefix, n := fmt.Sprintf("%s/%016x-", loadgen.WideParentPath, rng.Uint64()), 0
		return func() wire.Request {
			path := fmt.Sprint(prefix, n/2)
			n++
			if n%2 == 1 {
				return loadgen.CreateRequest(path, t.Next(rng))
			}
			return &wire.Delete{Path: path, Version: -1}
		}
	}},
}

// writeCosts returns the server's CPU time for each of treeWrites at full load, in microseconds.
func (w *RunEnv) writeCosts(ctx context.Context, tree *loadgen.LargeTree) (costs []float64, err error) {
	const sessions = 10
	run := loadgen.Measurement{Outstanding: 40, Warmup: w.Duration / 20, Duration: w.Duration / 4}
	for _, load := range treeWrites {
		var scripts []loadgen.RequestSource
		for range sessions {
			scripts = append(scripts, load.script(tree, rand.New(rand.NewPCG(rand.Uint64(), 0))))
		}
		var marks []time.Duration
		cpu := newCPUMeter(pids(w.Servers)...)
		done, err := run.Measure(ctx, client.Options{SessionTimeout: loadgen.SessionTimeout}, w.Addrs, scripts, func() (time.Time, error) {
			spent, err := cpu.cpuTime()
			marks = append(marks, spent)
			return time.Now(), err
		})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", load.name, err)
		}
		costs = append(costs, microsEach(marks[1]-marks[0], int(done.TotalCount())))
	}
	return costs, nil
}
