package recipecmd

import (
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"troupe/cmd/troupe/internal/wrapped"
)

// refuseUnstoppable returns an error for a setuid command that this process could not signal. The supervisor also looks at
// the running processes, and the lock is kept while such a process lives.
func refuseUnstoppable(command wrapped.Command) error {
	info, err := os.Stat(command.Path)
	if err != nil || wrapped.MaySignalAnyUser() { // the start of the command reports that error
		return nil
	}
	if info.Mode()&fs.ModeSetuid == 0 || int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid() {
		return nil
	}
	return fmt.Errorf("%s is setuid and runs as another user, so this command could not stop it if the lock were lost. "+
		"Pass --allow-setuid to accept that, or run 'troupe lock' itself as that user; sudo drops $TROUPE_SERVER and $TROUPE_AUTH, "+
		"so pass --server and --auth-file then", command.Args[0])
}
