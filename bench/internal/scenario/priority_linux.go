package scenario

import (
	"errors"
	"os"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// setIdlePriority gives all threads of a process the policy SCHED_IDLE, which later threads inherit. Any other thread
// preempts such a thread at once, whereas one with the highest nice value keeps its CPU until its time slice ends.
func setIdlePriority(pid int) error {
	done := make(map[int]bool)
	for again := true; again; { // repeat, because a thread that still had its old policy may have started another
		threads, err := procfs.AllThreads(pid)
		if err != nil {
			return err
		}
		again = false
		for _, thread := range threads {
			if done[thread.PID] {
				continue
			}
			again = true
			done[thread.PID] = true
			attr := unix.SchedAttr{Policy: unix.SCHED_IDLE, Nice: 19}
			if err := unix.SchedSetAttr(thread.PID, &attr, 0); err != nil && !errors.Is(err, unix.ESRCH) {
				return os.NewSyscallError("sched_setattr", err)
			}
		}
	}
	return nil
}
