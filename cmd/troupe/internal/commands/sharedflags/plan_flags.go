package sharedflags

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/spf13/cobra"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
)

// Plan are the flags that restore --path and import share.
type Plan struct {
	subtree.Options
	Result        PlanResult // set by NewPlan, Record and Apply
	As, since, Id string
	SinceZxid     wire.Zxid
	ClusterID     string // of the target; "" if it is unknown
}

// PlanResult is the output of restore --path and import with --json.
type PlanResult struct {
	Zxid         adminapi.Zxid `json:"zxid"`
	Unchanged    int           `json:"unchanged"`
	ApplyFlags   string        `json:"apply_flags,omitempty"` // they limit a later command to this plan
	ApplyCommand string        `json:"apply_command,omitempty"`
	Drift        bool          `json:"drift"` // the znodes differed from the source
	Atomic       bool          `json:"atomic"`
	Applied      bool          `json:"applied"`
	Created      int           `json:"created"`
	Overwritten  int           `json:"overwritten"`
	Deleted      int           `json:"deleted"`

	plan *subtree.Plan
}

// JSONArray implements output.LongResult.
func (r *PlanResult) JSONArray() (name string, each func(print func(any)) error) {
	return "changes", func(print func(any)) error {
		for c := range r.plan.Changes {
			print(c)
		}
		return r.plan.Err()
	}
}

var planIDPattern = regexp.MustCompile(`^[0-9a-f]{16}$`)

func (f *Plan) Bind(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.As, "as", "", "write the subtree under this path instead of its own")
	cmd.Flags().BoolVar(&f.Overwrite, "overwrite", false, "also reset the data and ACLs of existing znodes that differ")
	cmd.Flags().BoolVar(&f.Prune, "prune", false, "also delete the znodes that the source lacks, except ephemerals and their parents")
	cmd.Flags().BoolVar(&f.Diff, "diff", false, "show the values that differ, as a unified diff")
	cmd.Flags().StringVar(&f.since, "unchanged-since", "", "leave znodes alone that were modified after this zxid; use the zxid that an earlier plan printed")
	cmd.Flags().StringVar(&f.Id, "plan-id", "", "with --unchanged-since: write only what the earlier plan with this id has shown")
	cmd.Flags().BoolVar(&f.Verbose, "verbose", false, "list every znode of the plan")
}

func (f *Plan) Parse() (err error) {
	if f.since != "" {
		f.SinceZxid, err = backup.ParseZxid(f.since)
		if err != nil {
			return output.Usagef("--unchanged-since: %w", err)
		}
	}
	switch {
	case f.Id == "" && f.since == "":
	case f.Id == "":
		f.UnchangedSince = f.SinceZxid
	case f.since == "":
		return output.Usagef("--plan-id needs --unchanged-since")
	case !planIDPattern.MatchString(f.Id):
		return output.Usagef("--plan-id: %q is not the id of a plan: want the 16 characters that the plan has printed", f.Id)
	}
	if f.As != "" {
		f.As, err = ZnodePath("as", f.As)
	}
	return err
}

// LoadRecord limits the next plan to the one that --plan-id names, if that was recorded for this ensemble.
func (f *Plan) LoadRecord(clusterID string) {
	f.ClusterID = clusterID
	if f.Id != "" {
		f.Approved = loadPlanRecord(planKey{clusterID, f.SinceZxid, f.Id})
	}
}

// NewPlan compares the nodes with the server's znodes. If the plan that --plan-id names has no record on this machine, its
// id must prove that the new plan is the same.
func (f *Plan) NewPlan(ctx context.Context, conn *subtree.Conn, nodes subtree.Nodes) (*subtree.Plan, error) {
	f.AllOrNothing = f.AllOrNothing || f.Prune // a part of the plan would leave neither the old subtree nor the source's
	plan, err := subtree.NewPlan(ctx, conn, nodes, f.Options)
	if err == nil {
		f.Result = PlanResult{Zxid: adminapi.Zxid(plan.Zxid), Unchanged: plan.UnchangedCount, Drift: plan.HasDrift(), Atomic: plan.IsAtomic(), plan: plan}
	}
	if err != nil || f.Id == "" || f.Approved != nil {
		return plan, err
	}
	isDone := plan.Empty() && plan.Count(subtree.Skip) == plan.EphemeralCount
	if !isDone && plan.Save(subtree.Origin{}).ID() != f.Id {
		return nil, output.Errorf(output.PreconditionFailed, "the znodes have changed since the plan %s, and this user has no record of that plan on this "+
			"machine. Nothing was written. Print a new plan, without --unchanged-since, --plan-id and --apply", f.Id)
	}
	return plan, plan.Err()
}

// Record keeps a printed plan for the command that applies it, and returns the flags that name it. A plan that is
// limited to an earlier one keeps the name of that one.
func (f *Plan) Record(plan *subtree.SavedPlan, errs io.Writer) (flags string) {
	defer func() { f.Result.ApplyFlags = flags }()
	if f.Id != "" && f.Approved != nil {
		return fmt.Sprintf("--unchanged-since %v --plan-id %s", f.SinceZxid, f.Id)
	}
	id := plan.ID()
	if err := storePlanRecord(planKey{f.ClusterID, plan.Zxid, id}, plan); err != nil {
		fmt.Fprintf(errs, "warning: cannot record the plan: %v. It can be applied only while none of the znodes changes\n", err)
	}
	return fmt.Sprintf("--unchanged-since %v --plan-id %s", plan.Zxid, id)
}

// Apply carries out a plan after it was printed, and reports the result.
func (f *Plan) Apply(ctx context.Context, plan *subtree.Plan, out io.Writer) error {
	const maxListed = 20
	done, err := plan.Apply(ctx)
	f.Result.Applied = !done.IsRefused
	f.Result.Deleted = done.Deleted
	f.Result.Created = done.Created
	f.Result.Overwritten = done.Overwritten
	for i, path := range done.Conflicts {
		if i < maxListed || f.Verbose {
			fmt.Fprintf(out, "  %-9s  %s\n", subtree.Conflict, subtree.QuotePath(path))
		}
	}
	if more := len(done.Conflicts) - maxListed; more > 0 && !f.Verbose {
		fmt.Fprintf(out, "  %-9s  ... and %d more\n", subtree.Conflict, more)
	}
	conflicts := plan.Count(subtree.Conflict) + len(done.Conflicts)
	switch {
	case errors.Is(err, subtree.ErrOutcomeUnknown):
		return err
	case done.IsRefused && err != nil:
		return fmt.Errorf("%w\nNothing was written", err)
	case done.IsRefused:
		return output.Errorf(output.PreconditionFailed, "nothing was written, because of %s. Print a new plan to see what differs now",
			output.Pluralize(conflicts, "conflict", "conflicts"))
	}
	deleted := ""
	if plan.MayDelete() {
		deleted = fmt.Sprintf(" %d deleted,", done.Deleted)
	}
	fmt.Fprintf(out, "Applied: %d created, %d overwritten,%s %d conflicts.\n", done.Created, done.Overwritten, deleted, conflicts)
	switch {
	case err != nil && plan.IsAtomic():
		return fmt.Errorf("%w\nThe plan was applied either completely or not at all. Run the same command again", err)
	case err != nil:
		return fmt.Errorf("%w\nThe subtree is incomplete. Run the same command again to finish it", err)
	case conflicts > 0:
		return fmt.Errorf("%d znodes were not as the plan had compared them, and were left alone. The rest of the plan is applied. "+
			"Print a new plan to see what still differs", conflicts)
	case f.Id != "":
		removePlanRecord(planKey{f.ClusterID, f.SinceZxid, f.Id})
	}
	return UnverifiedError(plan)
}

// UnverifiedError returns an error if the plan has skipped znodes that may or may not have changed.
func UnverifiedError(plan *subtree.Plan) error {
	if plan.UnverifiedCount == 0 {
		return nil
	}
	return fmt.Errorf("%d znodes were skipped, because clients may have deleted them or set their ACL after the plan. "+
		"Print a new plan, without --unchanged-since, to see what still differs", plan.UnverifiedCount)
}
