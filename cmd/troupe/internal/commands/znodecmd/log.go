package znodecmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/history"
	"troupe/wire/credentials"
)

const historyLong = `Print the requests that changed a znode or tried to: when, by whom, and with
what result. The command reads the transaction log in the data directory of a
running or stopped server, or in a backup. With --context, --server or --admin, it
downloads the log from a running server's admin API, preferably the leader's. It
changes nothing. --values shows the data and ACL before and after each change.

The output ends with the command that undoes the last change that it lists. For
an earlier change, add --to-zxid or --until. All requests of an import, a restore
or a recursive deletion are one change.

A server keeps the latest 128 MiB of its transaction log. After a snapshot
transfer, the log starts at that point: read another server's log for earlier
requests. A request that is older than the server's oldest checkpoint is listed
without a result, and only a backup can undo it.

A restore moves the previous data to a directory troupe.before-... in the dataDir.
To see requests from before the restore, pass that directory with --data. If the
server has a dataLogDir, pass the matching directory there with a second --data.
After lost writes, 'troupe ensemble health' prints the command that lists them.`

const historyExample = `  troupe log /locks/a zoo.cfg
  troupe log /locks/a --context super.context
  troupe log /locks --below --data /var/lib/zookeeper --json
  troupe log / --below --data /backups/zk --since '2026-03-01 14:00' --until '2026-03-01 15:00'
  troupe log /app/config --values --data s3://backups/troupe`

func newLog() *cobra.Command {
	t := target.Target{AppliesChroot: true}
	var since, until output.TimeFlag
	var fromZxid, toZxid string
	var dirs []string
	var query history.Query
	var asJSON bool
	var flags sharedflags.Store
	cmd := &cobra.Command{
		Use:     "log PATH",
		Short:   "Print who changed or deleted a znode",
		Long:    historyLong,
		Example: historyExample,
		RunE: func(cmd *cobra.Command, _ []string) error {
			query.Since, query.Until = since.Time, until.Time
			if err := parseZxidRange(&query, fromZxid, toZxid); err != nil {
				return err
			}
			if len(dirs) == 0 {
				if err := t.Open(cmd); err != nil {
					return err
				}
			} else if _, chroot := target.ServerVariable(); chroot != "" {
				output.Notef(cmd.ErrOrStderr(), "the chroot %s of $%s does not apply with --data: give the full path", chroot, remote.ServerVariable)
			}
			query.Path = t.Path(query.Path)
			isRemote := len(dirs) == 0 && t.IsSelectedByAddress()
			if len(dirs) == 0 && !isRemote {
				cfg, err := t.Dirs()
				if err != nil {
					return err
				}
				dirs = []string{cfg.DataDir, cfg.DataLogDir}
			}
			h, err := readHistory(cmd, &t, &flags, dirs, query)
			if err != nil {
				return err
			}
			t.NotePath("the history", h.Path)
			if h.UnusableCheckpoint != nil {
				output.Warnf(cmd.ErrOrStderr(), "the server's oldest checkpoint cannot be read, so older requests have no results: %v", h.UnusableCheckpoint)
			}
			if h.UndoHint != nil {
				h.UndoHint.Command = undoCommand(cmd, &t, dirs, h)
			}
			if asJSON {
				return output.PrintJSON(cmd.OutOrStdout(), h)
			}
			return h.Print(cmd.OutOrStdout())
		},
	}
	t.Bind(cmd, target.DataDirs)
	zooCfg := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return output.Usagef("the znode path is missing: give it as the first argument, as in 'troupe log /app'")
		}
		if !strings.HasPrefix(args[0], "/") {
			return output.Usagef("the first argument must be the path of a znode, beginning with /, not %q", args[0])
		}
		query.Path = strings.TrimRight(args[0], "/")
		if query.Path == "" {
			query.Path = "/"
		}
		dirs = slices.DeleteFunc(dirs, func(dir string) bool { return dir == "" })
		if len(dirs) > 0 && (len(args) > 1 || t.File.Path != "") {
			return output.Usagef("give either --data or a zoo.cfg, not both")
		}
		if len(dirs) > 0 {
			if err := output.RefuseFlags(cmd, "cannot be combined with --data, which needs no server", "server", "admin"); err != nil {
				return err
			}
		}
		if len(dirs) > 2 {
			return output.Usagef("--data can be given at most twice: once for a dataDir and once for its dataLogDir")
		}
		return zooCfg(cmd, args[1:])
	}
	cmd.Flags().StringArrayVar(&dirs, "data", nil,
		"a backup (a directory or s3://BUCKET/PREFIX) or a server's dataDir, instead of a zoo.cfg; a second --data names its dataLogDir, if it has one")
	cmd.Flags().Var(&since, "since", "only requests since "+output.TimeFlagHelp)
	cmd.Flags().Var(&until, "until", "only requests up to this time or period; a date alone means 00:00 of that day")
	cmd.Flags().StringVar(&fromZxid, "from-zxid", "", "only requests with this zxid or a later one")
	cmd.Flags().StringVar(&toZxid, "to-zxid", "", "only requests with this zxid or an earlier one")
	cmd.Flags().BoolVar(&query.Recursive, "below", false, "include requests for all znodes below the path")
	output.BindJSON(cmd, &asJSON)
	cmd.Flags().BoolVar(&query.IncludeValues, "values", false, "show the data and ACL before and after each change")
	flags.Bind(cmd)
	return cmd
}

// parseZxidRange parses --from-zxid and --to-zxid, each of which may be empty.
func parseZxidRange(q *history.Query, from, to string) (err error) {
	if from != "" {
		if q.FromZxid, err = backup.ParseZxid(from); err != nil {
			return output.Usagef("--from-zxid: %w", err)
		}
	}
	if to == "" {
		return nil
	}
	if q.ToZxid, err = backup.ParseZxid(to); err != nil {
		return output.Usagef("--to-zxid: %w", err)
	}
	if q.FromZxid > q.ToZxid {
		return output.Usagef("--from-zxid %v is later than --to-zxid %v", q.FromZxid, q.ToZxid)
	}
	return nil
}

// undoCommand returns the command that plans the undo of a history's last change. There are no dirs if a running server has sent the log.
func undoCommand(cmd *cobra.Command, t *target.Target, dirs []string, h *history.History) string {
	isInLog, hasDataFlag := !h.UndoHint.NeedsBackup, cmd.Flags().Changed("data")
	server, from := "", " --from BACKUP"
	if len(dirs) == 0 {
		var err error
		if server, err = t.SessionFlags(cmd.Context()); err != nil {
			output.Warnf(cmd.ErrOrStderr(), "the undo command lacks %v", err)
			server = " --server HOSTS"
		}
		if isInLog {
			from = ""
		}
	} else {
		if sharedflags.IsBackup(dirs[0]) || isInLog && (dirs[0] == dirs[len(dirs)-1] || !hasDataFlag) {
			from = " --from " + shellword.Quote(dirs[0])
		}
		if !hasDataFlag || !t.Connection.HasContextFlag() {
			server = undoServer(cmd.Context(), t, dirs[0], hasDataFlag)
		}
	}
	repeated := output.RepeatFlags(cmd, "config", "server", "admin", "data", "since", "until", "from-zxid", "to-zxid", "below", "values", "json")
	return fmt.Sprintf("troupe restore%s%s%s --path %s --undo %s", server, from, repeated, shellword.Quote(h.UndoHint.Path), h.UndoHint.Change)
}

// undoServer returns the arguments that select the ensemble in the undo command. That command has the full path, so it must
// not inherit a chroot.
func undoServer(ctx context.Context, t *target.Target, dataDir string, hasDataFlag bool) string {
	if path := cmp.Or(t.File.Path, target.ConfigPathOf(ctx, dataDir)); path != "" {
		return output.ConfigArgument(path)
	}
	if addresses, _ := target.ServerVariable(); addresses != nil {
		return " --server " + shellword.Quote(strings.Join(addresses, ","))
	}
	if _, err := os.Stat("zoo.cfg"); err == nil && hasDataFlag && os.Getenv(credentials.ContextVariable) == "" { // no server has been selected
		return " zoo.cfg"
	}
	return ""
}

func readHistory(cmd *cobra.Command, t *target.Target, flags *sharedflags.Store, dirs []string, q history.Query) (*history.History, error) {
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	go limitGarbage(ctx)
	if len(dirs) == 0 {
		return history.ReadServers(cmd.Context(), t.EachAdmin(cmd.Context()), q)
	}
	if !sharedflags.IsBackup(dirs[0]) {
		return history.ReadDataDir(dirs[0], dirs[len(dirs)-1], q)
	}
	store, err := flags.Open(cmd.Context(), dirs[0], cmd.ErrOrStderr())
	if err != nil {
		return nil, err
	}
	return history.ReadBackup(store, q)
}
