package daemon

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"troupe/actors/sys/proc"
)

// pfExiting is the kernel's flag PF_EXITING.
const pfExiting = 0x4

// isExiting reports whether a process was killed or is exiting, and the kernel has not finished tearing it down.
func isExiting(pid int) bool {
	stat, err := proc.Stat(pid)
	if err != nil {
		return false // the process has exited, or is not visible in this PID namespace
	}
	return stat.Flags&pfExiting != 0 || stat.State == "Z" || stat.State == "X" || hasPendingSIGKILL(pid)
}

// hasPendingSIGKILL reports whether SIGKILL is pending for a process. procfs leaves out the signal masks.
func hasPendingSIGKILL(pid int) bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(status)) {
		name, mask, _ := strings.Cut(line, ":")
		if name != "SigPnd" && name != "ShdPnd" {
			continue
		}
		if pending, err := strconv.ParseUint(strings.TrimSpace(mask), 16, 64); err == nil && pending&(1<<(unix.SIGKILL-1)) != 0 {
			return true
		}
	}
	return false
}
