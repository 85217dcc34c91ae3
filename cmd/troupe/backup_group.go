package main

import "github.com/spf13/cobra"

// backupGroup returns the commands, in the order of 'troupe --help'.
func backupGroup() []*cobra.Command {
	return []*cobra.Command{newBackup(), newRestore(), newRestoreRelease(), newRepair(), newTakeover(), newMigrate()}
}
