package ensemblecmd

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/members"
	"troupe/wire"
)

// membershipCommand is a command that reads or changes the membership. It needs a session, and also uses the target's
// admin API if that is in reach.
type membershipCommand struct {
	target.Target
	isReadOnly bool
	wait       time.Duration
	args       []string // the arguments without the zoo.cfg
	result     changeResult
}

// changeResult is the output of add, remove and replace with --json.
type changeResult struct {
	ID         *wire.ServerID  `json:"id,omitempty"` // of the new server
	Line       string          `json:"line,omitempty"`
	Changed    *bool           `json:"changed,omitempty"`
	Removed    []wire.ServerID `json:"removed,omitzero"`
	NotMembers []wire.ServerID `json:"not_members,omitempty"`
}

// bind adds the flags to cmd. check validates the arguments, which may be followed by a zoo.cfg.
func (m *membershipCommand) bind(cmd *cobra.Command, check cobra.PositionalArgs) *cobra.Command {
	m.Bind(cmd, target.Ensemble)
	takeConfig := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		m.args = args
		if last := len(args) - 1; last >= 0 && isConfigArgument(args[last]) {
			m.args = args[:last]
			if err := takeConfig(cmd, args[last:]); err != nil {
				return err
			}
		}
		return check(cmd, m.args)
	}
	cmd.Flags().DurationVar(&m.wait, "wait", 30*time.Second, "how long the command may take")
	return cmd
}

// bindChange is bind for a command that sets m.result.
func (m *membershipCommand) bindChange(cmd *cobra.Command, check cobra.PositionalArgs) *cobra.Command {
	return output.WithJSON(m.bind(cmd, check), &m.result)
}

func serverLine(s membership.Server) string {
	return strings.TrimSpace(membership.FormatServers([]membership.Server{s}))
}

// isConfigArgument reports whether an argument names a file, as opposed to a server id or a server line.
func isConfigArgument(arg string) bool {
	_, notID := strconv.ParseInt(arg, 10, 64)
	_, err := os.Stat(arg)
	return notID != nil && err == nil
}

// withEnsemble connects to the ensemble, calls f, and ends the session.
func (m *membershipCommand) withEnsemble(cmd *cobra.Command, f func(context.Context, *members.Ensemble) error) error {
	if err := m.Open(cmd); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), interruptSignals()...) // an interrupted command still says what it has changed
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends it at once
	ctx, cancel := context.WithTimeout(ctx, m.wait)
	defer cancel()
	e, err := members.Connect(ctx, &m.Target, m.isReadOnly)
	if err != nil {
		return err
	}
	e.OnFirstChange = func() {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: the membership is now stored in the replicated data, and editing the server.N lines no longer changes it. "+
			"Use 'troupe ensemble add', 'remove' and 'replace' from now on, and update the lines afterwards.")
	}
	err = f(ctx, e)
	end, cancelEnd := context.WithTimeout(cmd.Context(), time.Second)
	defer cancelEnd()
	_ = e.Close(end) // closing fails if the command has removed the leader; the session then expires
	return err
}

// interruptSignals returns the signals that interrupt a command. Under nohup, SIGHUP is not one of them.
func interruptSignals() []os.Signal {
	return slices.DeleteFunc([]os.Signal{syscall.SIGINT, syscall.SIGHUP, syscall.SIGTERM}, signal.Ignored)
}
