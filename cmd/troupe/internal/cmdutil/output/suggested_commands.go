package output

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"troupe/actors/sys/shellword"
)

// RepeatFlags formats the flags that the user has set, other than those listed in except, for a suggested command line.
// It omits passwords; the suggested command prompts for them.
func RepeatFlags(cmd *cobra.Command, except ...string) (text string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch list, isList := f.Value.(pflag.SliceValue); {
		case slices.Contains(except, f.Name):
		case isList: // the only list-valued flag is --auth, which holds passwords
			for _, one := range list.GetSlice() {
				parts := strings.SplitN(one, ":", 3)
				text += " --" + f.Name + " " + shellword.Quote(strings.Join(parts[:min(2, len(parts))], ":"))
			}
		case f.Value.Type() != "bool":
			text += " --" + f.Name + " " + shellword.Quote(f.Value.String())
		case f.Value.String() == "true":
			text += " --" + f.Name
		}
	})
	return text
}

// ConfigArgument returns a zoo.cfg path as a quoted argument with a leading space, or "" for no file.
func ConfigArgument(path string) string {
	if path == "" {
		return ""
	}
	return " " + shellword.Quote(path)
}
