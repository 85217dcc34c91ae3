// Package backupcmd has the commands that back up and restore data.
package backupcmd

import "github.com/spf13/cobra"

// Commands returns the commands, in the order of 'troupe --help'.
func Commands() []*cobra.Command {
	return []*cobra.Command{newBackup(), newRestore(), newRestoreRelease()}
}
