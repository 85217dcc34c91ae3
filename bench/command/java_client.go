package command

import (
	"context"

	"github.com/spf13/cobra"

	"troupe/bench/internal/javaclient"
)

const javaClientLong = `Measure ZooKeeper's Java client on the followers of three servers: one synchronous
writer, two writers, and one client that takes and releases a lock.

  troupe bench java-client
  troupe bench java-client --round-trip 2ms --classpath '/opt/zookeeper/lib/*'

Each workload runs without a delay between the servers, and then with --round-trip.
The servers are warmed up without the delay. The command needs a JDK, and the client
from Debian's package or from --classpath.`

// newJavaClient is the command "troupe bench java-client".
func newJavaClient() *cobra.Command {
	o := javaclient.Defaults()
	var length, warm float64
	var out output
	cmd := &cobra.Command{
		Use:          "java-client",
		Short:        "Measure the Java client, without and with a delay between the servers",
		Long:         javaClientLong,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.Duration = seconds(length)
			o.Warmup = seconds(warm)
			return measure(cmd, &o.Options, out, func(ctx context.Context) (results, error) { return javaclient.Run(ctx, o) })
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "ensembles to start")
	fs.DurationVar(&o.RoundTrip, "round-trip", o.RoundTrip, "round-trip time that proxies add between the servers")
	fs.IntVar(&o.Rounds, "rounds", o.Rounds, "runs of each row on each target")
	fs.Float64Var(&length, "seconds", o.Duration.Seconds(), "length of a run")
	fs.Float64Var(&warm, "warm", o.Warmup.Seconds(), "seconds of warm-up for each ensemble of ZooKeeper; Troupe gets at most 4")
	out.bind(cmd, &o.Options)
	return cmd
}
