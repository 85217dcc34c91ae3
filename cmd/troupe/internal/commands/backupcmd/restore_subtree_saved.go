package backupcmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/subtree"
)

// runSaved prints, and with --apply carries out, the plan in the file of --plan.
func (r *subtreeRestore) runSaved(cmd *cobra.Command) error {
	err := output.RefuseFlags(cmd, "cannot be combined with --plan, whose file says what to restore", "from", "path", "as", "zxid", "time", "timeline",
		"overwrite", "prune", "undo", "unchanged-since", "diverged-at", "plan-id", "save-plan", "replace")
	if err != nil {
		return err
	}
	if cmd.Flags().Changed("dry-run") && r.apply {
		return output.Usagef("--dry-run and --apply cannot be combined")
	}
	saved, err := sharedflags.ReadPlan(r.planFile)
	if err == nil && len(saved.Nodes) == 0 {
		err = errors.New("it has no data: save a plan with --save-plan")
	}
	if err != nil {
		return fmt.Errorf("cannot use the plan %s: %w", r.planFile, err)
	}
	if err := r.target.Open(cmd); err != nil {
		return err
	}
	conn, err := r.connect(cmd)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := r.checkEnsemble(cmd, saved); err != nil {
		return err
	}
	r.plan.Overwrite = saved.Overwrite
	r.plan.Prune = saved.Prune
	return r.restoreSaved(cmd, conn, saved)
}

// restoreSaved restores the znodes that a plan has brought along.
func (r *subtreeRestore) restoreSaved(cmd *cobra.Command, conn *subtree.Conn, saved *subtree.SavedPlan) error {
	r.plan.Approved, r.plan.Progress = saved, progress.New(cmd.ErrOrStderr())
	plan, err := r.plan.NewPlan(cmd.Context(), conn, subtree.NodesOf(saved.Nodes))
	if err != nil {
		return err
	}
	r.printPlan(cmd, plan, saved.Origin)
	if r.apply || isSettled(plan) {
		return r.finish(cmd, plan, saved.Origin)
	}
	r.printApplyCommand(cmd, output.RepeatFlags(cmd, "config", "dry-run", "verbose", "diff", "apply"))
	return nil
}

// checkEnsemble refuses a plan that is known to have been made for another ensemble.
func (r *subtreeRestore) checkEnsemble(cmd *cobra.Command, saved *subtree.SavedPlan) error {
	planned := saved.Origin.ClusterID
	if planned == "" {
		return nil
	}
	if running := r.clusterID(cmd); running != "" && running != planned {
		return output.Errorf(output.PreconditionFailed, "the plan was made for the ensemble with cluster id %q, and this one has %q. "+
			"Nothing was written. Print a new plan", planned, running)
	}
	return nil
}

// clusterID returns the cluster id of the ensemble that the command writes to, or "" if that is unknown.
func (r *subtreeRestore) clusterID(cmd *cobra.Command) string {
	o := r.adminOptions()
	if o.Listed == nil && (r.target.Config == nil || r.target.Servers != nil) { // --server may name another ensemble than the zoo.cfg
		return ""
	}
	return backup.RunningClusterID(cmd.Context(), r.target.Config, o)
}
