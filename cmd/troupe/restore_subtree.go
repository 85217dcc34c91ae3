package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"troupe/cmd/troupe/backup"
	"troupe/cmd/troupe/memberauth"
	"troupe/cmd/troupe/remote"
	"troupe/cmd/troupe/subtree"
	"troupe/wire/schema"
)

// subtreeRestore holds the flags of 'troupe restore --path', which restores one subtree into a running ensemble.
type subtreeRestore struct {
	path    string
	apply   bool
	plan    planFlags
	servers clientFlags
}

// subtreeOnlyFlags are the flags of restore that need --path.
var subtreeOnlyFlags = []string{"apply", "as", "overwrite", "unchanged-since", "verbose", "server"}

func (r *subtreeRestore) bind(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.path, "path", "", "restore only this subtree, into a running ensemble")
	cmd.Flags().BoolVar(&r.apply, "apply", false, "with --path: carry out the plan instead of only printing it")
	r.plan.bind(cmd)
	r.servers.bind(cmd)
}

func (r *subtreeRestore) run(cmd *cobra.Command, zooCfg string, store *backup.Store, at backup.RecoveryTarget) (err error) {
	ctx, out, errs := cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr()
	if r.path, err = znodeFlag("path", r.path); err != nil {
		return err
	}
	if err := r.plan.parse(); err != nil {
		return err
	}
	if strings.Contains(r.servers.server, "/") {
		return &usageError{errors.New("--server has a chroot suffix, which is not supported here: remove it, and give the full znode path with --path or --as")}
	}
	conn, err := r.servers.dial(ctx, zooCfg, errs)
	if err != nil {
		return err
	}
	defer conn.Close()
	cfg := r.servers.cfg
	if cfg != nil && !cfg.Admin.Restore && r.apply {
		return remote.Errorf(remote.PreconditionFailed, "restores are disabled by admin.restore.enabled=false in the zoo.cfg. Nothing was changed")
	}
	if can, err := conn.SupportsSettingVersions(ctx); err != nil {
		return err
	} else if !can {
		return remote.Errorf(remote.PreconditionFailed, "nothing was restored: a subtree restore needs cluster version %d. Upgrade all servers and "+
			"run 'troupe ensemble finalize'; during a migration from Apache ZooKeeper, finish 'troupe takeover' first", schema.ClusterVersionSubtreeRestore)
	}
	var o backup.Options
	if cfg != nil {
		if len(r.servers.id.Auth) > 0 {
			o.Auth = r.servers.id.Auth[0]
		}
		memberauth.ConfigureBackup(&o, cfg, r.servers.id, true)
	}
	target := cmp.Or(r.plan.as, r.path)
	x, err := store.ExtractSubtree(ctx, backup.SubtreeSelection{Target: at, Path: r.path, RestorePath: target, ChangedSince: r.plan.UnchangedSince}, cfg, o)
	if err != nil {
		return err
	}
	if x.BackupEndsBeforeTarget {
		fmt.Fprintln(errs, "warning: the backup ends before the requested restore time")
	}
	if x.ClockJump != nil {
		fmt.Fprintf(errs, "warning: %v\n", x.ClockJump)
	}
	for _, gap := range x.LogGaps {
		fmt.Fprintf(errs, "warning: %s. To prevent reuse, the versions and sequence numbers of restored znodes are raised by a margin of 1,000,000\n", gap)
	}
	r.plan.Progress, r.plan.SkipPath = store.Progress, func(path string) bool { return x.ChangedPaths[path] }
	plan, err := subtree.NewPlan(ctx, conn, x.Nodes, r.plan.Options)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Restore %s as of zxid %v (%s) to %s:\n", subtree.QuotePath(r.path), x.Zxid, x.Time.Local().Format(timeLayout), subtree.QuotePath(target))
	plan.Print(out)
	warnOfClickHouse(plan, errs)
	if plan.Count(subtree.DiffersButKept) > 0 {
		fmt.Fprintln(out, "--overwrite also resets the znodes that differ.")
	}
	switch {
	case plan.Empty():
		fmt.Fprintln(out, "There is nothing to write.")
	case r.apply:
		return applyPlan(ctx, plan, out)
	default:
		fmt.Fprintf(out, "Nothing was changed. The restore is not atomic: clients see the subtree grow. To apply this plan:\n  troupe restore%s%s --zxid %v --unchanged-since %v --apply\n",
			configArgument(zooCfg), repeatFlags(cmd, "config", "zxid", "time", "unchanged-since", "dry-run", "verbose", "apply"), x.Zxid, cmp.Or(r.plan.UnchangedSince, plan.Zxid))
	}
	return nil
}

// repeatFlags formats the flags that the user has set, other than those listed in except, for a suggested command line.
// It omits passwords; the suggested command prompts for them.
func repeatFlags(cmd *cobra.Command, except ...string) (text string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch list, isList := f.Value.(pflag.SliceValue); {
		case slices.Contains(except, f.Name):
		case isList: // the only list-valued flag is --auth, which holds passwords
			for _, one := range list.GetSlice() {
				parts := strings.SplitN(one, ":", 3)
				text += " --" + f.Name + " " + shellQuote(strings.Join(parts[:min(2, len(parts))], ":"))
			}
		case f.Value.Type() != "bool":
			text += " --" + f.Name + " " + shellQuote(f.Value.String())
		case f.Value.String() == "true":
			text += " --" + f.Name
		}
	})
	return text
}
