//go:build !linux

package scenario

import "syscall"

// setIdlePriority gives the highest nice value to a process.
func setIdlePriority(pid int) error { return syscall.Setpriority(syscall.PRIO_PROCESS, pid, 19) }
