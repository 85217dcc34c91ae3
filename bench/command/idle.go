package command

import (
	"context"

	"github.com/spf13/cobra"

	"troupe/bench/internal/load"
)

const idleHelp = `Measure the CPU time and the new connections of ensembles without clients.

  troupe bench idle                           troupe and Apache ZooKeeper, in about 6 minutes
  troupe bench idle --target troupe --for 10s

The command starts four ensembles, one after another: 3 voters without and with TLS
between them, 7 voters with TLS, and 3 voters with 12 observers and TLS.`

// newIdle is the command "troupe bench idle".
func newIdle() *cobra.Command {
	o := load.IdleDefaults()
	var out output
	cmd := &cobra.Command{
		Use:          "idle",
		Short:        "Measure what ensembles without clients cost",
		Long:         idleHelp,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return measure(cmd, &o.Options, out, func(ctx context.Context) (results, error) { return load.RunIdle(ctx, o, load.IdleEnsembles) })
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "servers to start")
	fs.DurationVar(&o.Warmup, "settle", o.Warmup, "time between an ensemble's start and its measurement")
	fs.DurationVar(&o.Duration, "for", o.Duration, "length of a measurement")
	out.bind(cmd, &o.Options)
	return cmd
}
