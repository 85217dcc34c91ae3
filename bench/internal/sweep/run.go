package sweep

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"troupe/bench/internal/load"
)

// Run measures all ensemble sizes. When it returns, all servers that it started have exited, and their files are
// removed. After an error, the files of the failed ensemble size are kept. A load.ErrIncomplete comes with the
// finished measurements.
func Run(ctx context.Context, o Options) (*Report, error) {
	if o.isExternal() {
		o.EnsembleSizes = []int{1} // one step; the ensemble reports its true size
		o.LoadOptions.Progress = zerolog.SyncWriter(o.LoadOptions.Progress)
	}
	o.ObserverCounts = slices.Sorted(slices.Values(o.ObserverCounts))
	o.ReadPercents = slices.Sorted(slices.Values(o.ReadPercents))
	o.EnsembleSizes = slices.Sorted(slices.Values(o.EnsembleSizes))
	if err := o.check(); err != nil {
		return nil, err
	}
	mostObservers := load.Ensemble{Voters: o.EnsembleSizes[0], Observers: slices.Max(o.ObserverCounts)}
	start, step, err := o.loadOptions(mostObservers).EstimateThroughputRun()
	if err != nil {
		return nil, err
	}
	p := &progress{out: o.LoadOptions.Progress, options: &o, plan: o.plan(), start: start, step: step}
	if err := p.announce(); err != nil {
		return nil, err
	}
	if o.Brief && !o.isExternal() {
		o.LoadOptions.Progress = io.Discard
	}
	r := &Report{StartTime: time.Now(), Command: o.LoadOptions.Command, Interleaved: o.InterleaveSizes, brief: o.Brief}
	for _, e := range p.plan {
		l := o.loadOptions(e)
		l.Dir = filepath.Join(o.LoadOptions.Dir, fmt.Sprintf("servers-%d", e.Voters+e.Observers))
		l.OnMeasured = func() error { return p.stepDone(time.Since(r.StartTime)) }
		if err = r.measure(ctx, l); err != nil {
			err = fmt.Errorf("%s: %w", p.name(e), err)
			break
		}
	}
	r.End()
	if len(r.Sizes) > 0 {
		r.Settings.Rounds = len(r.Sizes[0].Rows[0].Targets[0].Samples)
	}
	switch {
	case err == nil:
		return r, nil
	case len(r.Sizes) == 0:
		return nil, err
	}
	return r, load.Incomplete(err)
}

// measure runs the load benchmark for one ensemble size, and adds its results to the report.
func (r *Report) measure(ctx context.Context, l load.Options) error {
	if err := os.MkdirAll(l.Dir, 0o755); err != nil {
		return err
	}
	found, err := load.Run(ctx, l)
	if found != nil {
		r.add(found)
	}
	if err != nil {
		return err
	}
	return os.RemoveAll(l.Dir)
}
