package main

import "github.com/spf13/cobra"

// znodeGroup returns the commands, in the order of 'troupe --help'.
func znodeGroup() []*cobra.Command {
	return []*cobra.Command{newHistory(), newCompare(), newExport(), newImport()}
}
