// Package diagnosecmd has the commands that show what a running ensemble does.
package diagnosecmd

import "github.com/spf13/cobra"

// Commands returns the commands, in the order of 'troupe --help'.
func Commands() []*cobra.Command {
	return []*cobra.Command{newEvents(), newTop(), newTrace(), newActors(), newSessions(), newLogLevel(), newDebug()}
}
