package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"troupe/bench/internal/load"
	"troupe/bench/internal/sweep"
)

const sweepHelp = `Measure throughput for several ensemble sizes and shares of reads.

  troupe bench sweep --quick                  1, 3, 5 and 7 servers of troupe, in about a minute
  troupe bench sweep                          also Apache ZooKeeper, and longer runs: over half an hour
  troupe bench sweep --quick --html sweep.html
  troupe bench sweep --quick --servers 3 --observers 0,2,4
  troupe bench sweep --connect a:2181,b:2181,c:2181
  troupe bench sweep --json sweep.json        also save the results, for bench report

The command says at the start how long it will take, and shows its progress on the
standard error. It compares the sizes, calls a difference within the spread of the
runs a tie, and says when this machine was the limit.

--quick changes the defaults to four runs of 0.7 s, with 0, 90 and 100 % reads.
It leaves out Apache ZooKeeper, because a cold JVM is slow. If you name it with
--target, or --connect to it, the servers get the full warm-up, which takes minutes.

The command starts the ensembles, those of one size at a time, each server as a
process, with its data in a new directory below --dir, which is removed at the end.
Sessions are spread over all servers. Each operation is a get or a set, as the share
of reads demands. The targets take turns, A B B A. Seven servers of Apache ZooKeeper
may need seven times --heap of memory. CPU time is not measured with --connect.` + connectHelp

// newSweep is the command "troupe bench sweep".
func newSweep(credentials CredentialFlags) *cobra.Command {
	o := sweep.Defaults()
	f := newFlags(&o.LoadOptions)
	shape := f.shapes[0]
	quick := false
	cmd := &cobra.Command{
		Use:          "sweep",
		Short:        "Measure throughput by ensemble size and share of reads",
		Long:         sweepHelp,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.shapes = []string{shape}
			if err := f.toOptions(cmd, &o.LoadOptions); err != nil {
				return err
			}
			if quick {
				applyQuick(&o, cmd.Flags().Changed)
			}
			return measure(cmd, &o.LoadOptions.Options, f.output, func(ctx context.Context) (results, error) {
				return sweep.Run(ctx, o)
			})
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.BoolVar(&quick, "quick", false, "measure only troupe, with short runs, in about a minute")
	f.bindHTML(cmd)
	fs.IntSliceVar(&o.EnsembleSizes, "servers", o.EnsembleSizes, "ensemble sizes; 1 is standalone")
	fs.IntSliceVar(&o.ObserverCounts, "observers", o.ObserverCounts, "numbers of observers to add to each size")
	fs.IntSliceVar(&o.ReadPercents, "reads", o.ReadPercents, "shares of reads, in percent")
	fs.StringSliceVar(&o.LoadOptions.Targets, "target", o.LoadOptions.Targets, fmt.Sprintf("servers to start, of %v and %s", load.Targets, load.ApacheNetty))
	bindConnect(cmd, &o.LoadOptions)
	bindCredentials(cmd, credentials, &o.LoadOptions)
	fs.StringVar(&shape, "shape", shape, "shape to measure: sessions x outstanding requests")
	f.bindRun(cmd, &o.LoadOptions)
	fs.Float64Var(&o.LoadOptions.CPUQuota, "quota", 0, "CPU quota of each server, such as 0.2, in place of its own machine; needs root")
	f.bindLastFlags(cmd, &o.LoadOptions)
	return cmd
}

// applyQuick replaces the options whose flags are not given with those of a quick sweep.
func applyQuick(o *sweep.Options, isGiven func(flag string) bool) {
	quick := sweep.Quick()
	l, q := &o.LoadOptions, &quick.LoadOptions
	o.Brief = quick.Brief
	if !isGiven("reads") {
		o.ReadPercents = quick.ReadPercents
	}
	if !isGiven("target") {
		l.Targets = q.Targets
	}
	if !isGiven("rounds") {
		l.Rounds = q.Rounds
	}
	if !isGiven("seconds") {
		l.Duration = q.Duration
	}
	if !isGiven("lead") {
		l.Warmup = q.Warmup
	}
	if l.ExternalServers != "" || slices.ContainsFunc(l.Targets, load.MayBeJVM) {
		return
	}
	o.InterleaveSizes = quick.InterleaveSizes
	l.IdleWaitTimeout = q.IdleWaitTimeout
	if !isGiven("warm") {
		l.InitialWarmup = q.InitialWarmup
		l.AutoWarmup = q.AutoWarmup
	}
}
