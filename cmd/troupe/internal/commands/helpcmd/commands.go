// Package helpcmd has the commands that need no server: the help, the man page, the version and the digest of a password.
package helpcmd

import "github.com/spf13/cobra"

// Commands returns the commands, in the order of 'troupe --help'.
func Commands() []*cobra.Command {
	return []*cobra.Command{newDigest(), newVersion(), newMan()}
}
