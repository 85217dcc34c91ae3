package backupcmd

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/backup"
)

const backupListLong = `Show the ranges of time that can be restored from a backup, and every gap
between them. The command reads the manifest and checks that each file exists
and has the recorded size. It needs no server, and may run during a backup.

Exit status: 0 even if there are gaps, 1 if a file is missing or has the wrong size.`

const backupVerifyLong = `Read every file of a backup, replay all transactions in memory, and compare the
tree with the digests that the servers reported when the files were copied.
Then show the ranges of time that can be restored, every gap, and every step
of the leader's clock that makes a time ambiguous.

The command needs no server, may run during a backup, and uses up to twice
the memory of a server's data.

Exit status: 0 even if there are gaps, 1 if a file is damaged or a digest differs.`

// damagedCode is the code in JSON output for a backup with damaged files.
const damagedCode output.ErrorCode = "Damaged"

func newBackupList() *cobra.Command {
	return newBackupReport("list", "Show which ranges of time a backup can restore", backupListLong, (*backup.Store).ListRanges)
}

func newBackupVerify() *cobra.Command {
	return newBackupReport("verify", "Replay a backup and compare it with the servers' digests", backupVerifyLong, (*backup.Store).Verify)
}

func newBackupReport(name, short, long string, examine func(*backup.Store) (*backup.Report, error)) *cobra.Command {
	var flags sharedflags.Store
	var from string
	var asJSON bool
	cmd := &cobra.Command{
		Use: name + " LOCATION", Short: short, Long: long,
		Example: fmt.Sprintf("  troupe backup %s /var/backups/troupe\n  troupe backup %[1]s s3://backups/troupe --json", name),
		Args: func(_ *cobra.Command, args []string) error {
			if from == "" && len(args) == 1 {
				from = args[0]
			} else if from == "" || len(args) > 0 {
				return output.Usagef("give exactly one backup location: a directory or s3://BUCKET/PREFIX")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			store, err := flags.Open(cmd.Context(), from, cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			r, err := examine(store)
			if err != nil {
				return err
			}
			if len(r.DamagedFiles) > 0 {
				err = output.Errorf(damagedCode, "backup %s is damaged; only the time ranges listed above can be restored. "+
					"Take a new full backup with 'troupe backup --whole'", store)
			}
			if !asJSON {
				return errors.Join(printBackupReport(cmd.OutOrStdout(), r), err)
			}
			if failed := output.PrintJSON(cmd.OutOrStdout(), struct {
				output.Result
				*backup.Report
			}{output.ResultOf(err), r}); failed != nil || err == nil {
				return failed
			}
			return output.ErrFailed
		},
	}
	cmd.Flags().StringVar(&from, "from", "", "the backup location, as an alternative to the argument")
	output.BindJSON(cmd, &asJSON)
	flags.Bind(cmd)
	return cmd
}

func printBackupReport(out io.Writer, r *backup.Report) error {
	fmt.Fprintf(out, "%s: %s, %s, %d bytes\n", r.Location, output.Pluralize(r.Snapshots, "snapshot", "snapshots"), output.Pluralize(r.Logs, "log", "logs"), r.Bytes)
	var err error
	for _, line := range r.Timelines {
		if len(r.Timelines) > 1 || line.Number > 1 {
			fmt.Fprintf(out, "Timeline %d: %v\n", line.Number, line)
		}
		err = errors.Join(err, printRanges(out, r, line.Number))
	}
	for _, g := range r.Gaps {
		fmt.Fprintf(out, "Gap between %v and %v: %s.\n", g.From.Zxid, g.To.Zxid, g.GapReason)
	}
	if len(r.Gaps) == 0 {
		fmt.Fprintln(out, "No gaps.")
	}
	for _, p := range r.DoubtfulPeriods {
		fmt.Fprintf(out, "Warning: in timeline %d, %v.\n", p.Timeline, p)
	}
	for _, why := range r.DamagedFiles {
		fmt.Fprintf(out, "Damaged: %s.\n", why)
	}
	if p := r.Replay; p != nil && p.Digest != "" {
		fmt.Fprintf(out, "Replayed %s to zxid %v: %d znodes, digest %s. %s.\n",
			output.Pluralize(p.Transactions, "transaction", "transactions"), p.Zxid, p.Znodes, p.Digest,
			output.Pluralize(p.MatchedDigests, "recorded digest matches", "recorded digests match"))
		if p.FilesWithoutDigest > 0 {
			fmt.Fprintf(out, "Only checksums were verified for %s from an earlier release, which recorded no digests.\n",
				output.Pluralize(p.FilesWithoutDigest, "file", "files"))
		}
	}
	return err
}

// printRanges prints the table of one timeline's restorable ranges and gaps.
func printRanges(out io.Writer, r *backup.Report, timeline int) error {
	ofTimeline := func(all []backup.ZxidRange) []backup.ZxidRange {
		return slices.DeleteFunc(slices.Clone(all), func(one backup.ZxidRange) bool { return one.Timeline != timeline })
	}
	table := output.Table{{"STATE", "FROM", "TO", "FIRST ZXID", "LAST ZXID"}}
	for ranges, gaps := ofTimeline(r.RestorableRanges), ofTimeline(r.Gaps); len(ranges)+len(gaps) > 0; {
		state, next := "restorable", &ranges
		if len(ranges) == 0 || len(gaps) > 0 && gaps[0].To.Zxid <= ranges[0].From.Zxid {
			state, next = "gap", &gaps
		}
		one := (*next)[0]
		*next = (*next)[1:]
		table.Add(state,
			one.From.Time.Local().Format(output.TimeLayout), one.To.Time.Local().Format(output.TimeLayout), one.From.Zxid, one.To.Zxid)
	}
	return table.Print(out)
}
