package command

import (
	"context"

	"github.com/spf13/cobra"

	"troupe/bench/internal/locks"
)

const locksLong = `Measure the lock of 'troupe lock' and of the Go package, with queues of several lengths.

  troupe bench locks                          troupe and Apache ZooKeeper
  troupe bench locks --target troupe --waiters 10,1000 --session-timeout 4s

The command starts the servers, and fills a lock's queue with waiters, each with its
own session. Every waiter releases the lock as soon as it is granted; a handover lasts
from one grant to the next. With the longest queue, a 'troupe lock' process then holds
the lock and is killed with SIGKILL. The next grant has to wait for its session to
expire.`

// newLocks is the command "troupe bench locks".
func newLocks() *cobra.Command {
	o := locks.Defaults()
	var out output
	cmd := &cobra.Command{
		Use:          "locks",
		Short:        "Measure lock handovers, and the takeover after a holder is killed",
		Long:         locksLong,
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return measure(cmd, &o.Options, out, func(ctx context.Context) (results, error) { return locks.Run(ctx, o) })
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "servers to start")
	fs.IntVar(&o.Servers, "servers", o.Servers, "servers of each ensemble")
	fs.IntVar(&o.Rounds, "rounds", o.Rounds, "how often each target is measured")
	fs.IntSliceVar(&o.Waiters, "waiters", o.Waiters, "lengths of the queue")
	fs.IntVar(&o.Handovers, "handovers", o.Handovers, "handovers to measure for each length, at least")
	fs.DurationVar(&o.SessionTimeout, "session-timeout", o.SessionTimeout, "session timeout of the holder that is killed")
	out.bind(cmd, &o.Options)
	return cmd
}
