package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/servers"
)

// Run measures the write outage for each fault in the options. All servers that it started have exited when it returns.
// Their files remain below Options.Dir.
func Run(ctx context.Context, o Options) (*Report, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	r := &Report{Settings: Settings{Servers: o.Servers, Rounds: o.Rounds, Znodes: o.Znodes, Sessions: o.Sessions, ValueBytes: o.ValueBytes,
		Config: o.ExtraConfig, JVMHeap: o.JVMHeap, InterruptionSeconds: o.Interruption.Seconds()}}
	if err := o.Run(ctx, &r.Header, func() error { return o.measure(ctx, r) }); err != nil {
		return nil, err
	}
	return r, nil
}

// measure adds a row for each fault to a report.
func (o *Options) measure(ctx context.Context, r *Report) error {
	// The proxies that can partition a server add latency, so the other faults use ensembles without them.
	var direct, proxied []Fault
	for _, f := range o.Faults {
		if f.needsProxies() {
			proxied = append(proxied, f)
		} else {
			direct = append(direct, f)
		}
	}
	for _, faults := range [][]Fault{direct, proxied} {
		if len(faults) == 0 {
			continue
		}
		rows, err := o.measureFaults(ctx, faults, &r.Machine)
		if err != nil {
			return err
		}
		r.Rows = append(r.Rows, rows...)
	}
	return nil
}

// measureFaults starts one ensemble per target, measures the given faults on these ensembles, and returns a row for each fault.
func (o *Options) measureFaults(ctx context.Context, faults []Fault, m *report.Machine) (rows []FaultResults, err error) {
	var targets []*target
	defer func() {
		for _, t := range targets {
			err = errors.Join(err, t.Kill())
		}
	}()
	for _, name := range o.Targets {
		if !slices.ContainsFunc(faults, func(f Fault) bool { return f.worksWith(name) }) {
			continue
		}
		t, err := o.newTarget(name, faults[0].needsProxies())
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		targets = append(targets, t)
		if err := t.start(ctx, o); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		answer, err := t.Servers[0].FourLetterWord(ctx, "srvr")
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		m.RecordVersion(name, answer)
	}
	for _, fault := range faults {
		row, err := o.measureFault(ctx, targets, fault)
		if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// measureFault measures one fault, alternating between the targets (A B B A).
func (o *Options) measureFault(ctx context.Context, targets []*target, fault Fault) (FaultResults, error) {
	targets = slices.DeleteFunc(slices.Clone(targets), func(t *target) bool { return !fault.worksWith(t.name) })
	samples, err := runner.Repeat(&o.Options, len(targets), func(round, i int) (Sample, error) {
		sample, err := o.runRound(ctx, targets[i], fault)
		if err != nil {
			return Sample{}, fmt.Errorf("%s, %s, round %d: %w", fault, targets[i].name, round+1, err)
		}
		return sample, o.Progressf("%-15s %-7s %2d  %s", fault, targets[i].name, round+1, sample)
	})
	if err != nil {
		return FaultResults{}, err
	}
	row := FaultResults{Fault: fault}
	for i, t := range targets {
		row.Targets = append(row.Targets, TargetSamples{Target: t.name, Samples: samples[i]})
	}
	return row, nil
}

// runRound injects one fault into a target under load, and repairs it.
func (o *Options) runRound(ctx context.Context, t *target, fault Fault) (Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, o.RecoveryTimeout+o.Warmup+o.FollowerDowntime+o.Interruption+o.LoadAfterFault)
	defer cancel()
	victim, err := t.victim(ctx, fault)
	if err != nil {
		return Sample{}, err
	}
	c, err := startWriters(ctx, t.Addrs(0), o)
	if err != nil {
		return Sample{}, err
	}
	if err = c.awaitEachSession(ctx, time.Now()); err == nil {
		err = servers.Sleep(ctx, o.Warmup)
	}
	stopNewSessions := openNewSessions(ctx, t.survivors(fault, victim))
	var at roundTimes
	if err == nil {
		at, err = o.injectAndWait(ctx, t, fault, victim)
	}
	if err == nil {
		err = c.awaitEachSession(ctx, cmp.Or(at.repaired, at.fault).Add(o.LoadAfterFault))
	}
	logs := c.stop()
	newSessions := stopNewSessions()
	if err = errors.Join(err, t.repair(ctx, fault, victim)); err != nil {
		return Sample{}, err
	}
	writes := finishedWrites(logs)
	s := measure(writes, at.fault, t.Addr(victim), o.LatencyWindow)
	s.FaultyServer, s.OtherServers = countSessions(logs, at.fault, t.Addr(victim))
	s.NewSessions = newSessions
	if fault == RestartFollower {
		s.StartupMillis, s.WritesWhileDown = report.Millis(at.served.Sub(at.fault)), successes(writes, at.killed, at.served)
	}
	return s, nil
}

// roundTimes are the times of the events in one fault measurement. For RestartFollower, fault is when the killed server
// was started again.
type roundTimes struct {
	fault          time.Time
	repaired       time.Time // set only for a short fault
	killed, served time.Time // set only for the fault RestartFollower
}

// injectAndWait injects the fault, and waits until the load has continued for long enough.
func (o *Options) injectAndWait(ctx context.Context, t *target, fault Fault, victim int) (at roundTimes, err error) {
	at.fault = time.Now()
	if err := t.inject(fault, victim); err != nil {
		return at, err
	}
	switch {
	case fault.IsShort():
		if err := errors.Join(servers.Sleep(ctx, o.Interruption), t.repair(ctx, fault, victim)); err != nil {
			return at, err
		}
		at.repaired = time.Now()
	case fault == RestartFollower:
		at.killed = at.fault
		// Start skips a server whose process has not ended yet.
		if err := errors.Join(servers.Sleep(ctx, o.FollowerDowntime), t.Servers[victim].WaitExited(ctx)); err != nil {
			return at, err
		}
		at.fault = time.Now()
		if err := t.Start(ctx, victim); err != nil {
			return at, err
		}
		at.served = time.Now()
	}
	return at, servers.Sleep(ctx, o.LoadAfterFault)
}
