package command

import (
	"context"

	"github.com/spf13/cobra"

	"troupe/bench/internal/load"
)

const largeValuesHelp = `Measure how fast large values are overwritten, and how many bytes reach the disk.

  troupe bench large-values                   1 and 3 servers of troupe and of Apache ZooKeeper
  troupe bench large-values --servers 3 --values 500000 --keys 100

The command starts the ensembles, those of one size at a time, each server as a
process, with its data in a new directory below --dir, which is removed at the end.
Sessions are spread over all servers. The targets take turns, A B B A. ZooKeeper
keeps its whole log, so a fast disk needs about 40 GB of free space.`

// newLargeValues is the command "troupe bench large-values".
func newLargeValues() *cobra.Command {
	o := load.LargeValuesDefaults()
	f := newFlags(&o.Options)
	shape := f.shapes[0]
	cmd := &cobra.Command{
		Use:          "large-values",
		Short:        "Measure writes of large values",
		Long:         largeValuesHelp,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.shapes = []string{shape}
			if err := f.toOptions(cmd, &o.Options); err != nil {
				return err
			}
			return measure(cmd, &o.Options.Options, f.output, func(ctx context.Context) (results, error) {
				return load.RunLargeValues(ctx, o)
			})
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "servers to start")
	fs.IntSliceVar(&o.EnsembleSizes, "servers", o.EnsembleSizes, "ensemble sizes; 1 is standalone")
	fs.IntSliceVar(&o.ValueSizes, "values", o.ValueSizes, "sizes of the values, in bytes")
	fs.IntVar(&o.Keys, "keys", o.Keys, "znodes that sessions choose from")
	fs.StringVar(&shape, "shape", shape, "shape to measure: sessions x outstanding requests")
	f.bindTimes(cmd, &o.Options)
	f.bind(cmd, &o.Options.Options)
	return cmd
}
