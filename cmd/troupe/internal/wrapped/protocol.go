package wrapped

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// programName is the supervisor's argv[0]. Its only argument is the descriptor of the socket. The command line has no word
// of the wrapper's, so that "pkill -9 -f" does not kill both.
const programName = "command-supervisor"

// startRequest is the wrapper's first message.
type startRequest struct {
	Options
	// Executable and Args are bytes, because JSON would change a string that is not UTF-8.
	Executable     []byte
	Args           [][]byte
	Deadline       *job.Deadline
	IgnoredSignals []syscall.Signal
	GroupKiller    groupKiller
	OwnGroup       bool // the command leads a new process group, instead of joining the caller's
	// Interrupt is a signal that the group has got, possibly before the supervisor existed.
	Interrupt syscall.Signal
}

// request is any later message from the wrapper. It has a deadline, or else a signal.
type request struct {
	Signal   job.Signal
	Deadline *job.Deadline
}

// Now reads the clock of all deadlines and signals, which both processes share: a message may be delayed for any time. The
// clock is monotonic, and keeps running while the machine is suspended, as the servers' clocks do.
func Now() time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(leaseClockID, &now); err != nil {
		panic(err) // every supported system has this clock
	}
	return time.Duration(now.Nano())
}

// statusReport is a message from the supervisor. One without a Result says that the command's own process has exited.
type statusReport struct {
	Result        *Result
	SparesDaemons bool
}

// Result says how a command has ended.
type Result struct {
	job.Result
	StartError syscall.Errno // why the command could not be started, or 0
	// SupervisorTerminated is set if the supervisor has got SIGTERM outside of the caller's group, as from a service manager.
	SupervisorTerminated bool
}
