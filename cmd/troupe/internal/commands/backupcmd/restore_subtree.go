package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/sys/shellword"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/history"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
)

// subtreeRestore holds the flags of 'troupe restore --path', which restores one subtree into a running ensemble.
type subtreeRestore struct {
	path     string
	apply    bool
	undoText string // the value of --undo
	diverged string // the value of --diverged-at
	saveTo   string // the file of --save-plan
	planFile string // the file of --plan
	plan     sharedflags.Plan
	target   target.Target

	undo     backup.ChangeRange // zero without --undo
	timeline int                // the backup's timeline that is restored; 0 for a server's log
}

// subtreeOnlyFlags are the flags of restore that need --path or --undo.
var subtreeOnlyFlags = []string{"apply", "as", "overwrite", "unchanged-since", "diverged-at", "plan-id", "save-plan", "verbose", "server",
	"context", "prune", "diff"}

func (r *subtreeRestore) bind(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.path, "path", "", "restore only this subtree, into a running ensemble")
	cmd.Flags().BoolVar(&r.apply, "apply", false, "with --path or --undo: carry out the plan instead of only printing it")
	cmd.Flags().StringVar(&r.undoText, "undo", "", "revert the change with this zxid, or one session's requests FIRST..LAST, as 'troupe log' prints it")
	cmd.Flags().StringVar(&r.diverged, "diverged-at", "",
		"with --path, from a server's earlier data: redo only the lost writes after this zxid, the last that the ensemble shares")
	cmd.Flags().StringVar(&r.saveTo, "save-plan", "", "with --path or --undo: write the plan and its data to this file, for --plan")
	cmd.Flags().StringVar(&r.planFile, "plan", "", "print the plan that --save-plan has written to this file or, with --apply, carry it out")
	r.plan.Action = wire.ActionRestore
	r.plan.Bind(cmd)
	r.target.Bind(cmd, target.SessionAndLog)
}

// subtreeSource reads a subtree from a backup or from a server's log.
type subtreeSource func(*subtree.Conn, backup.SubtreeSelection) (*history.RecoveredSubtree, error)

// run restores the subtree from a backup.
func (r *subtreeRestore) run(cmd *cobra.Command, store *backup.Store, at backup.RecoveryTarget) error {
	if err := output.RefuseFlags(cmd, "applies only to a restore from a server's log", "diverged-at"); err != nil {
		return err
	}
	if err := r.target.Open(cmd); err != nil {
		return err
	}
	return r.restore(cmd, at, func(_ *subtree.Conn, selection backup.SubtreeSelection) (*history.RecoveredSubtree, error) {
		ctx, cfg, o := cmd.Context(), r.target.Config, r.adminOptions()
		line, err := store.SelectOwnTimeline(ctx, at, cfg, o)
		if err != nil {
			return nil, err
		}
		r.timeline = line.SelectedTimeline()
		x, err := line.ExtractSubtree(ctx, selection, cfg, o)
		if err == nil && x.BackupEndsBeforeTarget {
			err = fmt.Errorf("cannot restore to the requested time: the backup ends at %s, with zxid %v, and the servers' log could not be read: %s",
				x.Time.Local().Format(output.TimeLayout), x.Zxid, strings.Join(x.LogGaps, "; "))
		}
		return &history.RecoveredSubtree{ExtractedSubtree: x}, err
	})
}

// adminOptions returns the credentials for the admin servers of the zoo.cfg or the context.
func (r *subtreeRestore) adminOptions() (o backup.Options) {
	if len(r.target.ID.Auth) > 0 {
		o.Auth = r.target.ID.Auth[0]
	}
	if r.target.Config != nil {
		o.UseIdentity(r.target.Config, r.target.ID)
	} else if r.target.Connection.Context() != nil {
		o.Listed = r.target.ListedServers(r.target.ID)
	}
	return o
}

// connect dials the ensemble, and checks that it allows a subtree restore.
func (r *subtreeRestore) connect(cmd *cobra.Command) (*subtree.Conn, error) {
	if r.target.Chroot != "" {
		return nil, output.Usagef("a restore does not apply the chroot %s: give a zoo.cfg, or --server without the chroot suffix, "+
			"and the full znode path with --path or --as", r.target.Chroot)
	}
	if err := r.checkEnabled(cmd.Context()); err != nil {
		return nil, err
	}
	conn, err := subtree.Connect(cmd.Context(), &r.target)
	if err != nil {
		return nil, err
	}
	supported, err := conn.SupportsSettingVersions(cmd.Context())
	switch {
	case err != nil:
	case !supported:
		err = output.Errorf(output.PreconditionFailed,
			"nothing was restored: the server cannot set versions. During a migration from Apache ZooKeeper, finish 'troupe takeover' first")
	default:
		return conn, nil
	}
	conn.Close()
	return nil, err
}

// checkEnabled refuses to write if the zoo.cfg disables restores. That of $TROUPE_CONFIG counts even if an address selects the servers.
func (r *subtreeRestore) checkEnabled(ctx context.Context) (err error) {
	if !r.apply {
		return nil
	}
	cfg := r.target.Config
	if path := os.Getenv(remote.ConfigVariable); path != "" && r.target.File.IsDefault && r.target.Connection.Context() == nil {
		if cfg, _, err = target.LoadAsAnyUser(ctx, path); err != nil {
			return err
		}
	}
	if cfg != nil && !cfg.Admin.Restore {
		return output.Errorf(output.PreconditionFailed, "restores are disabled by admin.restore.enabled=false in the zoo.cfg. Nothing was changed")
	}
	return nil
}

func (r *subtreeRestore) parseFlags(cmd *cobra.Command) (err error) {
	if r.path, err = sharedflags.ZnodePath("path", r.path); err != nil {
		return err
	}
	if cmd.Flags().Changed("save-plan") {
		info, missing := os.Lstat(r.saveTo)
		switch {
		case r.saveTo == "" || r.saveTo == "-":
			return output.Usagef("--save-plan needs the name of a file")
		case r.apply:
			return output.Usagef("--save-plan and --apply cannot be combined: apply the saved plan with --plan")
		case missing == nil && !isPlanFile(r.saveTo, info):
			return fmt.Errorf("refusing to replace %s, which is not a saved plan: give --save-plan another name", r.saveTo)
		}
	}
	return r.plan.Parse()
}

func isPlanFile(path string, info os.FileInfo) bool {
	if !info.Mode().IsRegular() {
		return false
	}
	_, err := sharedflags.ReadPlan(path)
	return err == nil || info.Size() == 0 // as mktemp leaves it
}

func (r *subtreeRestore) restore(cmd *cobra.Command, at backup.RecoveryTarget, extract subtreeSource) error {
	ctx, errs := cmd.Context(), cmd.ErrOrStderr()
	if err := r.parseFlags(cmd); err != nil {
		return err
	}
	conn, err := r.connect(cmd)
	if err != nil {
		return err
	}
	defer conn.Close()
	if !r.apply || r.plan.Id != "" {
		r.plan.LoadRecord(r.clusterID(cmd))
	}
	origin := subtree.Origin{Path: subtree.QuotePath(r.path), RestorePath: subtree.QuotePath(cmp.Or(r.plan.As, r.path)), Zxid: at.Zxid}
	if r.isUndo() {
		origin.Undo = r.undo.String()
	}
	x, err := extract(conn, backup.SubtreeSelection{Target: at, Path: r.path, RestorePath: cmp.Or(r.plan.As, r.path), ChangedSince: r.plan.SinceZxid,
		Undo: r.undo, UndoesLaterChanges: r.plan.Overwrite})
	if recorded := r.plan.Approved; err != nil && recorded != nil && hasDataFor(recorded, origin) {
		return r.restoreSaved(cmd, conn, recorded)
	}
	if err != nil {
		return err
	}
	r.plan.History = x.History
	if x.TimeUncertainty > 0 {
		fmt.Fprintln(errs, "warning:", describeUncertainty(x.TimeUncertainty))
	}
	if x.MayBeUncommitted {
		fmt.Fprintf(errs, "warning: these files do not say whether zxid %v was committed\n", x.Zxid)
	}
	for _, gap := range x.LogGaps {
		fmt.Fprintf(errs, "warning: %s. To prevent reuse, the versions and sequence numbers of restored znodes are raised by a margin of 1,000,000\n", gap)
	}
	r.plan.Progress = progress.New(errs)
	plan, err := r.plan.NewPlan(ctx, conn, subtree.NodesOf(x.Nodes))
	if err != nil {
		return err
	}
	origin.Zxid, origin.Time = x.Zxid, x.Time.UTC()
	origin.Timeline = r.timeline
	r.printPlan(cmd, plan, origin)
	nothingToKeep := isSettled(plan) && r.saveTo == ""
	if r.apply || nothingToKeep {
		return r.finish(cmd, plan, origin)
	}
	if x.History.Fork != nil && r.saveTo == "" { // the common zxid limits each new plan, so none is recorded
		r.printApplyCommand(cmd, output.RepeatFlags(cmd, "config", "dry-run", "verbose", "diff", "apply"))
		return nil
	}
	origin.ClusterID = r.plan.ClusterID
	origin.Unrestored = plan.UnverifiedCount
	return r.keepPlan(cmd, plan.Save(origin), x.Nodes)
}

// hasDataFor reports whether a plan has the data of the restore that the command line asks for.
func hasDataFor(plan *subtree.SavedPlan, asked subtree.Origin) bool {
	has := plan.Origin
	isSamePoint := has.Undo == asked.Undo && (asked.Undo != "" || has.Zxid == asked.Zxid)
	return len(plan.Nodes) > 0 && has.Path == asked.Path && has.RestorePath == asked.RestorePath && isSamePoint
}

// keepPlan saves or records a printed plan, and prints the command that applies it.
func (r *subtreeRestore) keepPlan(cmd *cobra.Command, plan *subtree.SavedPlan, nodes []subtree.Node) error {
	isFromLog := r.timeline == 0 // the server may trim its log before the plan is applied
	if isFromLog || r.saveTo != "" {
		plan.Nodes = nodes
	}
	except := []string{"config", "zxid", "time", "timeline", "unchanged-since", "plan-id", "save-plan", "dry-run", "verbose", "diff", "apply"}
	if r.saveTo != "" {
		if err := sharedflags.WritePlan(r.saveTo, plan); err != nil {
			return fmt.Errorf("cannot save the plan: %w", err)
		}
		fmt.Fprintf(cmd.OutOrStdout(), "The plan is saved in %s, with the data and ACLs of the znodes.\n", r.saveTo)
		flags := output.RepeatFlags(cmd, append(except, "from", "path", "as", "overwrite", "prune", "undo", "diverged-at")...)
		r.printApplyCommand(cmd, flags+" --plan "+shellword.Quote(r.saveTo))
		return nil
	}
	flags := output.RepeatFlags(cmd, except...)
	if !isFromLog {
		flags += fmt.Sprintf(" --timeline %d", r.timeline)
	}
	if !r.isUndo() {
		flags += fmt.Sprintf(" --zxid %v", plan.Origin.Zxid)
	}
	r.printApplyCommand(cmd, flags+" "+r.plan.Record(plan, cmd.ErrOrStderr()))
	return nil
}

func (r *subtreeRestore) printApplyCommand(cmd *cobra.Command, flags string) {
	fmt.Fprintln(cmd.OutOrStdout(), "Nothing was changed. To apply this plan:")
	r.plan.Result.ApplyCommand = fmt.Sprintf("troupe restore%s%s --apply", output.ConfigArgument(r.target.File.Path), flags)
	fmt.Fprintln(cmd.OutOrStdout(), " ", r.plan.Result.ApplyCommand)
}

func (r *subtreeRestore) printPlan(cmd *cobra.Command, plan *subtree.Plan, origin subtree.Origin) {
	out := cmd.OutOrStdout()
	at := origin.Time.Local().Format(output.TimeLayout)
	if origin.Time.IsZero() { // imported data have no log
		at = "time unknown"
	}
	if origin.Undo != "" {
		fmt.Fprintf(out, "Undo the change %s (%s) of %s:\n", origin.Undo, at, subtree.QuotePath(origin.Path))
	} else {
		fmt.Fprintf(out, "Restore %s as of zxid %v (%s) to %s:\n", subtree.QuotePath(origin.Path), origin.Zxid, at, subtree.QuotePath(origin.RestorePath))
	}
	plan.Print(out)
	if origin.Timeline > 0 {
		fmt.Fprintf(out, "Timeline: %d\n", origin.Timeline)
	}
	warnOfClickHouse(plan, cmd.ErrOrStderr())
	if plan.Count(subtree.DiffersButKept) > 0 {
		fmt.Fprintln(out, "A plan with --overwrite also resets the znodes that differ.")
	}
	if origin.Undo != "" && plan.Count(subtree.Conflict) > 0 && !r.plan.Overwrite {
		fmt.Fprintln(out, "A plan with --overwrite also reverts the znodes that later requests have written.")
	}
}

// isSettled reports whether a plan has neither writes nor conflicts.
func isSettled(plan *subtree.Plan) bool { return plan.Empty() && plan.Count(subtree.Conflict) == 0 }

// finish applies a printed plan. It fails unless the subtree is then as the plan has promised, and complete.
func (r *subtreeRestore) finish(cmd *cobra.Command, plan *subtree.Plan, origin subtree.Origin) (err error) {
	if isSettled(plan) {
		fmt.Fprintln(cmd.OutOrStdout(), "There is nothing to write.")
		r.plan.Result.Applied = r.apply
		err = sharedflags.UnverifiedError(plan)
	} else {
		err = r.plan.Apply(cmd.Context(), plan, cmd.OutOrStdout())
	}
	if origin.Unrestored == 0 {
		return err
	}
	return errors.Join(err, fmt.Errorf("the subtree is incomplete: %d znodes were not restored. Restore them from a backup, or try another server's log",
		origin.Unrestored))
}

// warnOfClickHouse warns if a plan would restore the metadata of a ClickHouse replicated table.
func warnOfClickHouse(plan *subtree.Plan, errs io.Writer) {
	for c := range plan.Changes {
		isWritten := c.Action == subtree.Create || c.Action == subtree.Overwrite
		if isWritten && strings.Contains(c.Path, "/replicas/") && strings.HasSuffix(c.Path, "/log_pointer") {
			fmt.Fprintln(errs,
				"warning: this is metadata of ClickHouse's replicated tables. "+
					"If the tables have changed since, the restored metadata will not match their data on disk: use SYSTEM RESTORE REPLICA instead")
			return
		}
	}
}
