package command

import (
	"context"

	"github.com/spf13/cobra"

	"troupe/bench/internal/failover"
)

const failoverLong = `Measure the write outage when a server of an ensemble fails.

  troupe bench failover                       troupe and Apache ZooKeeper, all faults
  troupe bench failover --target troupe --faults kill-leader --rounds 5
  troupe bench failover --znodes 1000000 --json results.json

The command starts the servers, each as a process, with their data in a new
directory below --dir, which is removed at the end. Sessions on all servers write
all the time; the main result is the longest time between two successful writes of
any sessions after the fault. The command also counts the sessions that were
disconnected and the writes that failed, with those of the faulty server apart,
and the new sessions that failed.
Faults:

  kill-leader      SIGKILL
  stop-leader      SIGTERM
  pause-leader     SIGSTOP: its connections stay open, and it answers nothing
  isolate-leader   it is partitioned from the other servers
  kill-follower    SIGKILL
  restart          a killed follower starts again and has to catch up
  short-pause      SIGSTOP for the leader, and SIGCONT after --interruption
  short-partition  no data passes between the servers for --interruption`

// newFailover is the command "troupe bench failover".
func newFailover() *cobra.Command {
	o := failover.Defaults()
	var faults []string
	for _, f := range o.Faults {
		faults = append(faults, string(f))
	}
	var lead, after, away, interruption float64
	var out output
	cmd := &cobra.Command{
		Use:          "failover",
		Short:        "Measure outages when servers of an ensemble fail",
		Long:         failoverLong,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.Faults = nil
			for _, f := range faults {
				o.Faults = append(o.Faults, failover.Fault(f))
			}
			o.Warmup, o.LoadAfterFault, o.FollowerDowntime = seconds(lead), seconds(after), seconds(away)
			o.Interruption = seconds(interruption)
			return measure(cmd, &o.Options, out, func(ctx context.Context) (results, error) {
				return failover.Run(ctx, o)
			})
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "ensembles to start")
	fs.IntVar(&o.Servers, "servers", o.Servers, "servers of each ensemble")
	fs.IntVar(&o.Rounds, "rounds", o.Rounds, "how often each fault is injected into each ensemble")
	fs.StringSliceVar(&faults, "faults", faults, "faults to measure")
	fs.IntVar(&o.Znodes, "znodes", o.Znodes, "znodes in the tree")
	fs.IntVar(&o.Sessions, "sessions", o.Sessions, "sessions that write, one request at a time each")
	fs.IntVar(&o.ValueBytes, "value", o.ValueBytes, "bytes of data in each write")
	fs.Float64Var(&lead, "lead", o.Warmup.Seconds(), "seconds of load before a fault")
	fs.Float64Var(&after, "after", o.LoadAfterFault.Seconds(), "seconds of load after it, at least")
	fs.Float64Var(&away, "away", o.FollowerDowntime.Seconds(), "restart: seconds between the kill of the follower and its start")
	fs.Float64Var(&interruption, "interruption", o.Interruption.Seconds(), "seconds of a short pause or partition")
	out.bind(cmd, &o.Options)
	return cmd
}
