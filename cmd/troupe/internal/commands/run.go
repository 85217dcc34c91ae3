// Package commands runs a command line on the tree of commands, and turns its error into a message and an exit status.
//
// Its subpackages follow the groups of 'troupe --help'. A command parses its flags, gets its connections from package
// target, calls the package that does the work, and prints with package output. No group imports another.
package commands

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/server/serverlog"
)

// Tree is the commands of the binary.
type Tree struct {
	// NewRoot builds the commands. They keep the values of their flags, so each command line needs new ones.
	NewRoot func() *cobra.Command
	// NormalizeFlags rewrites the flags of a command that has a syntax of its own.
	NormalizeFlags func(args []string) []string
}

// Run executes a command line and returns the exit status.
func (t Tree) Run(ctx context.Context, args []string, out, errs io.Writer) int {
	root := t.NewRoot()
	root.SetArgs(normalizeLongFlags(root, t.NormalizeFlags(args)))
	root.SetOut(out)
	root.SetErr(errs)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return 0
	}
	if hint := remote.FailureHint(cmd); hint != "" && mayBeRefusal(err) {
		defer output.Notef(errs, "%s", hint)
	}
	if exit, ok := errors.AsType[*output.ExitError](err); ok {
		if exit.Err != nil {
			output.PrintError(errs, exit.Err)
		}
		return exit.Status
	}
	if errors.Is(err, output.ErrFailed) {
		return 1
	}
	err = output.WithConfigCode(config.ExplainPermission(err))
	if output.CodeOf(err) != output.Usage { // usage errors keep ZooKeeper's terms, even for a Keeper configuration
		err = withConfigKeyNames(cmd, err)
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

// mayBeRefusal reports whether a wrong password may have caused an error. A wrong digest password shows only as NoAuth, and
// the cause of an error that was printed already is not known.
func mayBeRefusal(err error) bool {
	if exit, ok := errors.AsType[*output.ExitError](err); ok && exit.Err != nil {
		err = exit.Err
	}
	code := output.CodeOf(err)
	return code == output.AuthFailed || code == output.NoAuth || errors.Is(err, output.ErrFailed)
}

// withConfigKeyNames rewords a command's error with Keeper's key names, if the command was given a Keeper configuration.
func withConfigKeyNames(cmd *cobra.Command, err error) error {
	flag := cmd.Flags().Lookup("config")
	if flag == nil || flag.Value.String() == "" {
		return err
	}
	cfg, unreadable := config.LoadPartial(flag.Value.String())
	if unreadable != nil {
		return err
	}
	return serverlog.TranslateConfigKeys(&cfg, err)
}
