package testcmd

import (
	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/server/testserver"
)

const testServerLong = `Run one or more servers in memory for a test, until the standard input closes.
The servers therefore exit with the test that started them, even if the test
crashes.

When the servers are ready, the command prints their client ports in one line.
The test may then write commands to standard input, one per line. Each command
is answered with one line: "ok", or "error" and the reason.

  advance 1h           advance the clock: sessions, TTL nodes and containers expire
  end-session 0x1f...  end a client's session
  kill 1               end server 1, as kill -9 does
  pause 1              suspend server 1, as SIGSTOP does
  cut-off 1            partition server 1 from the others
  restore 1            undo what was done to server 1; it gets the same port
  leader               answer ok and the leader's server id

For tests in Go, package zktest offers the same features in-process.`

const testServerExample = `  troupe test-server
  troupe test-server --servers 3 --config maxClientCnxns=5`

func newTestServer() *cobra.Command {
	var o testserver.Options
	cmd := &cobra.Command{
		Use:     "test-server",
		Short:   "Run servers in memory for a test",
		Long:    testServerLong,
		Example: testServerExample,
		Args:    output.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Servers < 1 {
				return output.Usagef("--servers is %d; want at least 1", o.Servers)
			}
			return testserver.Run(o, cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	cmd.Flags().IntVar(&o.Servers, "servers", 1, "number of servers; they form an ensemble if there are several")
	cmd.Flags().StringArrayVar(&o.Config, "config", nil, "a line for the zoo.cfg; may be given several times")
	cmd.Flags().BoolVar(&o.Log, "log", false, "write the servers' logs to the standard error")
	return cmd
}
