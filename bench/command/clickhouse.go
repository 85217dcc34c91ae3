package command

import (
	"context"

	"github.com/spf13/cobra"

	"troupe/bench/internal/load"
)

const clickHouseLong = `Measure the loads of ClickHouse: the ten shapes of its stress test for Keeper, and
the profile of a cluster in production that RaftKeeper has published, at a tenth.

  troupe bench clickhouse                     three servers of troupe and of Apache ZooKeeper
  troupe bench clickhouse --seconds 120 --rounds 3
  troupe bench clickhouse --target troupe --workloads prod-mix,production

The command starts the ensembles, each server as a process, with its data in a new
directory below --dir, which is removed at the end. Sessions are spread over all
servers, and every write is synced. Requests that fail and sessions that are lost
are counted, and the run goes on.`

// newClickHouse is the command "troupe bench clickhouse".
func newClickHouse() *cobra.Command {
	o := load.ClickHouseDefaults()
	f := newFlags(&o)
	workloads, shape := f.workloads, f.shapes[0]
	cmd := &cobra.Command{
		Use:          "clickhouse",
		Short:        "Measure the workloads of ClickHouse's stress test and of a production cluster",
		Long:         clickHouseLong,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.workloads, f.shapes = nil, []string{shape}
			if err := f.toOptions(cmd, &o); err != nil {
				return err
			}
			for _, w := range workloads {
				o.Workloads = append(o.Workloads, load.Workload(w))
			}
			return measure(cmd, &o.Options, f.output, func(ctx context.Context) (results, error) {
				return load.RunClickHouse(ctx, o)
			})
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "servers to start")
	fs.IntVar(&o.Servers, "servers", o.Servers, "servers of each target")
	fs.StringSliceVar(&workloads, "workloads", workloads, "workloads to measure")
	fs.StringVar(&shape, "shape", shape, "concurrency of the stress test: sessions x outstanding requests")
	fs.Float64Var(&o.ClickHouseProductionScale, "scale", o.ClickHouseProductionScale,
		"the size of the production workload, relative to the original: znodes, sessions and rate")
	f.bindTimes(cmd, &o)
	f.bindLastFlags(cmd, &o)
	return cmd
}
