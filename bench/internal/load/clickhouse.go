package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/loadgen"
	"troupe/wire"
	"troupe/wire/client"
)

// ClickHouseWorkloads lists the workloads of RunClickHouse in the order of the report. The "production" workload comes last,
// because its large tree is not removed afterwards.
var ClickHouseWorkloads = []Workload{"prod-mix", "read", "write", "read-multi", "write-multi", "list-heavy", "churn", "large-payload", "single-hot-get",
	"multi-large", ClickHouseProduction}

// ClickHouseDefaults returns the options with which the published ClickHouseWorkloads results are measured.
func ClickHouseDefaults() Options {
	o := Defaults()
	o.Targets, o.Workloads, o.ConcurrencyLevels = []string{Troupe, Apache}, slices.Clone(ClickHouseWorkloads), []Concurrency{{640, 1}}
	o.Servers, o.ClickHouseProductionScale, o.Keys, o.Znodes = 3, 0.1, 1, 0
	o.Rounds = 1
	o.InitialWarmup = 15 * time.Second
	o.IdleWaitTimeout = 2 * time.Second
	return o
}

// ClickHouseReport is a Report with a table layout for ClickHouseWorkloads.
type ClickHouseReport struct{ *Report }

// RunClickHouse is like Run, for ClickHouseWorkloads.
func RunClickHouse(ctx context.Context, o Options) (ClickHouseReport, error) {
	var wrong report.OptionErrors
	report.CheckNames(&wrong, "target", o.Targets, runner.ZabTargets, "")
	report.CheckNames(&wrong, "workload", o.Workloads, ClickHouseWorkloads, "")
	if !(o.ClickHouseProductionScale > 0 && o.ClickHouseProductionScale <= 1) {
		wrong = append(wrong, fmt.Errorf("scale is %v, want more than 0, and 1 at most", o.ClickHouseProductionScale))
	}
	if len(wrong) > 0 {
		return ClickHouseReport{}, wrong.Err()
	}
	o.Workloads = slices.DeleteFunc(slices.Clone(ClickHouseWorkloads), func(w Workload) bool { return !slices.Contains(o.Workloads, w) })
	r, err := Run(ctx, o)
	return ClickHouseReport{r}, err
}

// measureClickHouse performs one run of one of ClickHouseWorkloads, and counts errors instead of stopping at the first. Each
// run of a Keeper stress test workload gets a fresh tree.
func (t *target) measureClickHouse(ctx context.Context, r run) (Sample, error) {
	play := func(script func(int) loadgen.RequestSource) (Sample, error) {
		var failed atomic.Int64
		sample, err := t.runScripts(ctx, r, &failed, script)
		sample.Errors = failed.Load()
		return sample, err
	}
	if r.Workload == ClickHouseProduction {
		return play(func(int) loadgen.RequestSource { return productionScript(t.groups) })
	}
	tree, rng := newStressTree(stressWorkloads[r.Workload]), rand.New(rand.NewPCG(0, 1))
	var creates []wire.Request
	for _, path := range tree.paths() {
		creates = append(creates, loadgen.CreateRequest(path, tree.value(rng)))
	}
	if err := loadgen.Execute(ctx, t.addrs, loadgen.SourceOf(creates)); err != nil {
		return Sample{}, err
	}
	sample, err := play(tree.script)
	if err != nil {
		return Sample{}, err
	}
	return sample, t.deleteSubtree(ctx, tree.paths())
}

// deleteSubtree deletes a subtree. parents must list every znode of the subtree that may have children, ancestors first.
func (t *target) deleteSubtree(ctx context.Context, parents []string) (err error) {
	conn, err := client.Dial(ctx, client.Options{Servers: t.addrs, SessionTimeout: loadgen.SessionTimeout, MaxFrame: 1 << 30})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close(ctx)) }()
	var deletes []wire.Request
	for _, parent := range slices.Backward(parents) {
		names, _, err := conn.Children(ctx, parent, false)
		if err != nil {
			return err
		}
		for _, name := range names {
			deletes = append(deletes, &wire.Delete{Path: parent + "/" + name, Version: -1})
		}
	}
	for some := range slices.Chunk(append(deletes, &wire.Delete{Path: parents[0], Version: -1}), 1000) {
		if _, err := conn.Multi(ctx, some...); err != nil {
			return err
		}
	}
	return nil
}

// Document returns one table, with a line for each workload.
func (r ClickHouseReport) Document() *report.Document {
	var b report.Document
	s := &r.Settings
	b.Paragraph(r.Summary(s.JVMHeap))
	method := fmt.Sprintf("Servers of each kind: %d. %s. Runs of each row: %d, of %v s after %v s unmeasured. A multi counts as one request.",
		s.Servers, cmp.Or(s.ForceSync, "Every write is synced"), s.Rounds, s.Seconds, s.WarmupSeconds)
	if shape, rate := productionShape(s.ClickHouseProductionScale); slices.ContainsFunc(r.Rows,
		func(row WorkloadResults) bool { return row.Workload == ClickHouseProduction }) {
		method += fmt.Sprintf(" In the row %s, %.0f requests a second are due, of %s, on %d znodes.", ClickHouseProduction, rate, shape,
			scaled(productionGroups, s.ClickHouseProductionScale)*(1+groupLists*(1+listLength)+groupOthers))
	}
	b.Paragraph(method)
	b.Header("load", "sessions", "requests/s: Troupe", "Apache", "ratio", "p99 ms: Troupe", "Apache", "server CPU us/request: Troupe",
		"Apache", "errors: Troupe", "Apache", "spread of the ratio", "notes")
	for i := range r.Rows {
		row := &r.Rows[i]
		zooKeeper := row.FastestZooKeeper()
		both := func(format string, figure func(*TargetSamples) float64) []string {
			cells := []string{"-", "-"}
			for i, target := range []string{Troupe, zooKeeper} {
				if s := row.SamplesOf(target); s != nil {
					cells[i] = fmt.Sprintf(format, figure(s))
				}
			}
			return cells
		}
		b.Row(slices.Concat([]string{string(row.Workload), fmt.Sprint(row.Concurrency.Sessions)},
			both("%.0f", func(s *TargetSamples) float64 { return s.Median.OpsPerSecond }), []string{report.FormatRatio(row.ThroughputRatio(Troupe, zooKeeper))},
			both("%.1f", func(s *TargetSamples) float64 { return s.Median.P99 / 1000 }),
			both("%.1f", func(s *TargetSamples) float64 { return s.Median.ServerCPU }),
			both("%.0f", func(s *TargetSamples) float64 { return float64(s.Errors()) }),
			[]string{row.FormatRatioSpread(Troupe, zooKeeper), row.Notes()})...)
	}
	return &b
}
