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
	"troupe/cmd/troupe/history"
	"troupe/cmd/troupe/memberauth"
	"troupe/cmd/troupe/progress"
	"troupe/cmd/troupe/remote"
	"troupe/cmd/troupe/subtree"
	"troupe/wire/schema"
)

// subtreeRestore holds the flags of 'troupe restore --path', which restores one subtree into a running ensemble.
type subtreeRestore struct {
	path       string
	apply      bool
	unverified bool
	plan       planFlags
	servers    clientFlags
}

// subtreeOnlyFlags are the flags of restore that need --path.
var subtreeOnlyFlags = []string{"apply", "as", "overwrite", "unchanged-since", "plan-id", "unverified", "verbose", "server"}

func (r *subtreeRestore) bind(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.path, "path", "", "restore only this subtree, into a running ensemble")
	cmd.Flags().BoolVar(&r.apply, "apply", false, "with --path: carry out the plan instead of only printing it")
	cmd.Flags().BoolVar(&r.unverified, "unverified", false, "with --path, from a server's log: also restore znodes from requests whose results are unknown")
	r.plan.bind(cmd)
	r.servers.bind(cmd)
}

// subtreeSource reads a subtree from a backup or from a server's log.
type subtreeSource func(*subtree.Conn, backup.SubtreeSelection) (*history.RecoveredSubtree, error)

// run restores the subtree from a backup.
func (r *subtreeRestore) run(cmd *cobra.Command, zooCfg string, store *backup.Store, at backup.RecoveryTarget) error {
	if err := refuseFlags(cmd, "applies only to a restore from a server's log", "unverified"); err != nil {
		return err
	}
	return r.restore(cmd, zooCfg, at, func(_ *subtree.Conn, selection backup.SubtreeSelection) (*history.RecoveredSubtree, error) {
		cfg, o := r.servers.cfg, backup.Options{}
		if cfg != nil {
			if len(r.servers.id.Auth) > 0 {
				o.Auth = r.servers.id.Auth[0]
			}
			memberauth.ConfigureBackup(&o, cfg, r.servers.id, true)
		}
		x, err := store.ExtractSubtree(cmd.Context(), selection, cfg, o)
		if err == nil && x.BackupEndsBeforeTarget {
			err = fmt.Errorf("cannot restore to the requested time: the backup ends at %s, with zxid %v, and the servers' log could not be read: %s",
				x.Time.Local().Format(timeLayout), x.Zxid, strings.Join(x.LogGaps, "; "))
		}
		return &history.RecoveredSubtree{ExtractedSubtree: x}, err
	})
}

func (r *subtreeRestore) restore(cmd *cobra.Command, zooCfg string, at backup.RecoveryTarget, extract subtreeSource) (err error) {
	ctx, out, errs := cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr()
	r.path, err = znodeFlag("path", r.path)
	if err != nil {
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
	target := cmp.Or(r.plan.as, r.path)
	x, err := extract(conn, backup.SubtreeSelection{Target: at, Path: r.path, RestorePath: target, ChangedSince: r.plan.UnchangedSince})
	if err != nil {
		return err
	}
	if x.ClockJump != nil {
		fmt.Fprintf(errs, "warning: %v\n", x.ClockJump)
	}
	for _, gap := range x.LogGaps {
		fmt.Fprintf(errs, "warning: %s. To prevent reuse, the versions and sequence numbers of restored znodes are raised by a margin of 1,000,000\n", gap)
	}
	r.plan.Progress, r.plan.SkipPath = progress.New(errs), func(path string) bool { return x.ChangedPaths[path] }
	r.plan.HistoryIncomplete = x.ChangedPathsIncomplete
	plan, err := subtree.NewPlan(ctx, conn, x.Nodes, r.plan.Options)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Restore %s as of zxid %v (%s) to %s:\n", subtree.QuotePath(r.path), x.Zxid, x.Time.Local().Format(timeLayout), subtree.QuotePath(target))
	plan.Print(out)
	incomplete := r.printUnproven(x, out)
	warnOfClickHouse(plan, errs)
	if plan.Count(subtree.DiffersButKept) > 0 {
		fmt.Fprintln(out, "--overwrite also resets the znodes that differ.")
	}
	switch {
	case plan.Empty():
		fmt.Fprintln(out, "There is nothing to write.")
		return errors.Join(unverifiedError(plan), incomplete)
	case r.apply:
		return errors.Join(applyPlan(ctx, plan, out), incomplete)
	default:
		fmt.Fprintf(out, "Nothing was changed. The restore is not atomic: clients see the subtree grow. To apply this plan:\n")
		flags := repeatFlags(cmd, "config", "zxid", "time", "unchanged-since", "plan-id", "dry-run", "verbose", "apply")
		fmt.Fprintf(out, "  troupe restore%s%s --zxid %v %s --apply\n", configArgument(zooCfg), flags, x.Zxid, r.plan.guardFlags(plan))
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
