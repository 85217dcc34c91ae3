package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
)

// The workloads of troupe chaos.
const (
	RequestsWorkload    = "requests"    // sessions that record their requests; see Run
	applicationWorkload = "application" // "requests" beside the user's command, which selects it
)

// Options configure a chaos run.
type Options struct {
	Target    string // troupe or apache
	Voters    int    // number of voters
	Observers int
	TLS       bool // servers authenticate each other with certificates
	// LinearizableReads sets linearizableReads=true on the servers, and checks reads that no sync precedes.
	LinearizableReads bool
	ca                *CA           // signs the servers' certificates
	Duration          time.Duration // how long the run keeps injecting new faults
	Faults            []Fault
	faultsNamed       bool // the user has named the faults, so one that cannot be injected is an error
	Network           Network
	Seed              uint64
	Sessions          int
	OpInterval        time.Duration // the shortest time between two operations of a session, so that fast and slow systems get the same load
	RecoveryTimeout   time.Duration // how long all servers may take to serve again after a fault
	ExtraConfig       []string      // extra lines for every server's zoo.cfg
	JVMHeap           string        // -Xmx of the JVM
	ClassPath         string        // of Apache ZooKeeper; that of Debian's packages if empty
	Binary            string        // path of the troupe binary
	Dir               string        // absolute path of the directory for the servers' files and the report
	Progress          io.Writer     // receives one line per fault
	LeftOut           *omissions
	noPrivateNetwork  error // why --network auto has selected proxies

	Command        []string      // the user's application, if any
	IsService      bool          // it never exits, and package service checks it
	IsStrict       bool          // a doubt about a service fails the run
	Grace          time.Duration // how long it may run after the faults, or a service may take to recover
	completesRound bool          // the faults outlast Duration until each of the application's has had its effect
	runCommand     CommandRunner

	Workload    string   // RequestsWorkload, or one of an Extension
	subcommand  []string // the words between the program and the flags
	repeatFlags []string // the flags that the user has given, and that a repetition of the run needs
	runner      Runner   // nil without an Extension
	Hooks
}

// Defaults returns the default options of "troupe chaos".
func Defaults() Options {
	o := Options{Target: string(servers.Troupe), Voters: 3, Duration: time.Minute, Seed: 1, Sessions: 10, OpInterval: 8 * time.Millisecond,
		Network: NamespaceNetwork, RecoveryTimeout: time.Minute, Grace: time.Minute, JVMHeap: "1g", Progress: io.Discard,
		Workload: RequestsWorkload, subcommand: []string{"chaos"}}
	for _, f := range Faults {
		if !f.has(traitOptIn) {
			o.Faults = append(o.Faults, f.Fault)
		}
	}
	return o
}

// check validates the options.
func (o *Options) check() error {
	var wrong report.OptionErrors
	if o.Target != string(servers.Troupe) && o.Target != string(servers.Apache) {
		wrong = append(wrong, fmt.Errorf("target %q: want troupe or apache", o.Target))
	}
	wrong.CheckRange("servers", o.Voters, 3, 9)
	wrong.CheckRange("observers", o.Observers, 0, 9)
	if o.TLS && o.Target != string(servers.Troupe) {
		wrong = append(wrong, errors.New("only Troupe's servers can have certificates here"))
	}
	if o.LinearizableReads && o.Target != string(servers.Troupe) {
		wrong = append(wrong, errors.New("only Troupe has linearizable reads"))
	}
	if o.Duration <= 0 || o.Sessions < 1 || o.OpInterval <= 0 || o.RecoveryTimeout <= 0 {
		wrong = append(wrong, errors.New("time, sessions, pace and patience must be positive"))
	}
	if o.Grace < 0 {
		wrong = append(wrong, errors.New("--grace must not be negative"))
	}
	if len(o.Faults) == 0 {
		wrong = append(wrong, errors.New("no faults"))
	}
	for _, f := range o.Faults {
		if err := CheckInjectable(f, o.Target, o.Network); err != nil {
			wrong = append(wrong, fmt.Errorf("fault %s: %w", f, err))
		}
	}
	if o.runner != nil {
		wrong = append(wrong, o.runner.CheckOptions(o))
	}
	return errors.Join(wrong...)
}

// Run injects faults into an ensemble and checks the history that its clients have recorded. Violations, including a
// failure to recover, are returned in the report; an error means that there is no report. All servers have exited when
// Run returns.
func Run(ctx context.Context, o Options) (r *Report, err error) {
	err = o.WithEnsemble(ctx, func(e *mesh.Ensemble) (err error) {
		r, err = o.runAndCheck(ctx, e)
		return err
	})
	return r, err
}

// WithEnsemble checks the options, starts the ensemble, calls test, and kills the servers.
func (o *Options) WithEnsemble(ctx context.Context, test func(*mesh.Ensemble) error) (err error) {
	if err := o.check(); err != nil {
		return err
	}
	if o.Target == string(servers.Apache) && o.ClassPath == "" {
		if err := servers.CheckInstalled(servers.Apache); err != nil {
			return err
		}
	}
	spec := mesh.Spec{Kind: servers.Kind(o.Target), Dir: o.EnsembleDir(),
		Servers: o.Voters, Observers: o.Observers, Config: append([]string{"maxClientCnxns=0"}, o.ExtraConfig...),
		JVMHeap: o.JVMHeap, ClassPath: o.ClassPath}
	if spec.Kind == servers.Troupe {
		spec.Config = append(spec.Config, "reconfigEnabled=true", superDigestLine, expiryCheckLine)
		spec.Binary = o.Binary
	} else if o.Workload != RequestsWorkload {
		spec.Args = []string{"-D" + expiryCheckLine}
	}
	if o.LinearizableReads { // added first, so that --config can override the setting to show that the check then fails
		spec.Config = append([]string{"linearizableReads=true"}, spec.Config...)
	}
	if o.Workload == applicationWorkload {
		spec.Config = servers.MergeConfig(applicationConfig, spec.Config)
		spec.VariableDelay = slices.Contains(o.Faults, LaggingServer)
	}
	if o.TLS {
		spec.PerServerConfig = func(i int) []string { return TLSLines(filepath.Join(spec.Dir, fmt.Sprintf("server.%d", i+1))) }
	}
	spec.AdjustSpec = func(_ int, server *servers.ServerSpec) {
		if o.ServerOutput != nil {
			server.Output = o.ServerOutput()
		}
		server.FaultSocket = o.UsesFaultSocket()
	}
	spec.Partitionable = o.Network != LoopbackNetwork
	if o.Network == NamespaceNetwork {
		hosts := o.Voters + o.Observers
		if o.Sites != nil {
			hosts = o.Sites.Hosts()
			spec.AdjustSpec = o.Sites.Configure
		}
		spec.LAN, err = lan.New(hosts, o.Seed)
		if err != nil {
			return err
		}
	}
	e, err := mesh.New(spec)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, e.Kill()) }()
	switch {
	case o.Sites != nil:
		defer func() { err = errors.Join(err, o.Sites.CloseSites()) }()
		err = o.Sites.InstallSites(e, spec)
	case o.TLS:
		o.ca, err = issueInitialCerts(e)
	}
	if err != nil {
		return err
	}
	if err := report.Progressf(o.Progress, "%s: starting %d servers, seed %d", o.Target, o.Voters, o.Seed); err != nil {
		return err
	}
	if err := e.Start(ctx); err != nil {
		return err
	}
	return test(e)
}

// EnsembleDir returns the directory that has those of the servers.
func (o *Options) EnsembleDir() string { return filepath.Join(o.Dir, "servers") }

// RunStep injects one step of the fault plan, repairs it, and waits until all servers serve.
func (o *Options) RunStep(ctx context.Context, e *mesh.Ensemble, began time.Time, damaged map[int]bool, s FaultStep) (event FaultEvent, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.Duration+o.RecoveryTimeout)
	defer cancel()
	in, err := o.NewInjector(ctx, e, damaged, s.Seed)
	if err != nil {
		return event, err
	}
	event = FaultEvent{Fault: s.Fault, ConcurrentFault: s.ConcurrentFault, InjectedAt: time.Since(began)}
	defer func() {
		event.AffectedServers = ServerNumbers(in.affected)
		event.Detail = in.detail
		event.End(time.Since(began), err)
	}()
	if err := in.run(s); err != nil {
		return event, err
	}
	event.RepairedAt = time.Since(began)
	return event, in.repair()
}

// ServerNumbers converts indexes to the numbers of the servers' directories.
func ServerNumbers(indexes []int) (numbers []int) {
	for _, i := range indexes {
		numbers = append(numbers, i+1)
	}
	return numbers
}

// run injects the faults of a step, and waits until the step's duration has passed. It does not repair them.
func (s *Injector) run(step FaultStep) error {
	if err := s.Inject(step.Fault); err != nil || step.ConcurrentFault == "" {
		return errors.Join(err, servers.Sleep(s.ctx, step.Duration))
	}
	if err := servers.Sleep(s.ctx, step.Duration/3); err != nil {
		return err
	}
	if err := s.Inject(step.ConcurrentFault); err != nil {
		return err
	}
	return servers.Sleep(s.ctx, step.Duration-step.Duration/3)
}

// expiryCheckLine is the zoo.cfg line that makes servers look for expired TTL znodes and containers every second.
const expiryCheckLine = "znode.container.checkIntervalMs=1000"

// ChecksExpiry reports whether this run can check the expiry of TTL znodes. That requires Troupe's servers and no clock
// faults, because expiry depends on the wall clock.
func (o *Options) ChecksExpiry() bool {
	return o.Target == string(servers.Troupe) && !slices.Contains(o.Faults, ClockForward) && !slices.Contains(o.Faults, ClockBack)
}
