// Package servercmd has the commands that run one server, and inspect its process and files.
package servercmd

import (
	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/containers/pod"
)

// Commands returns the commands, in the order of 'troupe --help'.
func Commands(binary pod.Commands) []*cobra.Command {
	return []*cobra.Command{newServer(binary), newStart(), newStop(), newRestart(), newReload(), newStatus(), newCheck()}
}
