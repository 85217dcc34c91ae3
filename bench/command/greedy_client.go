package command

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"troupe/bench/internal/report"
	"troupe/bench/internal/scenario/greedy"
)

// newGreedy returns the hidden command that runs one client application which sends requests as fast as it can. The
// "overload" scenario starts it as a child process.
func newGreedy() *cobra.Command {
	return &cobra.Command{
		Use:          greedy.Command + " LOAD SESSIONS FROM SERVERS",
		Short:        "Run a greedy load for the scenario overload",
		Hidden:       true,
		Args:         cobra.ExactArgs(4),
		SilenceUsage: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			sessions, err := strconv.ParseUint(args[1], 10, 16)
			if err != nil {
				return report.Usage(err)
			}
			return greedy.RunWorkload(args[0], int(sessions), args[2], strings.Split(args[3], ","), cmd.InOrStdin(), cmd.OutOrStdout())
		},
	}
}
