package main

import "github.com/spf13/cobra"

// otherGroup returns the commands, in the order of 'troupe --help'.
func otherGroup() []*cobra.Command {
	return []*cobra.Command{newDigest(), newVersion(), newMan()}
}
