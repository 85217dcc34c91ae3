package ensemblecmd

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/server/localensemble"
	"troupe/wire/peermsg"
)

const defaultEnsembleDir = "troupe-ensemble"

const ensembleLong = `Run an ensemble on this machine until SIGTERM or SIGINT, which stop all of its
servers. Each server is a separate process: kill one to watch a failover, or
crash one of its actors with 'troupe ensemble crash'.

--dir holds a directory server.N for each server, with its zoo.cfg, data and
log, and the file quorum.secret, with which the servers authenticate each other.
Existing files are reused with your changes, and the servers keep their data.

All servers listen on 127.0.0.1. With --base-port 2181, server 1 uses:

  2181  client port
  2281  quorum port
  2381  election port; unused, but a server line in zoo.cfg needs it
  2481  admin server and web console (HTTP)

Server 2 uses the next higher ports, and so on.

The command prints the addresses of the web console, and a line that sets
$TROUPE_SERVER. Run that line in another terminal: commands there then use
whichever servers are running.

It also prints role changes and exits of servers, and copies warnings and errors
from their logs to the standard error. Restart a stopped server with
'troupe start' and its zoo.cfg: it rejoins, and stops with the others. To restore
a backup, stop all servers with 'troupe stop', restore on each, and start them.`

const ensembleExample = `  troupe ensemble
  troupe ensemble --servers 5 --observers 1 --dir /tmp/five --base-port 12181
  export TROUPE_SERVER=127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183
  troupe ensemble health`

func New() *cobra.Command {
	var plan localensemble.Plan
	var l sharedflags.Log
	cmd := &cobra.Command{
		Use:     "ensemble",
		Short:   "Run a local ensemble, or inspect and change a running one",
		Long:    ensembleLong,
		Example: ensembleExample,
		Args:    output.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			command, err := serverCommand(l)
			if err != nil {
				return err
			}
			ctx, restore := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, syscall.SIGINT)
			defer restore()
			_, plain := os.LookupEnv("NO_COLOR")
			return localensemble.Run(ctx, localensemble.Options{Plan: plan, Command: command, Stdout: cmd.OutOrStdout(),
				Stderr: cmd.ErrOrStderr(), NoColor: plain || !term.IsTerminal(int(os.Stderr.Fd()))})
		},
	}
	cmd.Flags().IntVar(&plan.Voters, "servers", 3, "number of voting servers")
	cmd.Flags().IntVar(&plan.Observers, "observers", 0, "number of observers")
	cmd.Flags().StringVar(&plan.Dir, "dir", defaultEnsembleDir, "the directory for the servers' files")
	cmd.Flags().IntVar(&plan.BasePort, "base-port", 2181, "the client port of the first server")
	l.Bind(cmd)
	cmd.AddCommand(newHealth(), newMembers(), newTransferLeadership(), newAdd(), newRemove(), newReplace(), newForceLeave(), newAcknowledge(),
		newRecover(),
		newCrash(),
		newLeave(),
		newAutopilotCommand(peermsg.RequestPauseAutopilot, "Pause automatic membership changes", "automatic membership changes are paused"),
		newAutopilotCommand(peermsg.RequestResumeAutopilot, "Resume automatic membership changes", "automatic membership changes are resumed"))
	return cmd
}

// serverCommand returns a function that builds the command line of a server process.
func serverCommand(l sharedflags.Log) (func(zooCfg string) *exec.Cmd, error) {
	if _, err := l.ResolveLevel(); err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("cannot find the path of the troupe binary: %w", err)
	}
	return func(zooCfg string) *exec.Cmd {
		args := []string{"server", "--config", zooCfg}
		if l.Level != "" {
			args = append(args, "--log-level", l.Level)
		}
		return exec.Command(self, args...)
	}, nil
}
