package command

import (
	"github.com/spf13/cobra"

	"troupe/bench/internal/scenario/swarm"
)

// newSwarm returns the hidden command that runs thousands of sessions. The large-scale scenarios, such as "storm",
// start it as their client processes.
func newSwarm() *cobra.Command {
	return &cobra.Command{
		Use:          swarm.Subcommand + " PLAN",
		Short:        "Run sessions for the size scenarios",
		Hidden:       true,
		Args:         cobra.ExactArgs(1),
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			return swarm.Serve(args[0], cmd.InOrStdin(), cmd.OutOrStdout())
		},
	}
}
