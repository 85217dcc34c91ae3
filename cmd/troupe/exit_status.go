package main

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/cmd/troupe/output"
)

// withErrorCode attaches the error code for --json output to usage errors and configuration errors.
func withErrorCode(err error) error {
	if _, wrong := errors.AsType[config.Problems](err); wrong && output.CodeOf(err) == output.Failed {
		return output.WithCode(output.InvalidConfig, err)
	}
	return err
}

// wantsJSON reports whether a command's error has to be printed as JSON. It also searches args, because flag parsing
// may have failed before it reached --json.
func wantsJSON(cmd *cobra.Command, args []string) bool {
	f := cmd.Flags().Lookup("json")
	return f != nil && (f.Value.String() == "true" || cmd.Name() != "cli" && slices.Contains(args, "--json"))
}
