// Package recipecmd has the commands lock, locks, register and mirror, which give programs in any language the recipes of
// package recipe. Package wrapped runs the commands that lock and register wrap. The pure state machines in
// the packages holder and instance decide when a lock is released, and when an instance is registered.
package recipecmd

import "github.com/spf13/cobra"

// Commands returns the commands of this package.
func Commands() []*cobra.Command {
	return []*cobra.Command{newLock(), newLocks(), newRegister(), newMirror()}
}

// The exit statuses of lock and register that are not the wrapped command's. From 124 on, they are those of timeout(1).
const (
	statusLost          = 123
	statusNotAcquired   = 124
	statusFailed        = 125
	statusCannotExecute = 126
	statusNotFound      = 127
)
