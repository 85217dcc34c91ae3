package main

import (
	"github.com/spf13/cobra"

	"troupe/cmd/troupe/pod"
)

// serverGroup returns the commands, in the order of 'troupe --help'.
func serverGroup(binary pod.Commands) []*cobra.Command {
	return []*cobra.Command{newServer(binary), newStart(), newStop(), newRestart(), newReload(), newStatus(), newCheck()}
}
