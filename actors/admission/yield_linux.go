package admission

import "syscall"

// yieldThread calls sched_yield, which cannot fail.
func yieldThread() { _, _, _ = syscall.Syscall(syscall.SYS_SCHED_YIELD, 0, 0, 0) }
