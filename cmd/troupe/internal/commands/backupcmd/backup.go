package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/backup"
)

const backupLong = `Back up a running ensemble to a directory or to S3. The backup contains every
write that was acknowledged before the command began. The command fails unless a
quorum of the servers confirms that.

The first backup to a location copies a snapshot. Later backups are incremental:
they add the new transactions, so 'troupe restore' can restore to any point in
time. Servers keep only the latest 128 MB of their transaction log. If no server
still has all transactions since the last backup, a new snapshot is copied, and
the backup has a gap. To avoid gaps, back up continuously with --every.

The command downloads the data from the admin server that the zoo.cfg configures.
If that server is down or lacks the transactions, the command tries the other
members, on the same admin port and then on their quorum ports. With a super
user's --context, it needs no zoo.cfg, and tries each of the context's servers.

A location holds the backup of one ensemble. An ensemble that was restored from it
gets a timeline of its own in the same location. Any other ensemble is refused.

For s3://BUCKET/PREFIX, set the usual variables: AWS_ACCESS_KEY_ID,
AWS_SECRET_ACCESS_KEY, AWS_REGION, and AWS_ENDPOINT_URL for S3-compatible
services. Several backup processes may write to the same prefix.

A backup that fails or is killed leaves the existing backup intact. Protect the
location as you do the servers' disks: it holds the contents of all znodes.`

const backupExample = `  troupe backup zoo.cfg --to /backups/zk --keep 30d
  troupe backup zoo.cfg --to s3://backups/zk --keep 30d --every 20s --metrics-address :9142
  troupe backup --context super.context --to /backups/zk
  troupe backup zoo.cfg --to /backups/now --auth digest:super
  troupe backup zoo.cfg --to /backups/zk --tls-ca ca.pem --tls-cert me.pem
  CLIENT_JVMFLAGS=-Djava.security.auth.login.config=client.conf troupe backup zoo.cfg --to /backups/zk    # by Kerberos
  troupe backup list s3://backups/zk
  troupe backup verify s3://backups/zk`

// minInterval is the lowest value of --every. It is limited because each backup makes a server write a checkpoint.
const minInterval = 100 * time.Millisecond

type backupFlags struct {
	target               target.Target
	otherConfigs         []string // paths of further zoo.cfg files
	options              backup.Options
	keep, every, metrics string
	asJSON               bool
	store                sharedflags.Store
	log                  sharedflags.Log
}

func newBackup() *cobra.Command {
	var f backupFlags
	cmd := &cobra.Command{
		Use:     "backup",
		Short:   "Back up a running ensemble to a directory or to S3",
		Long:    backupLong,
		Example: backupExample,
		RunE:    func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	f.target.Bind(cmd, target.ZooCfg)
	cmd.Use += "..."
	cmd.Args = func(_ *cobra.Command, args []string) error {
		f.otherConfigs = args
		if f.target.File.Path == "" && len(args) > 0 {
			f.target.File.Path, f.otherConfigs = args[0], args[1:]
		}
		return nil
	}
	set := cmd.Flags()
	set.StringVar(&f.options.Destination, "to", "", "the backup location, new or existing: a directory or s3://BUCKET/PREFIX")
	set.BoolVar(&f.options.ForceSnapshot, "whole", false, "take a full backup (a new snapshot), which makes a restore faster")
	set.StringVar(&f.keep, "keep", "", "the retention period, as in 30d; files needed only for older restore points are deleted")
	set.StringVar(&f.every, "every", "", "keep running, and take a backup at this interval, as in 20s")
	set.StringVar(&f.metrics, "metrics-address", "", "with --every: serve /metrics and /healthz at this address, as in :9142")
	output.BindJSON(cmd, &f.asJSON)
	f.store.BindS3(cmd)
	f.log.Bind(cmd)
	cmd.AddCommand(newBackupList(), newBackupVerify())
	return cmd
}

func (f *backupFlags) run(cmd *cobra.Command) (err error) {
	var every time.Duration
	if f.options.Destination == "" {
		return output.Usagef("--to is missing: give the directory or s3://BUCKET/PREFIX to back up to")
	}
	if f.keep != "" {
		f.options.Retention, err = output.ParseDuration(f.keep)
		if err != nil {
			return output.Usagef("--keep: %w", err)
		}
	}
	if !cmd.Flags().Changed("every") {
		err = output.RefuseFlags(cmd, "needs --every", "metrics-address")
	} else if every, _ = output.ParseDuration(f.every); every < minInterval {
		err = output.Usagef("--every is %q; want a duration of at least %v, as in 20s", f.every, minInterval)
	} else {
		err = output.RefuseFlags(cmd, "cannot be combined with --every, which already logs JSON unless the output is a terminal", "json")
	}
	if err != nil {
		return err
	}
	if err := f.target.Open(cmd); err != nil {
		return err
	}
	id := f.target.ID
	if len(id.Auth) > 1 {
		return output.Usagef("only one credential can be given with --auth or --auth-file")
	}
	if every > 0 {
		return f.runContinuously(cmd, every, id)
	}
	f.options.Store, err = f.store.Open(cmd.Context(), f.options.Destination, cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	done, err := f.takeBackup(cmd.Context(), id)
	if err != nil {
		return err
	}
	warnings := append([]string{}, backupWarnings(done)...) // an array in JSON even if it is empty
	for _, w := range warnings {
		output.Warnf(cmd.ErrOrStderr(), "%s", w)
	}
	if f.asJSON {
		return output.PrintJSON(cmd.OutOrStdout(), backupJSON{
			Result: output.ResultOf(nil), Location: f.options.Destination, Timeline: done.Timeline, Zxid: done.Zxid, Time: done.Time,
			Snapshot: done.CopiedSnapshot, Transactions: done.AddedTransactions, Bytes: done.Bytes, Removed: done.PrunedFiles,
			GapReason: done.LogGapReason, Warnings: warnings,
		})
	}
	printTaken(cmd.OutOrStdout(), f.options.Destination, done)
	return nil
}

// backupJSON is the output of backup --json.
type backupJSON struct {
	output.Result
	Location     string      `json:"location"`
	Timeline     int         `json:"timeline"`
	Zxid         backup.Zxid `json:"zxid"`
	Time         time.Time   `json:"time"`
	Snapshot     bool        `json:"snapshot"`
	Transactions int         `json:"transactions"`
	Bytes        int64       `json:"bytes"`
	Removed      int         `json:"removed_files"`
	GapReason    string      `json:"gap,omitempty"` // why the log could not be continued
	Warnings     []string    `json:"warnings"`
}

// takeBackup reads the configuration, which may have changed since the last backup, and takes one backup.
func (f *backupFlags) takeBackup(ctx context.Context, id *remote.Identity) (*backup.Result, error) {
	o := f.options
	o.Auth = strings.Join(id.Auth, "")
	var cfg *config.Config
	var unread, err error
	if f.target.Connection.Context() != nil {
		o.Listed = f.target.ListedServers(id)
	} else {
		if cfg, unread, err = target.LoadAsAnyUser(ctx, f.target.File.Path); err != nil {
			return nil, err
		}
		for _, path := range f.otherConfigs {
			other, more, err := target.LoadAsAnyUser(ctx, path)
			if err != nil {
				return nil, err
			}
			o.OtherServers, unread = append(o.OtherServers, other), errors.Join(unread, more)
		}
		o.UseIdentity(cfg, id)
	}
	done, err := backup.TakeBackup(ctx, cfg, o)
	if backup.IsAuthError(err) {
		err = output.WithCode(output.NoAuth, err)
	}
	if err != nil {
		return nil, errors.Join(err, unread)
	}
	return done, nil
}

func backupWarnings(done *backup.Result) []string {
	var all []string
	if done.RebuiltBecause != "" {
		all = append(all, fmt.Sprintf("%s, so it was rebuilt from the backup's other files", done.RebuiltBecause))
	}
	if ahead := done.LocalClockAhead.Round(time.Minute); ahead > 0 {
		all = append(all, fmt.Sprintf("this machine's clock is %v ahead of the leader's; the backup uses the leader's time", ahead))
	} else if ahead < 0 {
		all = append(all, fmt.Sprintf("this machine's clock is %v behind the leader's; the backup uses the leader's time", -ahead))
	}
	if done.CleanupErr != nil {
		all = append(all, fmt.Sprintf("the backup is complete, but older files could not be merged or removed: %v", done.CleanupErr))
	}
	return all
}

func printTaken(out io.Writer, to string, t *backup.Result) {
	if t.StartedTimeline {
		fmt.Fprintf(out, "All data were copied again: this ensemble was restored or copied from the one in the backup, and begins timeline %d.\n", t.Timeline)
	} else if t.LogGapReason != "" {
		fmt.Fprintf(out, "All data were copied again: %s.\n", t.LogGapReason)
	} else if t.FailedSources != "" {
		fmt.Fprintf(out, "This comes from %s, because the backup failed on the servers tried first: %s.\n", t.Source, t.FailedSources)
	}
	switch {
	case t.CopiedSnapshot:
		fmt.Fprintf(out, "%s has all data at zxid %s: %d bytes.\n", to, t.Zxid, t.Bytes)
	case t.AddedTransactions == 0:
		fmt.Fprintf(out, "%s has all data at zxid %s: nothing was written since.\n", to, t.Zxid)
	default:
		fmt.Fprintf(out, "%s has all data at zxid %s: %d transactions were added, %d bytes.\n", to, t.Zxid, t.AddedTransactions, t.Bytes)
	}
	if t.PrunedFiles > 0 {
		fmt.Fprintf(out, "%d older files were not needed any more and are removed.\n", t.PrunedFiles)
	}
}
