package znodecmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/compare"
)

const compareLong = `Compare two trees: every znode with its data, its ACL and all fields of its
stat. Each tree is given as the address of a running server, or as a server's
data directory or zoo.cfg. The servers may be Apache ZooKeeper or Troupe. A
directory troupe.before-... with a server's earlier data works too, and so does
a backup, whose last state is compared. Missing znodes and differing values are
listed before stats that differ. On a server's machine, root needs no TLS or SASL
flags for that server. A context applies to the tree whose addresses are its own.

The exit status is 0 only if the trees are equal. /zookeeper and
/zookeeper/config are left out, since they differ from server to server. The
five paths below /keeper that a Troupe server generates are left out as well.`

const compareExample = `  troupe compare old1:2181 new1:2181 --auth digest:super:secret
  troupe compare /var/lib/zookeeper zoo.cfg --path /app --json`

func newCompare() *cobra.Command {
	var o compare.Options
	var login remote.Flags
	var store sharedflags.Store
	var asJSON bool
	cmd := &cobra.Command{
		Use:     "compare A B",
		Short:   "Compare the trees of two servers",
		Long:    compareLong,
		Example: compareExample,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return output.Usagef("compare needs two arguments, each a server address, a data directory, a zoo.cfg or a backup; got %d", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if o.Path, err = sharedflags.ZnodePath("path", o.Path); err != nil {
				return err
			}
			if o.IdentityFor, err = login.Identities(cmd.ErrOrStderr()); err != nil {
				return err
			}
			o.Log = output.ProblemLog(cmd.ErrOrStderr())
			o.OpenBackup = func(location string) (*backup.Store, error) {
				return store.Open(cmd.Context(), location, cmd.ErrOrStderr())
			}
			defer tuneGC(cmd.Context())()
			result, err := compare.Trees(cmd.Context(), [2]string(args), o)
			switch {
			case err != nil:
			case asJSON:
				err = output.PrintJSON(cmd.OutOrStdout(), result)
			default:
				printComparison(cmd.OutOrStdout(), args, result)
			}
			if err == nil && !result.Equal {
				return output.ErrFailed
			}
			return err
		},
	}
	cmd.Flags().StringVar(&o.Path, "path", "/", "compare only this subtree")
	login.Bind(cmd)
	store.Bind(cmd)
	output.BindJSON(cmd, &asJSON)
	cmd.Flags().IntVar(&o.Limit, "most", 20, "print at most this many differences; 0 prints all")
	return cmd
}

func printComparison(out io.Writer, names []string, r compare.Result) {
	for i, name := range names {
		if r.ChangedDuringRead[i] {
			fmt.Fprintf(out, "%s changed while it was read, so the result may be wrong: compare again while nothing writes to it.\n", name)
		}
	}
	for _, d := range r.Differences {
		fmt.Fprintf(out, "%q: %s: %s, and %s\n", d.Path, d.Field, d.ValueInA, d.ValueInB)
	}
	switch {
	case r.Equal:
		fmt.Fprintf(out, "Equal: %d znodes.\n", r.Znodes[0])
	case len(r.Differences) > 0:
		fmt.Fprintf(out, "Not equal: %s has %d znodes, %s has %d.\n", names[0], r.Znodes[0], names[1], r.Znodes[1])
	}
}
