package supervisor

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// programName is the supervisor's argv[0]. The descriptor of the socket and the command's arguments follow it.
const programName = "troupe-supervisor"

// startRequest is the wrapper's first message.
type startRequest struct {
	Path       string // of the command's executable
	Foreground bool
	KillAfter  time.Duration
	Deadline   *deadline
}

// request is any later message from the wrapper.
type request struct {
	Signal   syscall.Signal
	Deadline *deadline
}

// deadline has times of the system's monotonic clock, which both processes share. A message may be delayed for any time.
type deadline struct{ TerminateAt, KillAt time.Duration }

func monotonicNow() time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		panic(err) // every supported system has this clock
	}
	return time.Duration(now.Nano())
}

// Deadline says when a command's processes get SIGTERM, and when SIGKILL.
type Deadline struct{ TerminateAt, KillAt time.Time }

func (d *Deadline) toMonotonic() *deadline {
	if d == nil {
		return nil
	}
	now := monotonicNow() // read first, so that a pause before the next line can only make the deadline earlier
	return &deadline{TerminateAt: now + time.Until(d.TerminateAt), KillAt: now + time.Until(d.KillAt)}
}

// statusReport is a message from the supervisor. The first may have no Result, and says that the command's own process has exited.
type statusReport struct{ Result *Result }

// Result says how a command has ended.
type Result struct {
	StartError     syscall.Errno  // why the command could not be started, or 0
	ExitCode       int            // valid if Signal is 0
	Signal         syscall.Signal // the signal that ended the command, or 0
	DeadlinePassed bool           // the deadline came before the command had exited
	HadTerminal    bool           // the command was in the terminal's foreground when it ended
}

// Status returns the exit status that a shell would report.
func (r Result) Status() int {
	if r.Signal != 0 {
		return 128 + int(r.Signal)
	}
	return r.ExitCode
}
