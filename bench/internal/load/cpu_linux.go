package load

import (
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"troupe/actors/sys/proc"
)

// cpuTime returns the CPU time that a process has used. It reads the process's CPU clock, because the 10 ms ticks of
// /proc are too coarse for a short run or an idle server.
func cpuTime(pid int) (time.Duration, error) {
	clock := int32(^pid<<3 | 2) // as clock_getcpuclockid(3) computes it
	var t unix.Timespec
	if err := unix.ClockGettime(clock, &t); err != nil {
		return 0, fmt.Errorf("CPU time of process %d: %w", pid, err)
	}
	return time.Duration(t.Nano()), nil
}

// compilerCPUTime returns the CPU time of the running JIT compiler threads of a JVM.
func compilerCPUTime(pid int) (sum time.Duration, err error) {
	threads, err := procfs.AllThreads(pid)
	for _, thread := range threads {
		if stat, ended := thread.Stat(); ended == nil && strings.Contains(stat.Comm, "CompilerThre") { // the kernel truncates the name
			sum += proc.CPUTime(stat)
		}
	}
	return sum, err
}

// ownCPUTime is the CPU time that this process has spent.
func ownCPUTime() (time.Duration, error) {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0, fmt.Errorf("own CPU time: %w", err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()), nil
}
