package znodecmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/cmdutil/output"
	"troupe/cmd/troupe/cmdutil/remote"
	"troupe/cmd/troupe/data/compare"
)

const compareLong = `Compare two trees: every znode with its data, its ACL and all fields of its
stat. Each tree is given as the address of a running server, or as the data
directory or zoo.cfg of a stopped one. The servers may be Apache ZooKeeper or
Troupe. A directory troupe.before-... with a server's earlier data works too.

The exit status is 0 only if the trees are equal. /zookeeper and
/zookeeper/config are left out, since they differ from server to server. The
five paths below /keeper that a Troupe server generates are left out as well.`

const compareExample = `  troupe compare old1:2181 new1:2181 --auth digest:super:secret
  troupe compare /var/lib/zookeeper zoo.cfg --json`

func newCompare() *cobra.Command {
	var o compare.Options
	var login remote.Flags
	var asJSON bool
	var limit int
	cmd := &cobra.Command{
		Use:     "compare A B",
		Short:   "Compare the trees of two servers",
		Long:    compareLong,
		Example: compareExample,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return output.Usagef("compare needs two arguments, each a server address, a data directory or a zoo.cfg; got %d", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := login.Resolve(cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			o.Client, o.Auth = id.ClientOptions()
			o.Log = output.ProblemLog(cmd.ErrOrStderr())
			return compareTrees(cmd.Context(), cmd.OutOrStdout(), args, o, limit, asJSON)
		},
	}
	login.Bind(cmd)
	output.BindJSON(cmd, &asJSON)
	cmd.Flags().IntVar(&limit, "most", 20, "print at most this many differences; 0 prints all")
	return cmd
}

// compareResult is the output of 'troupe compare --json'.
type compareResult struct {
	Equal             bool                 `json:"equal"`
	Znodes            [2]int               `json:"znodes"`
	ChangedDuringRead [2]bool              `json:"written_to_meanwhile"`
	Differences       []compare.Difference `json:"differences"`
}

func compareTrees(ctx context.Context, out io.Writer, sources []string, o compare.Options, limit int, asJSON bool) error {
	var trees [2]*compare.Tree
	for i, source := range sources {
		var err error
		trees[i], err = compare.ReadTree(ctx, source, o)
		if err != nil {
			return err
		}
	}
	a, b := trees[0], trees[1]
	c := compareResult{Znodes: [2]int{len(a.Nodes), len(b.Nodes)}, ChangedDuringRead: [2]bool{a.ChangedDuringRead, b.ChangedDuringRead},
		Differences: compare.DiffTrees(a, b, limit)}
	c.Equal = len(c.Differences) == 0 && !a.ChangedDuringRead && !b.ChangedDuringRead
	if c.Differences == nil {
		c.Differences = []compare.Difference{}
	}
	if asJSON {
		if err := output.PrintJSON(out, c); err != nil {
			return err
		}
	} else {
		c.print(out, a, b)
	}
	if !c.Equal {
		return output.ErrFailed
	}
	return nil
}

// print writes the result as text.
func (c *compareResult) print(out io.Writer, a, b *compare.Tree) {
	for _, t := range []*compare.Tree{a, b} {
		if t.ChangedDuringRead {
			fmt.Fprintf(out, "%s changed while it was read, so the result may be wrong: compare again while nothing writes to it.\n", t.Name)
		}
	}
	for _, d := range c.Differences {
		fmt.Fprintf(out, "%q: %s: %s, and %s\n", d.Path, d.Field, d.ValueInA, d.ValueInB)
	}
	switch {
	case c.Equal:
		fmt.Fprintf(out, "Equal: %d znodes.\n", c.Znodes[0])
	case len(c.Differences) > 0:
		fmt.Fprintf(out, "Not equal: %s has %d znodes, %s has %d.\n", a.Name, c.Znodes[0], b.Name, c.Znodes[1])
	}
}
