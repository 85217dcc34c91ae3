package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"troupe/bench/internal/load"
	"troupe/bench/servers"
)

// Run measures the scenarios that the options ask for. When it returns, all servers that it has started
// have ended, and their files are removed. After an error those of the failed run stay.
func Run(ctx context.Context, o Options) (*Report, error) {
	if len(o.Scenarios) == 0 {
		o.Scenarios = DefaultNames(o.EnsembleSize)
	}
	if err := o.check(); err != nil {
		return nil, err
	}
	r := &Report{EnsembleSize: o.EnsembleSize, Rounds: o.Rounds, JVMHeap: o.JVMHeap}
	if err := o.Run(ctx, &r.Header, func() error { return o.measure(ctx, r) }); err != nil {
		return nil, err
	}
	return r, nil
}

// measure adds the results of all scenarios to a report.
func (o *Options) measure(ctx context.Context, r *Report) (err error) {
	if o.needsFixedRate() && o.Rate == 0 {
		o.Rate, err = o.halfOfApache(ctx)
		if err != nil {
			return fmt.Errorf("the highest rate of Apache's server: %w", err)
		}
	}
	for _, name := range o.Scenarios {
		s, _ := findScenario(name)
		err := o.AlternateTargets(len(o.Targets), func(_, i int) error {
			target := o.Targets[i]
			if target == load.NoOpBaseline && !s.withBaseline {
				return nil
			}
			results, err := o.runOnce(ctx, s, target)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", s.Name, target, err)
			}
			r.add(s.Name, target, results)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// runOnce runs a scenario once, on new servers.
func (o *Options) runOnce(ctx context.Context, s Scenario, target string) (results []Result, err error) {
	w, end, err := o.startServers(ctx, target, s.logGC)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, end(err == nil)) }()
	results, err = s.run(ctx, w)
	if w.ensemble != nil && !w.injectsFaults {
		err = errors.Join(err, w.ensemble.CheckNoAlarm())
	}
	for _, f := range results { // also print partial results after a failure, since a scenario may have run for minutes
		if err := o.Progressf("%-16s %-9s %-44s %12.2f %s", s.Name, target, f.Name, f.Value, f.Unit); err != nil {
			return nil, err
		}
	}
	if err != nil && target == load.Apache && isSizeScenario(s.Name) && ctx.Err() == nil {
		// Apache ZooKeeper may fail at these sizes. Keep its partial results, and continue.
		err = o.Progressf("%-16s %-9s did not finish: %v", s.Name, target, err)
	}
	return results, err
}

// startServers starts a target's servers, with no connection limit and otherwise default settings. The returned function
// kills them and, unless the run has failed, removes their data.
func (o *Options) startServers(ctx context.Context, target string, logsGC bool) (w *RunEnv, end func(succeeded bool) error, err error) {
	w = &RunEnv{Options: *o, Target: target, logsGC: logsGC}
	w.Dir = filepath.Join(o.Dir, target)
	kill, err := w.start(ctx)
	if err != nil {
		return nil, nil, err
	}
	return w, func(succeeded bool) error {
		if err := kill(); err != nil || !succeeded {
			return err
		}
		return os.RemoveAll(w.Dir)
	}, nil
}

func (w *RunEnv) start(ctx context.Context) (end func() error, err error) {
	if w.Target == load.NoOpBaseline {
		addr, end, err := load.StartNoOpServer(w.Dir, w.ChildProcessBinary, w.EnsembleSize, 0)
		w.Addrs = []string{addr}
		return end, err
	}
	spec := w.Spec(w.Target, w.Dir)
	if w.logsGC {
		enableGCLog(&spec)
	}
	e, err := servers.StartServers(ctx, spec, w.EnsembleSize)
	if err != nil {
		return nil, err
	}
	w.ensemble, w.Servers, w.Addrs = e, e.Servers, strings.Split(e.Addrs(), ",")
	return e.Kill, nil
}
