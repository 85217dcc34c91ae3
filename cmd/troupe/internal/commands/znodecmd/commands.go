// Package znodecmd has the commands that work with znodes, other than the shell.
package znodecmd

import "github.com/spf13/cobra"

// Commands returns the commands, in the order of 'troupe --help'.
func Commands() []*cobra.Command {
	return []*cobra.Command{newLog(), newCompare(), newExport(), newImport()}
}
