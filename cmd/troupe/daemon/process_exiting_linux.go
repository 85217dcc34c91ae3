package daemon

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// pfExiting is the kernel's flag PF_EXITING.
const pfExiting = 0x4

// isExiting reports whether a process was killed or is exiting, and the kernel has not finished tearing it down.
func isExiting(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return false // the process has exited, or is not visible in this PID namespace
	}
	// In /proc/PID/stat, the state follows the command name, which may contain any character. The flags come six fields
	// later.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 7 {
		return false
	}
	flags, err := strconv.ParseUint(fields[6], 10, 64)
	return err == nil && flags&pfExiting != 0 || fields[0] == "Z" || fields[0] == "X" || hasPendingSIGKILL(pid)
}

// hasPendingSIGKILL reports whether SIGKILL is pending for a process.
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
