package commands

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// normalizeLongFlags rewrites long flags with one dash, as Java and Go tools accept them, so that -config means --config and not
// -c with the value "onfig". The shell has its own rules; see Tree.NormalizeFlags.
func normalizeLongFlags(root *cobra.Command, args []string) []string {
	cmd, _, err := root.Find(args)
	if err != nil || hasOwnSyntax(cmd) {
		return args
	}
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	args = slices.Clone(args)
	for i, arg := range args {
		if arg == "--" {
			break
		}
		name, _, _ := strings.Cut(strings.TrimPrefix(arg, "-"), "=")
		if strings.HasPrefix(arg, "-") && len(name) > 1 && cmd.Flags().Lookup(name) != nil {
			args[i] = "-" + arg
		}
	}
	return args
}

// wantsJSON reports whether a command's error has to be printed as JSON. It also searches args, because flag parsing
// may have failed before it reached --json.
func wantsJSON(cmd *cobra.Command, args []string) bool {
	f := cmd.Flags().Lookup("json")
	return f != nil && (f.Value.String() == "true" || !hasOwnSyntax(cmd) && slices.Contains(args, "--json"))
}

// hasOwnSyntax reports whether a command's arguments are a command line of their own, as those of the shell are.
func hasOwnSyntax(cmd *cobra.Command) bool {
	return cmd.Annotations[output.SubcommandsAnnotation] != ""
}
