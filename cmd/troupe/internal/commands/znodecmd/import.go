package znodecmd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
)

const importLong = `Create the znodes of a file that 'troupe export --path' has written, on any
running ZooKeeper-protocol server. FILE may be - for the standard input.

The whole file is validated first: a mistake is reported with its line, and
nothing is written. Then the command prints a plan and applies it. It creates
missing znodes, keeps existing ones unless you give --overwrite, skips
ephemerals, and never deletes. It is not atomic; after an interruption, run it
again. The exit status is 1 if a znode that differs from the file was kept.`

const importExample = `  troupe import app.yaml --server zoo1:2181 --dry-run
  troupe import app.yaml --server zoo1:2181 --overwrite
  troupe export --path /app --server old:2181 | troupe import - --server new:2181 --as /copy`

func newImport() *cobra.Command {
	var t target.Target
	var flags sharedflags.Plan
	var dryRun bool
	cmd := &cobra.Command{
		Use:     "import FILE",
		Short:   "Create the znodes of an exported subtree",
		Long:    importLong,
		Example: importExample,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, out, errs := cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr()
			if err := flags.Parse(); err != nil {
				return err
			}
			flags.ExactSequenceCounters, flags.Progress = true, progress.New(errs)
			flags.Action = wire.ActionImport
			nodes, err := readExport(args[0], cmd.InOrStdin(), flags.Progress)
			if err != nil {
				return err
			}
			if flags.As != "" {
				nodes = nodes.MovedTo(flags.As)
			}
			if err := t.Open(cmd); err != nil {
				return err
			}
			conn, err := subtree.Connect(ctx, &t)
			if err != nil {
				return err
			}
			defer conn.Close()
			flags.LoadRecord("") // the server need not be Troupe
			plan, err := flags.NewPlan(ctx, conn, nodes)
			if _, inFile := errors.AsType[*subtree.LineError](err); inFile {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			if err != nil {
				return err
			}
			plan.Print(out)
			if !plan.PreservesVersions && !plan.Empty() && plan.HasCounters {
				fmt.Fprintln(errs,
					"warning: this server cannot set sequence counters or versions, so sequential names may repeat. "+
						"Setting them needs Troupe")
			}
			if dryRun {
				fmt.Fprintf(out, "Dry run: nothing was changed. This plan is as of zxid %v.\n", plan.Zxid)
				fmt.Fprintf(out, "To keep what clients write from now on, import with %s.\n", flags.Record(plan.Save(subtree.Origin{}), errs))
				return nil
			}
			err = flags.Apply(ctx, plan, out)
			if kept := plan.Count(subtree.DiffersButKept); kept > 0 {
				err = errors.Join(err, fmt.Errorf("%d znodes differ from the file, and were kept: add --overwrite to replace them", kept))
			}
			return err
		},
	}
	t.Bind(cmd, target.Session)
	zooCfg := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return output.Usagef("the file to import is missing: give its path as an argument, or - for standard input")
		}
		return zooCfg(cmd, args[1:])
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "validate the file and print the plan, and change nothing")
	cmd.Flags().BoolVar(&flags.IgnoreSequenceCounters, "ignore-sequence-counters", false,
		"import sequential znodes even if the server cannot set their parents' counters")
	flags.Bind(cmd)
	return output.WithJSON(cmd, &flags.Result)
}

func readExport(file string, stdin io.Reader, meter *progress.Meter) (nodes subtree.Nodes, err error) {
	in := stdin
	if file == "-" {
		file = "standard input"
	} else {
		f, err := os.Open(file)
		if err != nil {
			return nodes, err
		}
		defer f.Close()
		in = f
	}
	// The command before a pipe may ask for a password first, and the meter would draw over its prompt.
	buffered := bufio.NewReader(in)
	if _, err := buffered.Peek(1); err != nil && !errors.Is(err, io.EOF) {
		return nodes, fmt.Errorf("cannot import %s: %w. Nothing was written", file, err)
	}
	meter.Start("Validating the file", 0, "")
	defer meter.Stop()
	nodes, err = subtree.ParseExport(buffered)
	if err != nil {
		return nodes, fmt.Errorf("cannot import %s: %w. Nothing was written", file, err)
	}
	return nodes, nil
}
