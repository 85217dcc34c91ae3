package backupcmd

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/data/datadir"
	"troupe/actors/sys/shellword"
	"troupe/actors/telemetry/event"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/containers/entrypoint"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/migration/retire"
)

const restoreLong = `With --path: restore one subtree into a running ensemble. The command prints a
plan, and --apply carries it out. It creates missing znodes with their ACLs,
keeps existing ones unless you give --overwrite, deletes only with --prune, and
can be run again after an interruption. Without --from, the source is the
server's own transaction log. A znode that a client has changed since the plan is
left alone, and reported as a conflict. --save-plan saves a plan with its data,
and --plan applies it later.

With --undo: revert one change in the same way; 'troupe log' prints the command.
The plan has only the znodes that the change has touched, at or below --path. A
znode that was written again since is a conflict, unless you give --overwrite.

Otherwise: rebuild a server's data directory from a backup. Stop the server
first; only --dry-run works while the server is running. When the server starts
again, it has the znodes of the backup. Clients reconnect and get new sessions.

For an ensemble, stop all servers, restore the same backup on each, and only
then start them. A server that was not restored, or was restored from another
backup, keeps its data and does not join the ensemble; 'troupe status' says so. If
only one server has lost its data, do not restore: start that server empty, and it
copies the data from its peers.

By default, the latest state in the backup is restored. For a point-in-time
restore, pass --time or --zxid. To find the right point, run 'troupe log' on the
backup. A time that the backup does not cover is an error.

Each ensemble that was restored from a backup continues it in a new timeline. If
there are several, the command lists them and asks for --timeline: a number, or
latest for the one that has begun last. --path uses the ensemble's own timeline.

The command refuses a backup of another ensemble, and fails if a backup file that
it needs is damaged. If the server already has data, pass --replace, which moves
the existing data to troupe.before-... in the same directory. The output includes
the command that undoes the restore from that directory.

The ensemble keeps the membership that 'reconfig' has last committed.
The command prints how your zoo.cfg differs from it. With ensemble.servers, a
server keeps its id and the membership on its disk. Servers with empty disks
bootstrap a new ensemble, and never contact the addresses in the backup.`

const restoreExample = `  troupe restore zoo.cfg --from s3://backups/zk --path /app --time '2026-03-01 14:30'
  troupe restore zoo.cfg --undo 0x10000002d --diff

  troupe restore zoo.cfg --from /backups/2026-03-01 --dry-run
  troupe stop zoo.cfg
  troupe restore zoo.cfg --from /backups/2026-03-01 --replace
  troupe start zoo.cfg

  troupe restore zoo.cfg --from /backups/zk --replace --time '2026-03-01 14:30:05'
  troupe restore zoo.cfg --from /backups/zk --replace --zxid 0x10000002a`

func newRestore() *cobra.Command {
	var from, zxid, when string
	var replace, dryRun, acceptLoss bool
	var flags sharedflags.Store
	var partial subtreeRestore
	c := &partial.target.File
	var result any = &partial.plan.Result
	cmd := &cobra.Command{
		Use:         "restore",
		Short:       "Restore a subtree, or a server's data directory, from a backup",
		Long:        restoreLong,
		Example:     restoreExample,
		Annotations: entrypoint.ChangesData.Annotations(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("plan") {
				return partial.runSaved(cmd)
			}
			out, errs, ofSubtree := cmd.OutOrStdout(), cmd.ErrOrStderr(), cmd.Flags().Changed("path") || cmd.Flags().Changed("undo")
			if from == "" && !ofSubtree {
				return output.Usagef("--from is missing: give the directory or s3://BUCKET/PREFIX that 'troupe backup' has written")
			}
			at, err := sharedflags.ParseMoment(zxid, when)
			if cmd.Flags().Changed("undo") {
				at, err = partial.parseUndo(cmd)
			}
			switch {
			case err != nil:
			case !ofSubtree:
				err = output.RefuseFlags(cmd, "needs --path, the subtree to restore", subtreeOnlyFlags...)
			case dryRun && partial.apply:
				err = output.Usagef("--dry-run and --apply cannot be combined")
			default:
				err = output.RefuseFlags(cmd, "replaces all data of a server, and cannot be combined with --path; see --overwrite", "replace", "accept-data-loss")
			}
			if err != nil {
				return err
			}
			if ofSubtree && isServerLog(from) {
				return partial.runFromLog(cmd, from, at)
			}
			store, err := flags.Open(cmd.Context(), from, errs)
			if err != nil {
				return err
			}
			if ofSubtree {
				return partial.run(cmd, store, at)
			}
			store.AcceptDigestMismatch = acceptLoss
			var cfg *config.Config
			if !dryRun || c.Path != "" {
				cfg, _, err = c.Load()
				if err != nil {
					return err
				}
			}
			point := new(restorePointJSON)
			result = point
			if dryRun {
				return checkRestore(cfg, store, at, point, output.IsJSON(cmd), out, errs)
			}
			return restore(cfg, c.Path, store, at, replace, point, out, errs)
		},
	}
	cmd.Annotations[entrypoint.BackupFlagAnnotation] = "from"
	cmd.Flags().StringVar(&from, "from", "", "the backup: a directory or s3://BUCKET/PREFIX")
	cmd.Flags().StringVar(&zxid, "zxid", "", "the last transaction to restore")
	cmd.Flags().StringVar(&when, "time", "",
		"restore the state at this time, as in '2026-03-01 14:30:05' or 2026-03-01T14:30:05Z; a date alone means 00:00 of that day")
	cmd.Flags().BoolVar(&acceptLoss, "accept-data-loss", false, "restore a tree even if it does not match the digest that the server had")
	cmd.Flags().BoolVar(&replace, "replace", false, "move the server's existing data aside")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "test the restore in memory and change nothing; works while the server is running")
	partial.bind(cmd)
	flags.Bind(cmd)
	return output.WithJSON(cmd, &result)
}

// restorePointJSON is the output of restore --json. After a dry run, its timeline and zxid fix the restore point.
type restorePointJSON struct {
	Timeline       int         `json:"timeline"`
	Zxid           backup.Zxid `json:"zxid"`
	Time           time.Time   `json:"time"`
	Znodes         int         `json:"znodes"`
	ClusterID      string      `json:"cluster_id"`
	Digest         string      `json:"digest"`
	DigestVerified bool        `json:"digest_verified"`
	Warnings       []string    `json:"warnings"`
	// TimeUncertaintyMillis is by how much the point may miss --time, because the leader's clock has stepped.
	TimeUncertaintyMillis int64 `json:"time_uncertainty_ms,omitempty"`
	// Discarded counts the writes that --replace would discard; it is absent without a zoo.cfg.
	Discarded *backup.DiscardedWrites `json:"discarded_writes,omitempty"`
	// UndoDir is the --from of the restore that undoes this one.
	UndoDir string `json:"undo_from,omitempty"`
}

func describeRestorePoint(cfg *config.Config, done *backup.RestoreResult) restorePointJSON {
	point := restorePointJSON{
		Timeline: done.Timeline, Zxid: backup.Zxid(done.Zxid), Time: done.Time.UTC(), Znodes: done.Znodes,
		ClusterID: done.ClusterID, Digest: done.Digest, DigestVerified: done.DigestVerified, Warnings: restoreWarnings(done),
		TimeUncertaintyMillis: done.TimeUncertainty.Milliseconds(), UndoDir: done.UndoDir,
	}
	if cfg != nil {
		point.Discarded = &done.Discarded
	}
	return point
}

// checkRestore implements restore --dry-run. Scripts parse the first zxid that it prints. cfg may be nil.
func checkRestore(cfg *config.Config, from *backup.Store, at backup.RecoveryTarget, point *restorePointJSON, asJSON bool, out, errs io.Writer) error {
	done, err := backup.DryRunRestore(cfg, from, at, output.ProblemLog(errs))
	if err != nil {
		return err
	}
	warnOfRestored(errs, done)
	*point = describeRestorePoint(cfg, done)
	if cfg != nil {
		if err := retire.CheckMayRestore(cfg); err != nil { // the backup itself is good
			point.Warnings = append(point.Warnings, err.Error())
			fmt.Fprintln(errs, "warning:", err)
		}
	}
	if asJSON {
		return nil
	}
	printDryRun(out, done)
	fmt.Fprintln(out, "Dry run: nothing was changed.")
	return nil
}

func printDryRun(out io.Writer, done *backup.RestoreResult) {
	fmt.Fprintf(out, "The backup can be restored to zxid %s: %d znodes.\n", done.Zxid, done.Znodes)
	printRestoredPoint(out, done)
	if done.Discarded.Any() {
		fmt.Fprintf(out, "The restore would discard %v on this server.\n", done.Discarded)
	}
}

func restoreWarnings(done *backup.RestoreResult) []string {
	all := []string{}
	if done.TimeUncertainty > 0 {
		all = append(all, describeUncertainty(done.TimeUncertainty))
	}
	if done.DamagedFileErr != nil {
		all = append(all, fmt.Sprintf("the backup is damaged: %v. The requested restore point is intact, but others may be lost", done.DamagedFileErr))
	}
	if done.DigestMismatch != nil {
		all = append(all, fmt.Sprintf("%v. The restored data differ from the original", done.DigestMismatch))
	}
	return all
}

func describeUncertainty(d time.Duration) string {
	return fmt.Sprintf("the leader's clock has stepped, so the restore point may be up to %v before or after the requested time. "+
		"For an exact point, find its zxid with 'troupe log', and pass --zxid", d)
}

func warnOfRestored(errs io.Writer, done *backup.RestoreResult) {
	for _, w := range restoreWarnings(done) {
		fmt.Fprintln(errs, "warning:", w)
	}
}

func printRestoredPoint(out io.Writer, done *backup.RestoreResult) {
	fmt.Fprintf(out, "The znodes are as they were at %s.\n", done.Time.Local().Format(output.TimeLayout))
	if done.DigestVerified {
		fmt.Fprintln(out, "The znodes match the digest that the server had at this zxid.")
	}
	if done.Timeline > 0 {
		fmt.Fprintf(out, "Timeline: %d\n", done.Timeline)
	}
}

func restore(cfg *config.Config, path string, from *backup.Store, at backup.RecoveryTarget, replace bool, point *restorePointJSON, out, errs io.Writer) (err error) {
	if err := retire.CheckMayRestore(cfg); err != nil {
		return fmt.Errorf("%w. Nothing was changed", err)
	}
	if err := datadir.Create(cfg); err != nil {
		return err
	}
	held, err := datadir.LockDataDir(cfg.DataDir) // keeps a server from starting meanwhile
	if errors.Is(err, datadir.ErrAlreadyRunning) {
		return fmt.Errorf("cannot restore while %w (%s): stop it first, with 'troupe stop%s'. Nothing was changed",
			datadir.ErrAlreadyRunning, cfg.DataDir, output.ConfigArgument(path))
	}
	if err != nil {
		return err
	}
	done, err := backup.Restore(cfg, from, at, replace, output.ProblemLog(errs))
	var eventErr error
	if err == nil {
		eventErr = event.RecordOffline(cfg.DataDir, event.BackupRestored, restoreEventDetail(done))
	}
	ownerErr := datadir.ReturnToOwner(cfg) // before any output, since a closed pipe ends the process
	defer func() { err = errors.Join(err, ownerErr, held.Release()) }()
	if err != nil {
		return err
	}
	warnOfRestored(errs, done)
	*point = describeRestorePoint(cfg, done)
	if eventErr != nil {
		fmt.Fprintf(errs, "warning: 'troupe events' will not show this restore: %v\n", eventErr)
	}
	if done.RevertedEarlierRestore {
		fmt.Fprintf(out, "%s is back to its data from before the restore, at zxid %s: %d znodes. Start the server.\n", cfg.DataDir, done.Zxid, done.Znodes)
		printAside(out, done.PreviousDataDirs)
		return nil
	}
	fmt.Fprintf(out, "%s has the backup of zxid %s: %d znodes.\n", cfg.DataDir, done.Zxid, done.Znodes)
	printRestoredPoint(out, done)
	if done.Discarded.Any() {
		fmt.Fprintf(out, "The restore has discarded %v on this server.\n", done.Discarded)
	}
	printAside(out, done.PreviousDataDirs)
	if done.UndoDir != "" {
		again, each := "stop the server, run this, and start it", ""
		if cfg.Ensemble() {
			again, each = "stop all restored servers, run this", " on each, with the directory that it has named here, and start them"
		}
		fmt.Fprintf(out, "To undo the restore, %s%s:\n  troupe restore%s --from %s --replace\n", again, each, output.ConfigArgument(path), shellword.Quote(done.UndoDir))
	}
	printServers(out, &done.Membership)
	switch {
	case done.ServerID != 0:
		fmt.Fprintf(out, "This server keeps its id, %d, and its membership.\n", done.ServerID)
	case cfg.Gather.Enabled():
		fmt.Fprintln(out, "This server has no id yet. It gets one from the servers of ensemble.servers, and does not contact those in the backup.")
	}
	if done.FormerSize > 1 {
		fmt.Fprintln(out, backup.FormerSizeAdvice(done.FormerSize))
	}
	if cfg.Ensemble() {
		fmt.Fprintln(out, "Restore the same backup on every server of the ensemble before you start them.")
	}
	return nil
}

// restoreEventDetail describes a restore for 'troupe events', which shows no locations.
func restoreEventDetail(done *backup.RestoreResult) string {
	detail := fmt.Sprintf("zxid %v, timeline %d", done.Zxid, done.Timeline)
	if done.Timeline == 0 {
		detail = fmt.Sprintf("zxid %v, from data that an earlier restore had quarantined", done.Zxid)
	}
	if done.Discarded.Any() {
		detail += fmt.Sprintf("; discarded %v", done.Discarded)
	}
	return detail
}

func printAside(out io.Writer, dirs []string) {
	for _, dir := range dirs {
		fmt.Fprintf(out, "What was there is in %s; remove it when you don't need it any more.\n", dir)
	}
}

// printServers prints how the restored membership differs from the server lines in zoo.cfg.
func printServers(out io.Writer, s *backup.MembershipDiff) {
	if len(s.MissingInConfig) == 0 && len(s.OnlyInConfig) == 0 {
		return
	}
	whose, missing, others := "the one from the ensemble's last reconfig", "Add to zoo.cfg", "Ignored in zoo.cfg"
	if !s.UsesStoredMembership {
		whose, missing, others = "that of zoo.cfg", "Only the ensemble of the backup had", "Only zoo.cfg has"
	}
	fmt.Fprintf(out, "The membership is %s.\n", whose)
	for _, part := range []struct {
		title   string
		servers []membership.Server
	}{{missing, s.MissingInConfig}, {others, s.OnlyInConfig}} {
		if len(part.servers) > 0 {
			fmt.Fprintf(out, "%s:\n%s", part.title, membership.FormatServers(part.servers))
		}
	}
	if s.IsOnThisDisk && len(s.MissingInConfig) > 0 {
		fmt.Fprintln(out, "If this disk is a copy for a test system, do not add those servers: "+
			"delete everything but myid from dataDir and dataLogDir, and restore again.")
	}
}
