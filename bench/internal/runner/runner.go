// Package runner is the harness that all benchmarks share: their common options, the configuration of the servers under
// test, and the order of the measurements. Packages load, scenario and failover supply what is measured, and package
// sweep repeats package load for several ensemble sizes.
package runner

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/servers"
)

// The largest ensemble that a benchmark starts has MaxServers voters and MaxObservers observers.
const (
	MaxServers   = 9
	MaxObservers = 12
)

// StartTimeout is how long an ensemble may take to start. Many JVMs on few CPUs start slowly.
func StartTimeout(members int) time.Duration {
	return time.Minute + time.Duration(members)*20*time.Second
}

// MaxRounds is how often a measurement can be repeated.
const MaxRounds = 1000

// ApacheNetty is the target that runs Apache ZooKeeper with Netty. The target "apache" has ZooKeeper's default, NIO.
const ApacheNetty = "apache-netty"

// TLSSuffix ends the name of a target that uses TLS for its clients and between its servers, such as "troupe-tls".
const TLSSuffix = "-tls"

// ZabTargets are Troupe, and ZooKeeper in both forms.
var ZabTargets = []string{string(servers.Troupe), string(servers.Apache), ApacheNetty}

// IsZooKeeper reports whether a target is Apache ZooKeeper.
func IsZooKeeper(target string) bool {
	return strings.TrimSuffix(target, TLSSuffix) == string(servers.Apache) || target == ApacheNetty
}

// Options are the options that all benchmarks have.
type Options struct {
	Targets            []string  // the server implementations to benchmark, in the order of the first repetition
	Rounds             int       // how many times each measurement is repeated on each target
	ExtraConfig        []string  // extra lines for every server's zoo.cfg
	JVMHeap            string    // -Xmx of the JVM
	ClassPath          string    // Java class path of Apache ZooKeeper; that of Debian's packages if empty
	Binary             string    // path of the troupe binary to measure
	ChildProcessBinary string    // the binary that runs the benchmark's child processes: troupe itself, or a test binary
	Dir                string    // absolute path of the directory for the servers' data
	Progress           io.Writer // receives one progress line per step
	NarrowProgress     bool      // Progress is a terminal, so a line has only the main results
	Command            string    // the command line, for the report
	// OnMeasured, if not nil, is called after the last round of each measurement.
	OnMeasured func() error
}

// Defaults returns the default options for the given targets and number of rounds.
func Defaults(targets []string, rounds int) Options {
	return Options{Targets: slices.Clone(targets), Rounds: rounds, JVMHeap: "1g", Progress: io.Discard}
}

// Validate appends an error to errs for each invalid option. knownTargets are those that the benchmark supports.
func (o *Options) Validate(errs *report.OptionErrors, knownTargets []string) {
	errs.CheckRange("rounds", o.Rounds, 1, MaxRounds)
	report.CheckNames(errs, "target", o.Targets, knownTargets, "")
}

// CheckInstalled returns an error if a target is not installed.
func (o *Options) CheckInstalled() error {
	if !slices.ContainsFunc(o.Targets, IsZooKeeper) || o.ClassPath != "" {
		return nil
	}
	if err := servers.CheckInstalled(servers.Apache); err != nil {
		return fmt.Errorf("%w; to measure without Apache ZooKeeper, pass --target troupe", err)
	}
	return nil
}

// Run calls measure, and records the date, the duration and the machine in a report's header. It fails before measuring
// if a target is not installed.
func (o *Options) Run(ctx context.Context, header *report.Header, measure func() error) error {
	if err := o.CheckInstalled(); err != nil {
		return err
	}
	var err error
	*header, err = report.NewHeader(ctx, o.Binary, o.Dir, slices.ContainsFunc(o.Targets, IsZooKeeper))
	if err != nil {
		return err
	}
	header.Command = o.Command
	if err := measure(); err != nil {
		return err
	}
	header.End()
	return nil
}

// Spec returns the configuration of a target's servers, with their data below dir. It removes the connection limit and
// keeps all other defaults, so that Troupe and Apache ZooKeeper both sync every write.
func (o *Options) Spec(target, dir string) servers.ServerSpec {
	s := servers.ServerSpec{Kind: servers.Kind(target), Dir: dir, JVMHeap: o.JVMHeap, ClassPath: o.ClassPath,
		Config: append([]string{"maxClientCnxns=0"}, o.ExtraConfig...)}
	if target == ApacheNetty {
		s.Kind = servers.Apache
		s.UseNetty()
	}
	if s.Kind == servers.Troupe {
		s.Binary = o.Binary
	}
	return s
}

// AlternateTargets calls measure for each of n targets in each round, and stops at the first error. The order is reversed every
// other round (A B B A), so that a drift in the machine's speed favours no target.
func (o *Options) AlternateTargets(n int, measure func(round, target int) error) error {
	for round := range o.Rounds {
		for i := range n {
			if round%2 == 1 {
				i = n - 1 - i
			}
			if err := measure(round, i); err != nil {
				return err
			}
		}
	}
	if o.OnMeasured != nil {
		return o.OnMeasured()
	}
	return nil
}

// Repeat calls measure for each of n targets in each round, like AlternateTargets, and returns each target's samples.
func Repeat[Sample any](o *Options, n int, measure func(round, target int) (Sample, error)) ([][]Sample, error) {
	samples := make([][]Sample, n)
	err := o.AlternateTargets(n, func(round, target int) error {
		sample, err := measure(round, target)
		samples[target] = append(samples[target], sample)
		return err
	})
	if err != nil {
		return nil, err
	}
	return samples, nil
}

// Progressf writes a progress line.
func (o *Options) Progressf(format string, args ...any) error {
	return report.Progressf(o.Progress, format, args...)
}
