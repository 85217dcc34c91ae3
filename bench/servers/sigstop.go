package servers

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// sigstopTimeout is how long to wait for threads to stop after SIGSTOP. A thread that is blocked on the disk for longer stops
// as soon as it returns.
const sigstopTimeout = 2 * time.Second

// awaitStopped waits until all threads of a process are stopped. SIGSTOP is delivered to one thread, and on a busy
// machine the others run until that one is scheduled. Without /proc it returns at once.
func awaitStopped(pid int) {
	for end := time.Now().Add(sigstopTimeout); !isStopped(pid) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

func isStopped(pid int) bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid)) // Glob fails only for a malformed pattern
	for _, name := range threads {
		stat, err := os.ReadFile(name) // fails if the thread has ended
		if state := stat[bytes.LastIndexByte(stat, ')')+1:]; err == nil && len(state) > 1 && !bytes.ContainsAny(state[1:2], "TZX") {
			return false
		}
	}
	return true
}
