package servercmd

import (
	"errors"

	"github.com/spf13/cobra"

	"troupe/actors/admin/faultsocket"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/containers/pod"
	"troupe/cmd/troupe/internal/server"
)

const serverLong = `Run a server in the foreground until SIGTERM or SIGINT, which stop it cleanly.

Without a zoo.cfg it listens on 127.0.0.1:2181 and keeps its data in
./troupe-data. With a zoo.cfg it runs standalone or, if there are server.N
lines, as a member of an ensemble: the file myid in its dataDir holds its
server id N. The server logs a warning for each setting that Troupe ignores,
and does not start if a value is invalid. In place of a zoo.cfg it takes the XML
or YAML of a ClickHouse Keeper: see 'troupe help clickhouse'.

The server may be killed at any moment: every acknowledged write is on disk,
and the next start recovers it.

The log goes to the standard error: as text on a terminal, otherwise as one JSON
object per line. With --log-file it goes to a file, which the server reopens on
SIGHUP. SIGQUIT logs the stacks of all goroutines without stopping the server.

Under systemd (Type=notify) the server reports readiness, and sends
keep-alives to the watchdog.`

const serverExample = `  troupe server
  troupe server --port 2182
  troupe server --config zoo.cfg
  troupe server zoo.cfg --log-level debug
  troupe server keeper_config.xml
  TROUPE_LOG_LEVEL=warn troupe server zoo.cfg`

func newServer(commands pod.Commands) *cobra.Command {
	var file target.ConfigFile
	var log sharedflags.Log
	var p server.Process
	cmd := &cobra.Command{
		Use:         "server",
		Short:       "Run a server in the foreground",
		Long:        serverLong,
		Example:     serverExample,
		Annotations: entrypoint.StartsServer.Annotations(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			p.LogLevel, err = log.ResolveLevel()
			if err != nil {
				return err
			}
			p.ConfigPath, p.LoadConfig = file.Path, file.Load
			go pod.FollowStatefulSetSize(cmd.Context(), commands, file.Path, cmd.ErrOrStderr())
			return p.Run(cmd.Context(), cmd.ErrOrStderr())
		},
	}
	file.Bind(cmd)
	file.BindServerPorts(cmd)
	log.Bind(cmd)
	cmd.Flags().StringVar(&p.LogPath, "log-file", "", "log to this file instead of the standard error; it is rotated at 20 MB")
	cmd.Flags().IntVar(&p.NotifyFD, starterFlag, 0, "the file descriptor of the pipe on which 'troupe start' waits")
	cmd.Flags().IntVar(&p.FaultFD, faultsocket.Flag, 0, "the file descriptor of the socket through which a test injects faults")
	if err := errors.Join(cmd.Flags().MarkHidden(starterFlag), cmd.Flags().MarkHidden(faultsocket.Flag)); err != nil {
		panic(err) // a programming error: the flag does not exist
	}
	return cmd
}

// starterFlag names the hidden flag with which daemon.Launch passes the server the pipe for reporting readiness.
const starterFlag = "starter"
