//go:build !linux

package supervisor

import (
	"os"
	"syscall"
)

// Other systems have no subreapers, so only the command's process group is tracked.

func ownExecutable() (string, error)          { return os.Executable() }
func becomeSubreaper() error                  { return nil }
func commandAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
func killGroupOnExit(int)                     {}
func hasChildren() bool                       { return false }
func descendants([]process) []process         { return nil }
