package servercmd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/sys/shellword"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/ensemble/healthcheck"
	"troupe/cmd/troupe/internal/server/onlinerepair"
)

const stopHelp = `Stop the server that uses the data directory of a zoo.cfg, and wait until it has
exited. It may have been started by 'troupe start' or by 'troupe server'. If no
server runs, the command succeeds. If the server's data directory is gone, the
server first rewrites its files from memory, as for 'troupe repair'.

Without a zoo.cfg, the command stops the server in ./troupe-data. If none runs
there, it names your servers in other directories (on Linux), and stops none.

If the ensemble would lose its quorum without this server, the command warns, and
stops the server anyway. With --keep-quorum, the command refuses instead; it also
refuses if it cannot check the quorum. To wait until the server is safe to stop,
run 'troupe ensemble health --can-stop self --wait 5m'.`

const stopExample = `  troupe stop zoo.cfg
  troupe stop zoo.cfg --keep-quorum
  troupe stop --config zoo.cfg --wait 5s`

// stopResult is the output of 'troupe stop --json'.
type stopResult struct {
	WasRunning bool `json:"was_running"`
	PID        int  `json:"pid,omitempty"`
}

func newStop() *cobra.Command {
	var c target.ConfigFile
	var wait time.Duration
	var guard quorumGuard
	var result stopResult
	cmd := &cobra.Command{
		Use:     "stop",
		Short:   "Stop the server of a zoo.cfg",
		Long:    stopHelp,
		Example: stopExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := guard.check(cmd, &c); err != nil {
				return err
			}
			pid, err := stopServer(cmd.Context(), &c, wait, cmd.OutOrStdout(), cmd.ErrOrStderr())
			result = stopResult{WasRunning: pid != 0, PID: pid}
			return err
		},
	}
	c.Bind(cmd)
	guard.bind(cmd)
	cmd.Flags().DurationVar(&wait, "wait", defaultStopWait, "how long to wait for the server to exit")
	return output.WithJSON(cmd, &result)
}

// quorumGuard warns if stopping a server would make the ensemble lose its quorum. With --keep-quorum it refuses the
// stop.
type quorumGuard struct{ refuse bool }

func (g *quorumGuard) bind(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&g.refuse, "keep-quorum", false, "refuse to stop the server unless the ensemble keeps its quorum without it")
}

func (g *quorumGuard) check(cmd *cobra.Command, c *target.ConfigFile) error {
	cfg, err := c.LoadFullOrPartial()
	if err != nil {
		return err
	}
	if _, running, err := daemon.LockHolderIgnoringKilled(cfg.DataDir); err != nil || !running || !cfg.Ensemble() && !g.refuse {
		return nil // nothing to guard; any error is reported by the stop itself
	}
	ctx := cmd.Context()
	if !g.refuse { // a warning must not hold up the stop of a server that hangs
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, remote.HealthTimeout)
		defer cancel()
	}
	t := target.Of(cfg)
	switch r := healthcheck.Await(ctx, t, "self", 0); {
	case r.OK:
	case g.refuse:
		return output.Errorf(output.PreconditionFailed, "refusing to stop the server, because --keep-quorum is set: %w", r.Err)
	case r.Status != health.Unavailable:
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: stopping this server makes the ensemble unavailable: %v\n", r.Err)
	}
	return nil
}

// defaultStopWait is the default of --wait. It exceeds the server's own shutdown timeout.
const defaultStopWait = 30 * time.Second

// stopServer stops the server, if one runs, and waits for it to exit. It returns its pid, or 0.
func stopServer(ctx context.Context, c *target.ConfigFile, wait time.Duration, out, errs io.Writer) (int, error) {
	cfg, err := c.LoadInUse()
	if err != nil {
		return 0, err
	}
	if err := onlinerepair.SaveLostFiles(ctx, cfg, out); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	fmt.Fprint(out, "Stopping troupe ... ")
	pid, err := daemon.Terminate(ctx, cfg.DataDir)
	switch {
	case err != nil:
		fmt.Fprintln(out, "FAILED TO STOP")
		return 0, err
	case pid == 0:
		fmt.Fprintf(out, "no server runs on %s\n", cfg.DataDir)
		if c.Path == "" {
			printRunningServers(errs)
		}
	default:
		fmt.Fprintln(out, "STOPPED")
	}
	return pid, nil
}

// printRunningServers names the servers that a user may have meant who has changed the working directory since the start.
func printRunningServers(to io.Writer) {
	for _, s := range daemon.RunningServers() {
		command := "cd " + shellword.Quote(s.WorkingDir) + " && troupe stop"
		if s.ConfigPath != "" {
			command += " " + shellword.Quote(s.ConfigPath)
		}
		if unit := daemon.SystemdUnit(s.DataDir); unit != "" {
			command = "systemctl stop " + shellword.Quote(unit)
		}
		fmt.Fprintln(to, output.EscapeForTerminal(fmt.Sprintf("A server (process %d) still runs on %s. To stop it: %s", s.Pid, s.DataDir, command)))
	}
}
