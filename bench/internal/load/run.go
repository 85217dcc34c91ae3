package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"troupe/bench/internal/load/etcd"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/loadgen"
)

// Run measures the throughput, latency, memory and startup time that the options select. All servers that it started
// have exited when it returns. Their files remain below Options.Dir. An ErrIncomplete comes with the finished rows.
func Run(ctx context.Context, o Options) (*Report, error) {
	if o.ExternalServers != "" {
		o.Targets = nil
		o.Progress = zerolog.SyncWriter(o.Progress) // the meter writes too
	}
	if err := o.check(); err != nil {
		return nil, err
	}
	if o.ExternalServers != "" {
		if err := o.fitData(); err != nil {
			return nil, err
		}
	}
	r := &Report{Settings: settings(&o), Ensemble: Ensemble{Voters: o.Servers, Observers: o.Observers}}
	err := o.Run(ctx, &r.Header, func() error { return o.measure(ctx, r) })
	switch {
	case err == nil:
		return r, nil
	case len(r.Rows) == 0:
		return nil, err
	}
	r.End()
	return r, Incomplete(err)
}

// ErrIncomplete matches the error of a benchmark that also returns the results that it has finished.
var ErrIncomplete = errors.New("the results are incomplete")

// Incomplete makes an error match ErrIncomplete.
func Incomplete(err error) error {
	if errors.Is(err, ErrIncomplete) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrIncomplete, err)
}

// measure runs the benchmarks under the options' CPU limit, and stores their results in the report.
func (o *Options) measure(ctx context.Context, r *Report) (err error) {
	enter, undo, err := o.limitCPUs()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, undo()) }()
	o.applyCPULimit = enter
	r.Rows, err = o.measureThroughput(ctx, r)
	if err != nil {
		return err
	}
	if o.Znodes > 0 && o.ExternalServers == "" && o.Servers == 1 {
		r.Footprint, err = o.measureFootprint(ctx)
	}
	return err
}

func (o *Options) limitCPUs() (enter, undo func() error, err error) {
	if o.CPUQuota > 0 {
		return limitEach(o.CPUQuota)
	}
	return limit(o.CPUs)
}

// recordVersion notes the version that a target reports.
func (t *target) recordVersion(ctx context.Context, m *report.Machine) error {
	var (
		answer string
		err    error
	)
	switch {
	case t.name == Etcd:
		answer, err = etcd.Version(ctx)
	case len(t.servers) > 0:
		answer, err = t.servers[0].FourLetterWord(ctx, "srvr")
	case t.external != nil && t.external.version != "":
		answer = t.external.version
	default:
		return nil
	}
	if err == nil {
		m.RecordVersion(t.name, answer)
	}
	return err
}

// measureThroughput starts the targets, and measures every workload at every concurrency level. It returns one row for each.
func (o *Options) measureThroughput(ctx context.Context, r *Report) (rows []WorkloadResults, err error) {
	targets, err := o.startAll(ctx)
	defer func() { err = errors.Join(err, stopAll(targets)) }()
	if err != nil {
		return nil, err
	}
	if e := targets[0].external; e != nil {
		r.Ensemble = e.ensemble
		r.Settings.Servers = e.ensemble.Voters
		r.Settings.BatchesWrites = slices.ContainsFunc(o.Workloads, e.overfillsLog)
		r.Machine.FileSystem = "" // the data is not on this machine
		stopWatching := e.watchForOutage(ctx)
		defer func() {
			r.Errors = e.meter.errors.Load()
			err = cmp.Or(err, stopWatching(), e.refusal.err(), e.checkStandalone())
		}()
	}
	for _, t := range targets {
		if err := errors.Join(t.recordVersion(ctx, &r.Machine), o.prepare(ctx, t)); err != nil {
			return nil, fmt.Errorf("%s: %w", t.name, err)
		}
	}
	for _, w := range o.Workloads {
		for _, shape := range o.ConcurrencyLevels {
			row, err := o.measureWorkload(ctx, targets, w, shape)
			if err != nil {
				return rows, err
			}
			rows = append(rows, row)
		}
	}
	return rows, nil
}

// startAll starts the targets. If one fails to start, it returns the error together with the targets that already run.
func (o *Options) startAll(ctx context.Context) ([]*target, error) {
	if o.ExternalServers != "" {
		t, err := o.connectExternal(ctx)
		if err != nil {
			return nil, err
		}
		return []*target{t}, nil
	}
	var targets []*target
	for _, name := range o.Targets {
		t, err := startTarget(ctx, name, o.Dir, o)
		if err != nil {
			return targets, err
		}
		targets = append(targets, t)
	}
	return targets, nil
}

// warmupConcurrency is the concurrency of the warm-up load.
var warmupConcurrency = Concurrency{10, 40}

// maxNativeWarmup caps the warm-up of targets that have no JIT compiler.
const maxNativeWarmup = 2 * time.Second

// prepare creates a target's znodes and warms it up with every workload, since a JVM compiles
// only code that is used.
func (o *Options) prepare(ctx context.Context, t *target) error {
	if err := o.Progressf("%s at %s: warming up", t.name, strings.Join(t.addrs, ",")); err != nil {
		return err
	}
	root := loadgen.UniqueRoot()
	shape := warmupConcurrency
	if t.external != nil {
		root = t.external.root
		shape = o.externalWarmupShape()
	}
	t.data = newDataset(root, loadgen.NewKeyChooser(o.Keys, o.ZipfExponent), o.ValueBytes, max(shape.Sessions, o.mostSessions()))
	if err := t.createDataset(ctx, o.Workloads); err != nil {
		return err
	}
	warmup := o.InitialWarmup
	if !t.mayBeJVM() {
		warmup = min(warmup, maxNativeWarmup)
	}
	for _, w := range o.Workloads {
		share := warmup / time.Duration(len(o.Workloads))
		if share == 0 || w == ClickHouseProduction { // the large production tree would slow down other workloads
			continue
		}
		if _, err := t.measure(ctx, run{Workload: w, Concurrency: shape, warmup: share / 2, duration: share / 2}); err != nil {
			return err
		}
	}
	_, err := t.slowRequests() // discard slow requests from the warm-up
	return err
}

// createDataset creates the dataset on a target, and checks that the target serves it.
func (t *target) createDataset(ctx context.Context, workloads []Workload) error {
	if t.name == Etcd {
		return t.fillEtcd(ctx)
	}
	var err error
	if t.external != nil {
		err = t.external.create(ctx, t.data)
	} else {
		err = loadgen.ExecuteWith(ctx, t.options(), t.addrs, t.data.setUpScript())
	}
	if err != nil {
		return err
	}
	return t.verify(ctx, workloads)
}

// measureWorkload measures one workload at one concurrency, alternating between the targets (A B B A).
func (o *Options) measureWorkload(ctx context.Context, targets []*target, w Workload, shape Concurrency) (WorkloadResults, error) {
	rate := o.Rate
	if w == ClickHouseProduction {
		shape, rate = productionShape(o.ClickHouseProductionScale)
		for _, t := range targets {
			if err := t.fillProduction(ctx, o.ClickHouseProductionScale); err != nil {
				return WorkloadResults{}, fmt.Errorf("%s, %s: %w", w, t.name, t.withServerLog(err))
			}
		}
	}
	r := run{w, shape, rate, o.BurstInterval, o.Warmup, o.Duration}
	row := WorkloadResults{Workload: w, Concurrency: shape}
	for _, t := range targets {
		results, err := o.prepareRow(ctx, t, r)
		if err != nil {
			return WorkloadResults{}, fmt.Errorf("%s, %s, %s: %w", w, shape, t.name, t.withServerLog(err))
		}
		row.Targets = append(row.Targets, results)
	}
	samples, err := runner.Repeat(&o.Options, len(targets), func(_, i int) (Sample, error) {
		if err := awaitIdle(ctx, targets, 100*time.Millisecond, o.IdleWaitTimeout); err != nil {
			return Sample{}, err
		}
		return o.sample(ctx, targets[i], r)
	})
	if err != nil {
		return WorkloadResults{}, err
	}
	for i := range targets {
		row.Targets[i].Add(samples[i]...)
	}
	return row, nil
}

// prepareRow places a lone client, and warms a target up with the load of a row.
func (o *Options) prepareRow(ctx context.Context, t *target, r run) (results TargetSamples, err error) {
	results.Target = t.name
	if r.Sessions == 1 {
		results.ClientOn, err = t.placeLoneClient(ctx)
	}
	if err != nil || !o.AutoWarmup {
		return results, err
	}
	took, level, err := t.warmUp(ctx, r, cmp.Or(o.warmupStepLimit, maxWarmupSteps))
	if err != nil {
		return results, err
	}
	results.WarmupSeconds = took.Seconds()
	results.Drifts = !level
	return results, o.Progressf("%-6s %-28s %-9s warmed up for %.0f s", r.Workload, r.Concurrency, t.name, took.Seconds())
}

// sample measures one run on one target, and prints it as progress.
func (o *Options) sample(ctx context.Context, t *target, r run) (Sample, error) {
	sample, err := t.measure(ctx, r)
	if err != nil {
		return Sample{}, fmt.Errorf("%s, %s, %s: %w", r.Workload, r.Concurrency, t.name, t.withServerLog(err))
	}
	if o.SlowRequestMillis > 0 {
		sample.SlowRequestStats, err = t.slowRequests()
		if err != nil {
			return Sample{}, err
		}
	}
	err = o.Progressf("%s", o.progressLine(t.name, r, sample))
	if err == nil && sample.SlowRequestStats != nil {
		err = o.Progressf("       %s", sample.SlowRequestStats)
	}
	return sample, err
}

func (o *Options) progressLine(target string, r run, s Sample) string {
	if o.NarrowProgress {
		return fmt.Sprintf("%-6s %-28s %-12s %9.0f/s  p99 %7.0f us", r.Workload, r.Concurrency, target, s.OpsPerSecond, s.P99)
	}
	line := fmt.Sprintf("%-6s %-28s %-9s %9.0f/s  p50 %7.0f us  p99 %7.0f us  p99.9 %7.0f us  longest %7.0f us",
		r.Workload, r.Concurrency, target, s.OpsPerSecond, s.P50, s.P99, s.P999, s.Max)
	if target == ExternalTarget { // its CPU time is unknown
		return line
	}
	return fmt.Sprintf("%s  server %6.1f us/op", line, s.ServerCPU)
}
