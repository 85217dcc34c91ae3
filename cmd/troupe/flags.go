package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// normalizeLongFlags rewrites long flags with one dash, as Java and Go tools accept them, so that -config means --config and not
// -c with the value "onfig". The commands of 'troupe cli' have their own rules; see cli.NormalizeFlags.
func normalizeLongFlags(root *cobra.Command, args []string) []string {
	cmd, _, err := root.Find(args)
	if err != nil || cmd.Name() == "cli" {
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
