package load

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/loadgen"
)

// LargeValuesOptions configure RunLargeValues. Servers and ValueBytes of the embedded options are ignored.
type LargeValuesOptions struct {
	Options
	EnsembleSizes []int
	ValueSizes    []int // in bytes
}

// LargeValuesDefaults returns the default options.
func LargeValuesDefaults() LargeValuesOptions {
	o := Defaults()
	o.Targets = []string{Troupe, Apache}
	o.Workloads = []Workload{Set}
	o.ConcurrencyLevels = []Concurrency{{4, 1}}
	o.Keys = 20
	o.JVMHeap = "4g"
	o.Duration = 3 * time.Second
	o.InitialWarmup = 20 * time.Second
	o.IdleWaitTimeout = 2 * time.Second
	o.warmupStepLimit = 12 // ZooKeeper keeps all that it is sent, which is gigabytes for each step
	return LargeValuesOptions{Options: o, EnsembleSizes: []int{1, 3}, ValueSizes: []int{10_000, 100_000, 900_000}}
}

// LargeValuesReport holds the results of RunLargeValues.
type LargeValuesReport struct {
	report.Header
	Settings Settings         `json:"settings"`
	Rows     []LargeValuesRow `json:"rows"`
}

// LargeValuesRow holds the results of one ensemble size and one value size.
type LargeValuesRow struct {
	Servers    int `json:"servers"`
	ValueBytes int `json:"valueBytes"`
	WorkloadResults
}

// RunLargeValues measures how fast a few znodes are overwritten, for each ensemble size and value size. The servers of
// one ensemble size run through all value sizes, so that a JVM stays warm.
func RunLargeValues(ctx context.Context, o LargeValuesOptions) (*LargeValuesReport, error) {
	var wrong report.OptionErrors
	report.CheckNames(&wrong, "target", o.Targets, runner.ZabTargets, "")
	for _, n := range o.EnsembleSizes {
		wrong.CheckRange("servers", n, 1, runner.MaxServers)
	}
	for _, n := range o.ValueSizes {
		wrong.CheckRange("values", n, 1, maxValue)
	}
	if err := errors.Join(wrong.Err(), o.check()); err != nil {
		return nil, err
	}
	r := &LargeValuesReport{Settings: settings(&o.Options)}
	r.Settings.Servers = 0
	r.Settings.ValueBytes = 0
	err := o.Run(ctx, &r.Header, func() error {
		for _, n := range o.EnsembleSizes {
			one := o.Options
			one.Servers = n
			one.Dir = filepath.Join(o.Dir, strconv.Itoa(n))
			if err := one.measureValueSizes(ctx, o.ValueSizes, r); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// measureValueSizes starts the targets, and adds a row for each value size to the report. It deletes the servers' data
// afterwards, because ZooKeeper's log has grown by tens of gigabytes.
func (o *Options) measureValueSizes(ctx context.Context, sizes []int, r *LargeValuesReport) (err error) {
	targets, err := o.startAll(ctx)
	defer func() {
		for _, t := range targets {
			err = errors.Join(err, t.stop())
			for _, s := range t.servers {
				err = errors.Join(err, os.RemoveAll(filepath.Join(s.Dir, "data")))
			}
		}
	}()
	if err != nil {
		return err
	}
	for _, t := range targets { // small values warm a JVM up sooner, because there are more requests
		if err := errors.Join(t.recordVersion(ctx, &r.Machine), o.prepare(ctx, t)); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
	}
	shape := o.ConcurrencyLevels[0]
	for _, size := range sizes {
		if err := o.Progressf("servers: %d, values of %d bytes", o.Servers, size); err != nil {
			return err
		}
		for _, t := range targets {
			if err := t.replaceDataset(ctx, newDataset(loadgen.UniqueRoot(), t.data.keys, size, shape.Sessions)); err != nil {
				return fmt.Errorf("%s: %w", t.name, t.withServerLog(err))
			}
		}
		results, err := o.measureWorkload(ctx, targets, Set, shape)
		if err != nil {
			return err
		}
		r.Rows = append(r.Rows, LargeValuesRow{o.Servers, size, results})
	}
	return nil
}

func (t *target) replaceDataset(ctx context.Context, d *dataset) error {
	if err := loadgen.ExecuteWith(ctx, t.options(), t.addrs, t.data.tearDownScript()); err != nil {
		return err
	}
	t.data = d
	return t.createDataset(ctx, nil)
}

// Document returns the report as a table.
func (r *LargeValuesReport) Document() *report.Document {
	var b report.Document
	s := &r.Settings
	b.Paragraph(r.Summary(s.JVMHeap))
	b.Paragraphf("Median of %d interleaved runs of %.1f s each, after a warm-up; %d keys%s. Each cell is troupe / apache. "+
		"Disk writes are per server, and include those of other processes.",
		s.Rounds, s.Seconds, s.Keys, s.describeFsync())
	b.Header("servers", "value bytes", "sets/s", "troupe/apache", "spread", "p99 ms", "server CPU us/op", "disk bytes per data byte", "notes")
	for i := range r.Rows {
		row := &r.Rows[i]
		zooKeeper := row.FastestZooKeeper()
		b.Row(strconv.Itoa(row.Servers), strconv.Itoa(row.ValueBytes),
			row.pair("%.0f", func(t *TargetSamples) float64 { return t.Median.OpsPerSecond }),
			report.FormatRatio(row.ThroughputRatio(Troupe, zooKeeper)), row.FormatRatioSpread(Troupe, zooKeeper),
			row.pair("%.1f", func(t *TargetSamples) float64 { return t.Median.P99 / 1000 }),
			row.pair("%.0f", func(t *TargetSamples) float64 { return t.Median.ServerCPU }),
			row.pair("%.2f", row.WriteAmplification),
			row.Notes())
	}
	return &b
}

// WriteAmplification returns the bytes that a server has written to the disk for each byte of data. It sums all runs,
// because a single one has few checkpoints.
func (r *LargeValuesRow) WriteAmplification(t *TargetSamples) float64 {
	var written, ops float64
	for _, s := range t.Samples {
		written += s.DiskBytesPerOp * float64(s.Ops)
		ops += float64(s.Ops)
	}
	return written / max(ops, 1) / float64(r.Servers*r.ValueBytes)
}

// pair formats a metric of Troupe and of ZooKeeper. What was not measured is a dash.
func (r *LargeValuesRow) pair(format string, metric func(*TargetSamples) float64) string {
	cells := slices.Repeat([]string{"-"}, 2)
	for i, name := range []string{Troupe, r.FastestZooKeeper()} {
		if t := r.SamplesOf(name); t != nil && metric(t) > 0 {
			cells[i] = fmt.Sprintf(format, metric(t))
		}
	}
	return cells[0] + " / " + cells[1]
}
