package main

import "github.com/spf13/cobra"

// diagnoseGroup returns the commands, in the order of 'troupe --help'.
func diagnoseGroup() []*cobra.Command {
	return []*cobra.Command{newEvents(), newTop(), newActors(), newSessions(), newLogLevel(), newDebug()}
}
