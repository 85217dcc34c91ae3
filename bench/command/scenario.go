package command

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"troupe/bench/internal/scenario"
)

const scenarioLong = `Measure what a steady load does not show, on troupe and Apache ZooKeeper.

  troupe bench scenario                       all scenarios for one server
  troupe bench scenario --servers 3           all scenarios for an ensemble of three
  troupe bench scenario --scenarios fan-out,rejoin --servers 3 --rounds 3
  troupe bench scenario --scenarios failover,storm,join --servers 3 --rounds 1 --target troupe
  troupe bench scenario --json scenarios.json

Each run starts new servers, each as a process, with their data in a new directory
below --dir, which is removed at the end. The targets take turns, A B B A. Scenarios:
`

// newScenario is the command "troupe bench scenario".
func newScenario() *cobra.Command {
	o := scenario.Defaults()
	var out output
	cmd := &cobra.Command{
		Use:          "scenario",
		Short:        "Measure watchers, sessions, starts, checkpoints and overload",
		Long:         scenarioLong + scenario.HelpText(),
		Args:         cobra.NoArgs,
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return measure(cmd, &o.Options, out, func(ctx context.Context) (results, error) {
				return scenario.Run(ctx, o)
			})
		},
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.StringSliceVar(&o.Targets, "target", o.Targets, "servers to start")
	fs.StringSliceVar(&o.Scenarios, "scenarios", o.Scenarios, "scenarios to measure; if empty, all that suit --servers, except the size scenarios")
	fs.IntVar(&o.EnsembleSize, "servers", o.EnsembleSize, "servers of each target; 1 is standalone")
	fs.IntVar(&o.Rounds, "rounds", o.Rounds, "runs of each scenario on each target")
	fs.IntSliceVar(&o.Watchers, "watchers", o.Watchers, "fan-out: numbers of sessions that watch")
	fs.IntVar(&o.Sessions, "sessions", o.Sessions, "sessions: number of idle sessions")
	fs.StringSliceVar(&o.OverloadKinds, "loads", o.OverloadKinds, "overload: some of "+strings.Join(scenario.OverloadKinds(), ", ")+"; all if empty")
	fs.IntSliceVar(&o.Znodes, "znodes", o.Znodes, "trees, writes, checkpoints: sizes of the tree, in ascending order")
	fs.Float64Var(&o.Rate, "rate", o.Rate, "checkpoints, rejoin: writes per second; 0 is half of Apache ZooKeeper's highest rate")
	fs.DurationVar(&o.Duration, "for", o.Duration,
		"writes, checkpoints, failover, join: length of a measurement; overload, large-tree: each load takes a quarter of it")
	fs.DurationVar(&o.StableMemoryTimeout, "settle", o.StableMemoryTimeout, "the longest wait for a server's memory to become stable")
	fs.IntVar(&o.FailoverSessions, "failover-sessions", o.FailoverSessions, "failover: number of sessions")
	fs.IntVar(&o.FailoverWatches, "failover-watches", o.FailoverWatches, "failover: watches of all sessions together")
	fs.IntVar(&o.ConnectStormSessions, "storm-sessions", o.ConnectStormSessions, "storm: number of sessions")
	fs.DurationVar(&o.SessionTimeout, "session-timeout", o.SessionTimeout, "failover, storm, watches: timeout of the sessions")
	fs.IntSliceVar(&o.Watches, "watches", o.Watches, "watches: numbers of watches, in ascending order")
	fs.IntSliceVar(&o.TreeZnodes, "tree-znodes", o.TreeZnodes, "large-tree: sizes of the tree, in ascending order; a fifth of the znodes have one parent")
	fs.IntVar(&o.FollowerJoinZnodes, "join-znodes", o.FollowerJoinZnodes, "join: size of the tree")
	fs.IntVar(&o.FollowerJoinRequestRate, "join-rate", o.FollowerJoinRequestRate, "join: requests per second, half of them writes")
	fs.BoolVar(&o.OfflineFill, "offline-fill", o.OfflineFill,
		"large-tree, join: write troupe's data directories instead of sending creates, which is faster")
	out.bind(cmd, &o.Options)
	cmd.AddCommand(newSwarm())
	return cmd
}
