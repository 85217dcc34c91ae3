package command

import (
	"github.com/spf13/cobra"

	"troupe/bench/scenario/swarm"
)

// newSwarm is the command that the size scenarios start as client processes.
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
