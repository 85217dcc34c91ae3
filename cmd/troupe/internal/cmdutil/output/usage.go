package output

import "github.com/spf13/cobra"

// Usagef returns an error in the command line. The exit status is 2.
func Usagef(format string, args ...any) error { return Errorf(Usage, format, args...) }

// NoArguments is a cobra argument check that names the command in its error.
func NoArguments(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return Usagef("the %s command takes no arguments, but got %q", cmd.Name(), args[0])
	}
	return nil
}

// RefuseFlags returns a usage error if one of the named flags is set.
func RefuseFlags(cmd *cobra.Command, why string, names ...string) error {
	for _, name := range names {
		if cmd.Flags().Changed(name) {
			return Usagef("--%s %s", name, why)
		}
	}
	return nil
}

// SubcommandsAnnotation is the key of a cobra annotation that lists, separated by spaces, the subcommands that a command
// parses itself.
const SubcommandsAnnotation = "subcommands"
