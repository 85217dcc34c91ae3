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

const importLong = `Write a directory, or a YAML file as 'troupe export --path' writes it, to any
running ZooKeeper-protocol server. SOURCE may be - for the standard input. Each file
of a directory becomes a znode below --as, with its parent's ACL; .git is left out.

The whole source is validated first. Then the command prints a plan and applies it.
It creates missing znodes, changes existing ones only with --overwrite, and deletes
only with --prune. A plan that fits into one request is applied atomically, and not
at all if a client has changed its znodes meanwhile. A larger plan says so; after an
interruption, run it again.

The exit status is 1 if a znode that differs from the source was kept, unless you
give --keep-existing. With --dry-run --exit-code, it is 3 if there is drift.`

const importExample = `  troupe import config --as /app --overwrite --prune --dry-run --diff
  troupe import config --as /app --overwrite --prune --server zoo1:2181
  troupe import defaults.yaml --keep-existing
  troupe export --path /app --server old:2181 | troupe import - --server new:2181 --as /copy`

// exitDrift is the exit status for --exit-code. Status 1 is a failure, and 2 a usage error.
const exitDrift = 3

type importCommand struct {
	target   target.Target
	plan     sharedflags.Plan
	dryRun   bool
	exitCode bool
}

func newImport() *cobra.Command {
	var c importCommand
	cmd := &cobra.Command{
		Use:     "import SOURCE",
		Short:   "Write a directory or an exported subtree to znodes",
		Long:    importLong,
		Example: importExample,
		RunE:    c.run,
	}
	c.target.Bind(cmd, target.Session)
	zooCfg := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return output.Usagef("the file to import is missing: give the path of a file or directory as an argument, or - for standard input")
		}
		return zooCfg(cmd, args[1:])
	}
	flags := cmd.Flags()
	flags.BoolVar(&c.dryRun, "dry-run", false, "validate the source and print the plan, and change nothing")
	flags.BoolVar(&c.exitCode, "exit-code", false, "with --dry-run: exit with status 3 if the znodes differ from the source")
	flags.BoolVar(&c.plan.KeepExisting, "keep-existing", false, "only create missing znodes, and succeed even if existing ones differ")
	flags.BoolVar(&c.plan.IgnoreSequenceCounters, "ignore-sequence-counters", false,
		"import sequential znodes even if the server cannot set their parents' counters")
	c.plan.Bind(cmd)
	output.WithJSON(cmd, &c.plan.Result)
	runAndPrint := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error { // drift is no failure, so --json prints the plan first
		err := runAndPrint(cmd, args)
		if err == nil && c.exitCode && c.plan.Result.Drift {
			return &output.ExitError{Status: exitDrift}
		}
		return err
	}
	return cmd
}

func (c *importCommand) parseFlags(cmd *cobra.Command) error {
	switch {
	case c.exitCode && !c.dryRun:
		return output.Usagef("--exit-code needs --dry-run")
	case c.plan.KeepExisting && (c.plan.Overwrite || c.plan.Prune):
		return output.Usagef("--keep-existing cannot be combined with --overwrite or --prune")
	}
	c.plan.ExactSequenceCounters = true
	c.plan.OnlyCompares = c.dryRun
	c.plan.AllOrNothing = !c.plan.KeepExisting
	c.plan.Progress = progress.New(cmd.ErrOrStderr())
	c.plan.Action = wire.ActionImport
	return c.plan.Parse()
}

func (c *importCommand) run(cmd *cobra.Command, args []string) error {
	ctx, out, errs := cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr()
	if err := c.parseFlags(cmd); err != nil {
		return err
	}
	nodes, err := c.read(cmd, args[0])
	if err != nil {
		return err
	}
	if err := c.target.Open(cmd); err != nil {
		return err
	}
	conn, err := subtree.Connect(ctx, &c.target)
	if err != nil {
		return err
	}
	defer conn.Close()
	c.plan.LoadRecord("") // the server need not be Troupe
	plan, err := c.plan.NewPlan(ctx, conn, nodes)
	if _, inFile := errors.AsType[*subtree.LineError](err); inFile {
		return fmt.Errorf("%s: %w", args[0], err)
	}
	if err != nil {
		return err
	}
	plan.Print(out)
	if root, isListed := nodes.Root(); c.plan.Prune && !isListed {
		fmt.Fprintf(errs, "warning: the file does not list %s itself, so --prune deletes only below the znodes that it lists\n", subtree.QuotePath(root))
	}
	if !plan.PreservesVersions && !plan.Empty() && plan.HasCounters {
		fmt.Fprintln(errs,
			"warning: this server cannot set sequence counters or versions, so sequential names may repeat. "+
				"Setting them needs Troupe")
	}
	if c.dryRun {
		fmt.Fprintf(out, "Dry run: nothing was changed. This plan is as of zxid %v.\n", plan.Zxid)
		fmt.Fprintf(out, "To keep what clients write from now on, import with %s.\n", c.plan.Record(plan.Save(subtree.Origin{}), errs))
		if c.exitCode && plan.Forbidden != nil { // whoever watches for drift need not be able to correct it
			fmt.Fprintf(errs, "warning: this user could not apply the plan: %v\n", plan.Forbidden)
		} else if plan.Forbidden != nil {
			return fmt.Errorf("this user could not apply the plan: %w", plan.Forbidden)
		}
		return plan.Err()
	}
	err = c.plan.Apply(ctx, plan, out)
	if kept := plan.Count(subtree.DiffersButKept); kept > 0 && !c.plan.KeepExisting {
		err = errors.Join(err, fmt.Errorf("%d znodes differ from the file, and were kept: add --overwrite to replace them, or --keep-existing to accept them", kept))
	}
	return err
}

// read returns the znodes of the source, at the paths where they are to be written.
func (c *importCommand) read(cmd *cobra.Command, source string) (nodes subtree.Nodes, err error) {
	if !isDirectory(source) {
		nodes, err = readExport(source, cmd.InOrStdin(), c.plan.Progress)
		if err == nil && c.plan.As != "" {
			nodes = nodes.MovedTo(c.plan.As)
		}
		return nodes, err
	}
	if c.plan.As == "" {
		return nodes, output.Usagef("%s is a directory, which needs --as ZNODE, the znode that gets its files", source)
	}
	c.plan.Progress.Start("Reading the files", 0, "")
	defer c.plan.Progress.Stop()
	if nodes, err = subtree.ReadDirectory(cmd.Context(), source, c.plan.As); err != nil {
		return nodes, fmt.Errorf("cannot import %s: %w. Nothing was written", source, err)
	}
	return nodes, nil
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
