package servercmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/daemon"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/server/serverlog"
)

const restartLong = `Stop the server of a zoo.cfg if it runs, and start one in the background. The
zoo.cfg is checked first: if it has errors, or names other data directories than
the running server uses, that server is not stopped. Like 'troupe stop', the
command warns if the ensemble would lose its quorum meanwhile.

A server without a zoo.cfg keeps its ports, unless you give --port or --admin-port.`

const restartExample = `  troupe restart zoo.cfg`

func newRestart() *cobra.Command {
	var b startOptions
	var guard quorumGuard
	cmd := &cobra.Command{
		Use:         "restart",
		Short:       "Stop the server of a zoo.cfg and start it again",
		Long:        restartLong,
		Example:     restartExample,
		Annotations: entrypoint.StartsServer.Annotations(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := b.KeepPorts(cmd); err != nil {
				return err
			}
			cfg, err := b.check(cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			if err := daemon.CheckDirsUnchanged(cfg); err != nil {
				return output.WithCode(output.InvalidConfig, serverlog.TranslateConfigKeys(cfg, err))
			}
			if err := guard.check(cmd, &b.ConfigFile); err != nil {
				return err
			}
			if unit := daemon.SystemdUnit(cfg.DataDir); unit != "" {
				fmt.Fprintf(cmd.ErrOrStderr(),
					"warning: this server belongs to the systemd unit %s, but its new process will run outside systemd, as your user: "+
						"use 'systemctl restart %[1]s' instead, and see 'troupe help operating' to undo this\n", unit)
			}
			if _, err := stopServer(cmd.Context(), &b.ConfigFile, defaultStopWait, cmd.OutOrStdout(), cmd.ErrOrStderr()); err != nil {
				return err
			}
			return b.start(cfg, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	b.bind(cmd)
	guard.bind(cmd)
	return output.WithJSON(cmd, &b.result)
}
