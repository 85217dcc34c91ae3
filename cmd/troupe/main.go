package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/actors/telemetry/version"
	"troupe/bench/chaos"
	"troupe/cmd/troupe/cli"
	"troupe/cmd/troupe/commands/backupcmd"
	"troupe/cmd/troupe/commands/diagnosecmd"
	"troupe/cmd/troupe/commands/ensemblecmd"
	"troupe/cmd/troupe/commands/helpcmd"
	"troupe/cmd/troupe/commands/recipecmd"
	"troupe/cmd/troupe/commands/servercmd"
	"troupe/cmd/troupe/commands/testcmd"
	"troupe/cmd/troupe/commands/znodecmd"
	"troupe/cmd/troupe/entrypoint"
	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/supervisor"
	"troupe/cmd/troupe/target"
)

const rootHelp = `Troupe is a coordination server that speaks the ZooKeeper client protocol. It
works with existing ZooKeeper clients, and reads an existing zoo.cfg.

Run a server in the foreground, with its data in ./troupe-data, and open a shell:

  troupe server
  troupe cli

Run a command on one machine at a time:

  troupe lock /locks/backup -- ./backup.sh

Run a server in the background, as with zkServer.sh:

  troupe check zoo.cfg
  troupe start zoo.cfg
  troupe status zoo.cfg
  troupe stop zoo.cfg

Run an ensemble of three servers on this machine:

  troupe ensemble --servers 3

List the pages of the manual, or search it:

  troupe help contents
  troupe help rolling restart

Exit status: 0 success, 1 failure, 2 invalid command line.`

// groupOther is the id and title of the last group of commands in 'troupe --help'.
const groupOther = "Other commands:"

func main() {
	supervisor.RunIfInvoked()
	os.Exit(entrypoint.Run(context.Background(), os.Args, scriptCommands{}))
}

// run executes a command line and returns the exit status.
func run(ctx context.Context, args []string, out, errs io.Writer) int {
	root := newRoot()
	root.SetArgs(normalizeLongFlags(root, cli.NormalizeFlags(args)))
	root.SetOut(out)
	root.SetErr(errs)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return 0
	}
	if exit, ok := errors.AsType[*output.ExitError](err); ok {
		if exit.Err != nil {
			output.PrintError(errs, exit.Err)
		}
		return exit.Status
	}
	if errors.Is(err, cli.ErrUnknownCommand) {
		return 127
	}
	if errors.Is(err, output.ErrFailed) || errors.Is(err, chaos.ErrNotPassed) {
		return 1
	}
	err = output.WithConfigCode(config.ExplainPermission(err))
	if output.CodeOf(err) != output.Usage { // usage errors keep ZooKeeper's terms, even for a Keeper configuration
		err = target.WithConfigKeyNames(cmd, err)
	}
	if wantsJSON(cmd, args) {
		_ = output.PrintJSON(out, output.ResultOf(err)) // ignore a write error: the command's error is also printed to stderr
	}
	output.PrintError(errs, err)
	if output.CodeOf(err) == output.Usage {
		fmt.Fprintf(errs, "See '%s --help'.\n", cmd.CommandPath())
		return 2
	}
	return 1
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:               "troupe",
		Short:             "A coordination server that speaks the ZooKeeper client protocol",
		Long:              rootHelp,
		Version:           version.Number,
		Args:              knownCommand,
		RunE:              func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SilenceUsage:      true,
		SilenceErrors:     true,
		CompletionOptions: cobra.CompletionOptions{HiddenDefaultCmd: true},
	}
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return output.WithCode(output.Usage, err) })
	cobra.EnableCommandSorting = false
	addGroup(root, "Run a server:", append(servercmd.Commands(scriptCommands{}), ensemblecmd.New())...)
	addGroup(root, "Coordinate programs:", recipecmd.Commands()...)
	addGroup(root, "Work with znodes:", slices.Insert(znodecmd.Commands(), 0, cli.New())...)
	addGroup(root, "Back up, repair and migrate:", backupcmd.Commands()...)
	addGroup(root, "Diagnose:", diagnosecmd.Commands()...)
	addGroup(root, "Test and measure:", testcmd.Commands()...)
	addGroup(root, groupOther, helpcmd.Commands()...)
	root.AddCommand(helpcmd.NewPages(root.Commands())...)
	root.SetHelpCommand(helpcmd.NewHelp())
	root.SetHelpCommandGroupID(groupOther)
	return root
}

// addGroup adds commands that "troupe --help" lists under one title.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, c := range commands {
		c.GroupID = title
	}
	root.AddCommand(commands...)
}

// knownCommand returns an error if the first argument is no command. The error names similar commands.
func knownCommand(root *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	err := fmt.Errorf("unknown command %q", args[0])
	root.SuggestionsMinimumDistance = max(1, min(2, len(args[0])/2)) // scale the edit distance with the length, or all short words would count as similar
	if similar := root.SuggestionsFor(args[0]); len(similar) > 0 {
		err = fmt.Errorf("%w; did you mean %s?", err, strings.Join(similar, " or "))
	}
	return output.WithCode(output.Usage, err)
}
