package main

import (
	"slices"

	"github.com/spf13/cobra"
)

// wantsJSON reports whether a command's error has to be printed as JSON. It also searches args, because flag parsing
// may have failed before it reached --json.
func wantsJSON(cmd *cobra.Command, args []string) bool {
	f := cmd.Flags().Lookup("json")
	return f != nil && (f.Value.String() == "true" || cmd.Name() != "cli" && slices.Contains(args, "--json"))
}
