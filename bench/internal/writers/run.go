package writers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
)

// Run measures all loads. All processes that it started have exited when it returns, and it leaves nothing on Options.Disks.
func Run(ctx context.Context, o Options) (*Report, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	r := &Report{OwnDisks: len(o.Disks) > 0, Settings: load.Settings{Servers: o.Servers, Rounds: o.Rounds, Seconds: o.Duration.Seconds(),
		InitialWarmupSeconds: o.Warmup.Seconds(), JVMHeap: o.JVMHeap, ValueBytes: o.ValueBytes, RoundTripMillis: report.Millis(o.RoundTrip)}}
	err := o.Run(ctx, &r.Header, func() error {
		b := benchmark{Options: &o}
		return errors.Join(b.run(ctx, r), b.close())
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// benchmark has an ensemble for each target. Server N of each uses disk N.
type benchmark struct {
	*Options
	diskDirs  []string // a new directory on each disk
	ensembles []*ensemble
}

func (b *benchmark) run(ctx context.Context, r *Report) (err error) {
	if err := b.makeDiskDirs(); err != nil {
		return err
	}
	if r.Limit, err = measureLimit(ctx, b.RoundTrip, b.diskDirs); err != nil {
		return fmt.Errorf("measure the limit: %w", err)
	}
	if err := b.Progressf("%v", r.Limit); err != nil {
		return err
	}
	for _, target := range b.allTargets() {
		if err := b.addEnsemble(ctx, target, &r.Machine); err != nil {
			return fmt.Errorf("%s: %w", target, err)
		}
	}
	for _, l := range b.Loads {
		row, err := b.measureRow(ctx, l, r.Limit)
		if err != nil {
			return err
		}
		r.Rows = append(r.Rows, row)
	}
	return nil
}

func (b *benchmark) makeDiskDirs() error {
	for server := range b.Servers {
		disk := b.Dir
		if len(b.Disks) > 0 {
			disk = b.Disks[server]
		}
		disk, err := filepath.Abs(disk)
		if err != nil {
			return err
		}
		dir, err := os.MkdirTemp(disk, "troupe-bench-")
		if err != nil {
			return fmt.Errorf("the disk of server %d: %w", server+1, err)
		}
		b.diskDirs = append(b.diskDirs, dir)
	}
	return nil
}

func (b *benchmark) measureRow(ctx context.Context, l Load, limit Limit) (Row, error) {
	samples, err := runner.Repeat(&b.Options.Options, len(b.ensembles), func(round, i int) (Sample, error) {
		e := b.ensembles[i]
		sample, err := e.measure(ctx, l, b.Duration, uint64(round)) // within a round, all targets get the same arrivals
		if err != nil {
			return Sample{}, fmt.Errorf("%v, %s: %w", l, e.target, err)
		}
		return sample, b.Progressf("%-50v %-12s %7.2f ms  %5.2f x", l, e.target, sample.Mean, sample.Mean/limit.Millis())
	})
	if err != nil {
		return Row{}, err
	}
	row := Row{Load: l}
	for i, e := range b.ensembles {
		row.Targets = append(row.Targets, Runs{Target: e.target, Samples: samples[i]})
	}
	return row, nil
}

func (b *benchmark) close() (err error) {
	for _, e := range b.ensembles {
		err = errors.Join(err, e.Kill(), e.CheckNoAlarm())
	}
	for _, dir := range b.diskDirs {
		err = errors.Join(err, os.RemoveAll(dir))
	}
	return err
}
