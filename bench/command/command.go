package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/internal/sweep"
)

const benchHelp = `Measure servers of the ZooKeeper protocol side by side.

  troupe bench                                everything: troupe, Apache ZooKeeper, the ceiling
  troupe bench --target troupe --seconds 1 --rounds 1 --znodes 0
  troupe bench --connect 127.0.0.1:2181       saturate a running server
  troupe bench --json results.json
  troupe bench --workloads exists,getChildren,multi,mixed:50 --keys 100000 --skew 0.99
  troupe bench --workloads set --shapes 20x10 --rate 2000
  troupe bench --workloads set --processors 1         servers on one CPU
  troupe bench --workloads set --processors 0.5       with a CPU quota
  troupe bench --workloads set --shapes 50x1 --burst 0.3
  troupe bench --target troupe,apache --servers 3 --round-trip 20ms --clients-on leader

The command starts the servers, each as a process, with their data in a new
directory below --dir, which is removed at the end. The targets are:

  troupe        this binary
  apache        Apache ZooKeeper, from Debian's package or from --classpath
  apache-netty  the same with Netty instead of NIO; not a default. With both, each
                ratio is against the faster one, which the row's notes name
  troupe-tls    an ensemble with TLS for its clients and between its servers, to
  apache-tls    compare with plaintext in one run; not defaults
  ceiling       a no-op baseline that only sends replies of realistic size, and syncs
                each write to a file on a majority of its servers
  etcd          the etcd in PATH, for get, set, create and mixed; not a default

A row of the tables is a workload (get, set, create, delete, exists, getChildren,
multi, sync, connect, or mixed:R with R % of reads) and a shape: the number of sessions, x,
and the number of requests that each keeps outstanding. With --rate, requests are
sent at fixed times, latency counts from when each was due, and a session has at
most that many requests outstanding. The targets are interleaved, A B B A. The tables go
to standard output, as Markdown unless that is a terminal, and progress to standard
error. Rates mean little if the machine does other work at the same time; CPU time per
operation is more reliable.` + connectHelp

const connectHelp = `

--connect saturates the ensemble, and slows down its other clients. The command keeps
at most --max-data below one new znode, which it deletes at the end, also after an
error or a signal. It reduces the default keys and shapes to fit. Without that flag,
a larger load that your own flags ask for gets a warning. The command counts errors,
and goes on after a failover. It exits with 1 after an outage, which means that
no server in --connect answered. See 'troupe help performance'.`

// classPathFlag selects the release of Apache ZooKeeper. All subcommands inherit it.
const classPathFlag = "classpath"

// flags holds the command-line values that need parsing or conversion before they become load.Options.
type flags struct {
	workloads, shapes   []string
	seconds, lead, warm float64
	burst               float64
	quorumTLS           bool
	output
}

// output holds the flags that say what a benchmark leaves behind.
type output struct {
	json string // the file for all results; "" for none
	html string // the file for a sweep's page; "" for none
	keep bool   // do not remove the servers' directory

	printsJSON bool // instead of tables
}

// bind adds the flags that all benchmarks have, and that --help lists last.
func (out *output) bind(cmd *cobra.Command, o *runner.Options) {
	fs := cmd.Flags()
	fs.StringVar(&o.JVMHeap, "heap", o.JVMHeap, "heap of the JVM, -Xmx")
	fs.Var((*program)(&o.Binary), "binary", "the troupe binary to measure; this one if empty")
	fs.StringSliceVar(&o.ExtraConfig, "config", nil, "additional lines for every zoo.cfg, as key=value")
	fs.StringVar(&o.Dir, "dir", "", "where the servers' data goes; the system's temporary directory if empty")
	fs.BoolVar(&out.keep, "keep", false, "do not remove the servers' directory, which has their logs")
	fs.StringVar(&out.json, "json", "", "write all results to this file")
}

func newFlags(o *load.Options) *flags {
	f := &flags{seconds: o.Duration.Seconds(), lead: o.Warmup.Seconds(), warm: o.InitialWarmup.Seconds()}
	for _, w := range o.Workloads {
		f.workloads = append(f.workloads, string(w))
	}
	for _, s := range o.ConcurrencyLevels {
		f.shapes = append(f.shapes, fmt.Sprintf("%dx%d", s.Sessions, s.Outstanding))
	}
	return f
}

// bindTimes adds the flags for the number and duration of runs.
func (f *flags) bindTimes(cmd *cobra.Command, o *load.Options) {
	fs := cmd.Flags()
	fs.IntVar(&o.Rounds, "rounds", o.Rounds, "runs of each row on each target")
	fs.Float64Var(&f.seconds, "seconds", f.seconds, "length of a run")
	fs.Float64Var(&f.lead, "lead", f.lead, "seconds of unmeasured load before each run")
	const warmUsage = "a fixed warm-up of the JVM, in `seconds`; other targets get at most 2. " +
		"By default, each row is warmed up until the CPU time per operation is level"
	fs.Var(fixedWarmup{&f.warm, &o.AutoWarmup}, "warm", warmUsage)
}

// bindRun adds the flags that configure a single benchmark run.
func (f *flags) bindRun(cmd *cobra.Command, o *load.Options) {
	f.bindTimes(cmd, o)
	fs := cmd.Flags()
	fs.Float64Var(&o.Rate, "rate", 0, "requests per second of all sessions, sent at fixed times; 0 sends the next one after each reply")
	fs.IntVar(&o.ValueBytes, "value", o.ValueBytes, "bytes of data per znode")
	fs.IntVar(&o.Keys, "keys", o.Keys, "znodes that sessions choose from")
	fs.Float64Var(&o.ZipfExponent, "skew", 0, "Zipf exponent for the choice of znodes; 0 is uniform")
}

// bindConnect adds the flags for servers that already run.
func bindConnect(cmd *cobra.Command, o *load.Options) {
	fs := cmd.Flags()
	fs.StringVar(&o.ExternalServers, "connect", "", "saturate running servers instead, at host:port,host:port[/chroot]")
	fs.Var((*byteSize)(&o.MaxDataBytes), "max-data", "with --connect: the most data that the benchmark keeps on the servers at any time")
}

// bindLastFlags adds the flags that --help lists last.
func (f *flags) bindLastFlags(cmd *cobra.Command, o *load.Options) {
	fs := cmd.Flags()
	fs.IntVar(&o.SlowRequestMillis, "slow", 0, "break down the latency of Troupe's requests that take at least this many milliseconds; 0 disables that")
	fs.IntVar(&o.GOMAXPROCS, "procs", o.GOMAXPROCS, "GOMAXPROCS of a Troupe server; 0 is all CPUs")
	f.bind(cmd, &o.Options)
}

// New is the command "troupe bench". With nil credentials it has no flags for TLS and authentication.
func New(credentials CredentialFlags) *cobra.Command {
	o := load.Defaults()
	f := newFlags(&o)
	cmd := &cobra.Command{
		Use:          "bench",
		Short:        "Measure throughput, latency, memory and startup time beside Apache ZooKeeper",
		Long:         benchHelp,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE:         func(cmd *cobra.Command, _ []string) error { return run(cmd, o, f) },
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "servers to start")
	fs.IntVar(&o.Servers, "servers", o.Servers, "servers of each target; more than one form an ensemble, over which sessions are spread")
	fs.DurationVar(&o.RoundTrip, "round-trip", 0, "round-trip time that proxies add between the servers of an ensemble, such as 20ms")
	fs.StringVar(&o.ClientsOn, "clients-on", "", "connect all sessions to the leader or to the followers; to all servers if empty")
	fs.BoolVar(&f.quorumTLS, "quorum-tls", false, "the servers of an ensemble use mutual TLS between them")
	bindConnect(cmd, &o)
	fs.StringSliceVar(&f.workloads, "workloads", f.workloads, "workloads to measure")
	fs.StringSliceVar(&f.shapes, "shapes", f.shapes, "shapes to measure: sessions x outstanding requests")
	bindCredentials(cmd, credentials, &o)
	f.bindRun(cmd, &o)
	fs.Float64Var(&f.burst, "burst", 0, "seconds between bursts, in which all sessions send at once; 0 is a steady load")
	fs.Float64Var(&o.CPUs, "processors", 0,
		"CPUs that the servers of a target share; the load generator gets the others. A fraction such as 0.5 is a CPU quota; 0 is all")
	fs.IntVar(&o.Znodes, "znodes", o.Znodes, "tree size for the memory and startup measurements; 0 skips them")
	f.bindLastFlags(cmd, &o)
	cmd.PersistentFlags().String(classPathFlag, "", "Java class path of Apache ZooKeeper, such as '/opt/zookeeper/lib/*'; Debian's package if empty")
	cmd.AddCommand(newCeiling(), newGreedy(), newFailover(), newSweep(credentials), newScenario(), newLocks(), newClickHouse(),
		newLargeValues(), newIdle(), newJavaClient(), newWriters(), newReport())
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return report.Usage(err) })
	markArgumentErrors(cmd)
	return cmd
}

// markArgumentErrors makes a wrong argument of a command, or of any below it, an error in the command line.
func markArgumentErrors(cmd *cobra.Command) {
	check := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error { return report.Usage(check(cmd, args)) }
	for _, sub := range cmd.Commands() {
		markArgumentErrors(sub)
	}
}

// toOptions converts the flags to options.
func (f *flags) toOptions(cmd *cobra.Command, o *load.Options) error {
	o.FixedKeys = cmd.Flags().Changed("keys")
	o.FixedShapes = cmd.Flags().Changed("shapes") || cmd.Flags().Changed("shape")
	o.FixedMaxData = cmd.Flags().Changed("max-data")
	var wrong report.OptionErrors
	o.Workloads, o.ConcurrencyLevels = nil, nil
	for _, s := range f.workloads {
		w, err := load.ParseWorkload(s)
		o.Workloads, wrong = append(o.Workloads, w), append(wrong, err)
	}
	for _, s := range f.shapes {
		shape, err := load.ParseConcurrency(s)
		o.ConcurrencyLevels, wrong = append(o.ConcurrencyLevels, shape), append(wrong, err)
	}
	o.Duration, o.Warmup, o.InitialWarmup, o.BurstInterval = seconds(f.seconds), seconds(f.lead), seconds(f.warm), seconds(f.burst)
	if f.quorumTLS {
		o.QuorumRSABits = load.DefaultRSABits
	}
	return wrong.Err()
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

func run(cmd *cobra.Command, o load.Options, f *flags) error {
	if err := f.toOptions(cmd, &o); err != nil {
		return err
	}
	return measure(cmd, &o.Options, f.output, func(ctx context.Context) (results, error) {
		return load.Run(ctx, o)
	})
}

// results is the report of any benchmark.
type results interface {
	Document() *report.Document
}

// measure calls run with a context that ends on a signal, and prints its results. If out.json names a file, it
// also writes JSON. It replaces o.Dir by a new subdirectory for the servers' data, which is removed afterwards
// unless out.keep is set. It also sets the binaries and the progress output in o.
func measure(cmd *cobra.Command, o *runner.Options, out output, run func(context.Context) (results, error)) (err error) {
	for _, file := range []string{out.json, out.html} {
		if _, err := os.Stat(filepath.Dir(file)); err != nil { // say so before the measurement, which takes minutes
			return fmt.Errorf("cannot write %s: %w", file, err)
		}
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the troupe binary: %w", err)
	}
	o.ClassPath, err = cmd.Flags().GetString(classPathFlag)
	if err != nil {
		return err
	}
	made, err := os.MkdirTemp(o.Dir, "troupe-bench-")
	if err != nil {
		return err
	}
	o.Dir, err = filepath.Abs(made)
	if err != nil {
		return err
	}
	defer func() {
		if out.keep {
			_, told := fmt.Fprintln(cmd.ErrOrStderr(), "the servers' files are in", o.Dir)
			err = errors.Join(err, told)
			return
		}
		err = errors.Join(err, os.RemoveAll(made))
	}()
	ctx, stop := untilSignal(cmd.Context())
	defer stop()
	o.Command = commandLine(cmd)
	o.ChildProcessBinary, o.Binary, o.Progress = self, cmp.Or(o.Binary, self), cmd.ErrOrStderr()
	if terminal, ok := report.AsTerminal(o.Progress); ok {
		o.Progress = terminal
		o.NarrowProgress = true
	}
	found, err := run(ctx)
	hasResults := err == nil || errors.Is(err, load.ErrIncomplete)
	if err != nil && ctx.Err() != nil {
		err = interrupted(err)
	}
	if !hasResults {
		return err
	}
	return errors.Join(out.write(cmd, found, err), err)
}

// untilSignal returns a context that ends on Ctrl-C, SIGTERM or a hangup. Until stop is called, a closed output is an
// error, and does not kill the process before it has cleaned up.
func untilSignal(parent context.Context) (ctx context.Context, stop func()) {
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, cancel := signal.NotifyContext(parent, signals...)
	// A further signal ends a slow cleanup, but not at once: timeout(1) sends its signal twice.
	context.AfterFunc(ctx, func() { time.AfterFunc(2*load.SlowCleanup, cancel) })
	return ctx, func() {
		cancel()
		signal.Stop(brokenPipe)
	}
}

// interrupted drops the errors that a signal has caused, and keeps the one that the user has to act on.
func interrupted(err error) error {
	if leftover, ok := errors.AsType[*load.LeftoverError](err); ok {
		return fmt.Errorf("interrupted, and %w", leftover)
	}
	return errors.New("interrupted")
}

// write prints the results, and writes their files. One output that fails does not cost the others.
func (out output) write(cmd *cobra.Command, found results, failure error) error {
	err := writeFile(out.json, func(w io.Writer) error { return report.WriteJSON(w, found) })
	if page, ok := found.(*sweep.Report); ok {
		err = errors.Join(err, writeFile(out.html, page.WriteHTML))
	}
	return errors.Join(err, out.print(cmd.OutOrStdout(), found, failure))
}

// writeFile does nothing if the name is empty.
func writeFile(name string, write func(io.Writer) error) error {
	if name == "" {
		return nil
	}
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(write(file), file.Close())
}
