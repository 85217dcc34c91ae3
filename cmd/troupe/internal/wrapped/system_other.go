//go:build !linux

package wrapped

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"troupe/cmd/troupe/internal/wrapped/job"
)

const leaseClockID = unix.CLOCK_MONOTONIC // on macOS it includes sleep, unlike the clock of Go's timers

func systemSignals() []os.Signal              { return nil }
func ownExecutable() (string, error)          { return os.Executable() }
func becomeSubreaper() error                  { return nil }
func commandAttributes() *syscall.SysProcAttr { return new(syscall.SysProcAttr) }
func armGroupKiller(*Witness) groupKiller     { return nil }
func hasRunningChildren() bool                { return false }
func isRunnable(int) bool                     { return false }
func listeningPorts([]job.Process) []int      { return nil }

// MaySignalAnyUser reports whether this process may signal the processes of other users.
func MaySignalAnyUser() bool { return os.Geteuid() == 0 }
