package loadgen

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// usePreciseTimers locks the goroutine to its thread and minimizes the thread's timer slack, so that sleep is precise.
func usePreciseTimers() {
	runtime.LockOSThread()
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0) // without it sleeps are 50 us too long
}

// preciseSleep is a time.Sleep that is exact to some microseconds; the Go runtime's timers may be a millisecond late. A signal
// ends it early.
func preciseSleep(d time.Duration) {
	t := unix.NsecToTimespec(int64(d))
	_ = unix.Nanosleep(&t, nil)
}
