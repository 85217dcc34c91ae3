package job

import (
	"slices"
	"syscall"
	"time"
)

// Never is later than every deadline, and leaves room for adding durations.
const Never = time.Duration(1 << 61)

// Deadline says when a command's processes get SIGTERM, and when SIGKILL.
type Deadline struct{ TerminateAt, KillAt time.Duration }

// NoDeadline never passes.
var NoDeadline = Deadline{TerminateAt: Never, KillAt: Never}

// Signal is a signal that the wrapper has received.
type Signal struct {
	Number syscall.Signal
	// ToGroup is set if the signal was sent to the wrapper's whole process group, and so to the command too.
	ToGroup bool
	// Ignored is set if the command was started to ignore the signal, as SIGHUP is under nohup.
	Ignored    bool
	ReceivedAt time.Duration
}

// AsksToStop reports whether the signal is meant to end the command. SIGHUP is not, since servers take it as a reload.
func (s Signal) AsksToStop() bool {
	return !s.Ignored && slices.Contains([]syscall.Signal{syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM}, s.Number)
}

// interrupts reports whether a script is expected to exit because of the signal, before its steps are done.
func (s Signal) interrupts() bool {
	return s.AsksToStop() || s.Number == syscall.SIGHUP && !s.Ignored
}

// Result says how a command has ended.
type Result struct {
	Started        bool           // false if a signal or the deadline has come first
	ExitCode       int            // valid if Signal is 0
	Signal         syscall.Signal // the signal that ended the command or prevented its start, or 0
	DeadlinePassed bool           // the deadline came before the end of the command and of its grace period
	// CutShort is set if the grace period ended for a process other than a daemon. Such a process, as in a background job,
	// does a part of the command's work.
	CutShort bool
	// NotStopped names the processes that had to be stopped, but refused the signals or outlasted SIGKILL.
	NotStopped string
}

// Status returns the exit status that a shell would report.
func (r Result) Status() int {
	if r.Signal != 0 {
		return 128 + int(r.Signal)
	}
	return r.ExitCode
}

// Event is an input of the Machine.
type Event interface{ event() }

type (
	// Ready is the first event. Interrupt is a signal that the caller's group has got so far, and that would end the command.
	Ready struct{ Interrupt syscall.Signal }
	// Started answers Start. Interrupt is such a signal since Ready, which may have come before the fork.
	Started struct {
		PID       int
		Interrupt syscall.Signal
	}
	// Signalled passes on a signal of the wrapper, with the state of the main process.
	Signalled struct {
		Signal
		MainLeftGroup bool
		MainRefuses   bool
	}
	// DeadlineSet replaces the deadline, unless the earlier one has passed. Then it can only bring SIGKILL forward.
	DeadlineSet struct{ Deadline }
	// WrapperDied reports that nobody renews the lock any more.
	WrapperDied struct{}
	// MainExited reports the end of the command's own process.
	MainExited struct {
		ExitCode int
		Signal   syscall.Signal
	}
	// ChildrenGone reports that the supervisor has reaped its last child.
	ChildrenGone struct{}
	// Listed is due at ListAt. It has the command's living processes, parents before their children.
	Listed struct {
		Processes []Process
		// HasChildren is set if the supervisor has a running child, which the system may hide from the list.
		HasChildren bool
	}
)

func (Ready) event()        {}
func (Started) event()      {}
func (Signalled) event()    {}
func (DeadlineSet) event()  {}
func (WrapperDied) event()  {}
func (MainExited) event()   {}
func (ChildrenGone) event() {}
func (Listed) event()       {}

// Effect is an output of the Machine.
type Effect interface{ effect() }

type (
	// Start starts the command.
	Start struct{}
	// Send signals one process.
	Send struct {
		Signal syscall.Signal
		PID    int
	}
	// Note is a line for standard error.
	Note struct{ Text string }
	// ReportExit tells the wrapper that the main process has exited. It is repeated if SparesDaemons changes.
	ReportExit struct{ SparesDaemons bool }
	// Finish is the last effect: no process is left that must not run without the lock.
	Finish struct{ Result }
)

func (Start) effect()      {}
func (Send) effect()       {}
func (Note) effect()       {}
func (ReportExit) effect() {}
func (Finish) effect()     {}
