package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/cmd/troupe/remote"
)

// exitStatus is the error of a command that has printed its result, and only has to exit with this status.
type exitStatus int

func (s exitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

// withErrorCode attaches the error code for --json output to usage errors and configuration errors.
func withErrorCode(err error) error {
	if _, usage := errors.AsType[*usageError](err); usage {
		return remote.WithCode(remote.Usage, err)
	}
	if _, wrong := errors.AsType[config.Problems](err); wrong && remote.CodeOf(err) == remote.Failed {
		return remote.WithCode(remote.InvalidConfig, err)
	}
	return err
}

// wantsJSON reports whether a command's error has to be printed as JSON. It also searches args, because flag parsing
// may have failed before it reached --json.
func wantsJSON(cmd *cobra.Command, args []string) bool {
	f := cmd.Flags().Lookup("json")
	return f != nil && (f.Value.String() == "true" || cmd.Name() != "cli" && slices.Contains(args, "--json"))
}
