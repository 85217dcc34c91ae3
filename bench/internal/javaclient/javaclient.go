// Package javaclient measures what an application with ZooKeeper's Java client gets: one or two synchronous writers, and
// one client that takes a lock, on the followers of three servers.
//
// It measures first on ensembles whose servers reach each other directly, and then on ensembles with proxies that add a
// round trip. The servers are warmed up without that delay, under which a JVM would get too few requests to compile.
package javaclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"troupe/bench/internal/load"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/servers"
)

const (
	voters          = 3
	maxRoundTrip    = 500 * time.Millisecond
	maxNativeWarmup = 4 * time.Second
)

// Workload is a number of clients that each repeat an operation of Load.java.
type Workload struct {
	Name      load.Workload
	operation string
	clients   int
}

// Workloads are measured in this order.
var Workloads = []Workload{
	{Name: "one writer", operation: "set", clients: 1},
	{Name: "two writers", operation: "set", clients: 2},
	{Name: "a lock", operation: "lock", clients: 1},
}

// Options configure the benchmark.
type Options struct {
	runner.Options

	Duration  time.Duration // of a run
	Warmup    time.Duration // of each ensemble of ZooKeeper
	RoundTrip time.Duration // between the servers, in the second half
}

// Defaults returns the default options.
func Defaults() Options {
	return Options{Options: runner.Defaults([]string{load.Troupe, load.Apache}, 5),
		Duration: 10 * time.Second, Warmup: time.Minute, RoundTrip: 1500 * time.Microsecond}
}

func (o *Options) check() error {
	var wrong report.OptionErrors
	o.Validate(&wrong, runner.ZabTargets)
	if len(o.Targets) == 0 {
		wrong = append(wrong, fmt.Errorf("no target: want some of %v", runner.ZabTargets))
	}
	if o.Duration <= 0 || o.Warmup < 0 {
		wrong = append(wrong, errors.New("the length of a run must be positive, and the warm-up not negative"))
	}
	if o.RoundTrip <= 0 || o.RoundTrip > maxRoundTrip {
		wrong = append(wrong, fmt.Errorf("round-trip is %v, want more than 0, and at most %v", o.RoundTrip, maxRoundTrip))
	}
	return wrong.Err()
}

// Report holds the results. Of the settings, only the rounds and the durations apply, and of a sample only its rate.
type Report struct {
	report.Header
	Settings load.Settings `json:"settings"`
	Networks []Network     `json:"networks"`
}

// Network holds the results with one round trip between the servers.
type Network struct {
	RoundTripMillis float64                `json:"roundTripMillis"`
	Rows            []load.WorkloadResults `json:"rows"`
}

// String describes the network for a table.
func (n Network) String() string {
	if n.RoundTripMillis == 0 {
		return "no delay"
	}
	return fmt.Sprintf("a round trip of %v ms", n.RoundTripMillis)
}

// Document returns the report as a table.
func (r *Report) Document() *report.Document {
	var b report.Document
	b.Paragraph(r.Summary(r.Settings.JVMHeap))
	b.Paragraphf("ZooKeeper's Java client on the followers of three servers. Median of %d interleaved runs of %v s, with the lowest and the highest.",
		r.Settings.Rounds, r.Settings.Seconds)
	b.Header("between the servers", "workload", "target", "ops/s")
	for _, n := range r.Networks {
		for _, row := range n.Rows {
			for _, t := range row.Targets {
				b.Rowf("%v | %s | %s | %v", n, row.Workload, t.Target, t.Spread(func(s *load.Sample) float64 { return s.OpsPerSecond }))
			}
		}
	}
	return &b
}

// Run measures all workloads. All processes that it started have exited when it returns.
func Run(ctx context.Context, o Options) (*Report, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	if o.ClassPath == "" {
		if err := servers.CheckInstalled(servers.Apache); err != nil {
			return nil, fmt.Errorf("%w; it has the Java client, unless you pass --classpath", err)
		}
	}
	r := &Report{Settings: load.Settings{Servers: voters, Rounds: o.Rounds, Seconds: o.Duration.Seconds(),
		InitialWarmupSeconds: o.Warmup.Seconds(), JVMHeap: o.JVMHeap, ClientsOn: load.OnFollowers}}
	if err := o.Run(ctx, &r.Header, func() error { return o.measure(ctx, r) }); err != nil {
		return nil, err
	}
	return r, nil
}

func (o *Options) measure(ctx context.Context, r *Report) (err error) {
	clients, err := startJVM(o.Dir, cmp.Or(o.ClassPath, servers.ClassPath))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, clients.stop()) }()
	for _, roundTrip := range []time.Duration{0, o.RoundTrip} {
		m := measurement{options: o, clients: clients, roundTrip: roundTrip}
		rows, err := m.run(ctx, &r.Machine)
		if err := errors.Join(err, m.stop()); err != nil {
			return err
		}
		r.Networks = append(r.Networks, Network{RoundTripMillis: report.Millis(roundTrip), Rows: rows})
	}
	return nil
}

// measurement has an ensemble for each target, with one round trip.
type measurement struct {
	options   *Options
	clients   *jvm
	roundTrip time.Duration
	ensembles []*mesh.Ensemble
}

func (m *measurement) run(ctx context.Context, machine *report.Machine) (rows []load.WorkloadResults, _ error) {
	o := m.options
	for _, target := range o.Targets {
		if err := m.addEnsemble(ctx, target, machine); err != nil {
			return nil, fmt.Errorf("%s: %w", target, err)
		}
	}
	for _, w := range Workloads {
		samples, err := runner.Repeat(&o.Options, len(o.Targets), func(_, i int) (load.Sample, error) {
			rate, err := m.load(ctx, m.ensembles[i], w, o.Duration)
			if err != nil {
				return load.Sample{}, fmt.Errorf("%s, %s: %w", w.Name, o.Targets[i], err)
			}
			sample := load.Sample{Seconds: o.Duration.Seconds(), OpsPerSecond: rate}
			return sample, o.Progressf("%-12s round trip %-6v %-12s %7.0f/s", w.Name, m.roundTrip, o.Targets[i], rate)
		})
		if err != nil {
			return nil, err
		}
		row := load.WorkloadResults{Workload: w.Name, Concurrency: load.Concurrency{Sessions: w.clients, Outstanding: 1}}
		for i, target := range o.Targets {
			row.Targets = append(row.Targets, load.TargetSamples{Target: target})
			row.Targets[i].Add(samples[i]...)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// addEnsemble starts a target's ensemble, warms it up, and then adds the round trip.
func (m *measurement) addEnsemble(ctx context.Context, target string, machine *report.Machine) error {
	o := m.options
	isDelayed := m.roundTrip > 0
	dir := filepath.Join(o.Dir, fmt.Sprint(target, "-", m.roundTrip))
	e, err := mesh.New(mesh.Spec{EnsembleSpec: o.Spec(target, dir).Ensemble(voters), Partitionable: isDelayed, VariableDelay: isDelayed})
	if err != nil {
		return err
	}
	m.ensembles = append(m.ensembles, e)
	starting, cancel := context.WithTimeout(ctx, runner.StartTimeout(voters))
	defer cancel()
	if err := errors.Join(o.Progressf("%s: starting %d servers, and warming up", target, voters), e.Start(starting)); err != nil {
		return err
	}
	answer, err := e.Servers[0].FourLetterWord(ctx, "srvr")
	if err != nil {
		return err
	}
	machine.RecordVersion(target, answer)
	if err := m.warmUp(ctx, e, target); err != nil || !isDelayed {
		return err
	}
	for from := range voters {
		for to := range voters {
			e.SetExtraDelay(from, to, m.roundTrip/2)
		}
	}
	return nil
}

// warmUp runs each workload with many clients, which make a JVM compile sooner, and then as it is measured.
func (m *measurement) warmUp(ctx context.Context, e *mesh.Ensemble, target string) error {
	const manyClients = 16
	total := m.options.Warmup
	if !runner.IsZooKeeper(target) {
		total = min(total, maxNativeWarmup)
	}
	if total == 0 {
		return nil
	}
	var steps []Workload
	for _, w := range Workloads {
		w.clients = manyClients
		steps = append(steps, w)
	}
	steps = append(steps, Workloads...)
	for _, w := range steps {
		if _, err := m.load(ctx, e, w, total/time.Duration(len(steps))); err != nil {
			return err
		}
	}
	return nil
}

// load runs a workload on the followers.
func (m *measurement) load(ctx context.Context, e *mesh.Ensemble, w Workload, duration time.Duration) (rate float64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, duration+runner.StartTimeout(voters))
	defer cancel()
	leader, err := e.Leader(ctx)
	if err != nil {
		return 0, err
	}
	return m.clients.run(ctx, w, duration, e.Addrs(leader)[1:])
}

func (m *measurement) stop() (err error) {
	for _, e := range m.ensembles {
		err = errors.Join(err, e.Kill(), e.CheckNoAlarm())
	}
	return err
}
