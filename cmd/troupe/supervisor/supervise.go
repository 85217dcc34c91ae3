package supervisor

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
	"time"
)

// RunIfInvoked makes this process a supervisor, and exits, if Start has started it. Call it first in main.
func RunIfInvoked() {
	if len(os.Args) < 3 || os.Args[0] != programName {
		return
	}
	if err := supervise(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", programName, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func supervise(descriptor string, args []string) error {
	runtime.LockOSThread() // the command gets its parent-death signal when the thread that started it ends
	// A service manager signals every process of a unit. The wrapper decides what follows.
	signal.Notify(make(chan os.Signal, 1), CatchableSignals(syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM)...)
	fd, err := strconv.Atoi(descriptor)
	if err != nil {
		return err
	}
	syscall.CloseOnExec(fd)
	socket := os.NewFile(uintptr(fd), "socket of the wrapper")
	messages := json.NewDecoder(socket)
	var start startRequest
	if err := errors.Join(becomeSubreaper(), messages.Decode(&start)); err != nil {
		return err
	}
	s := &supervision{reports: json.NewEncoder(socket), terminal: openTerminal(), killAfter: start.KillAfter, lease: noDeadline, leftoverDeadline: noDeadline}
	if start.Deadline != nil {
		s.lease = *start.Deadline
	}
	if monotonicNow() >= s.lease.TerminateAt {
		s.result.DeadlinePassed = true
	} else if err := s.startCommand(start, args); err != nil {
		return err
	}
	if s.commandPID != 0 {
		s.run(readRequests(messages))
	}
	s.report(&s.result)
	return nil
}

// CatchableSignals returns the given signals, without SIGHUP if it is ignored, as under nohup. The command then inherits that.
func CatchableSignals(all ...syscall.Signal) (signals []os.Signal) {
	for _, sig := range all {
		if sig != syscall.SIGHUP || !signal.Ignored(sig) {
			signals = append(signals, sig)
		}
	}
	return signals
}

// readRequests returns the wrapper's requests. The channel is closed when the wrapper has ended.
func readRequests(messages *json.Decoder) <-chan request {
	requests := make(chan request)
	go func() {
		defer close(requests)
		for {
			var r request
			if messages.Decode(&r) != nil {
				return
			}
			requests <- r
		}
	}()
	return requests
}

var noDeadline = deadline{TerminateAt: math.MaxInt64, KillAt: math.MaxInt64}

// supervision is the state of the supervisor process.
type supervision struct {
	commandPID int // the command's process id, which is also the id of its process group
	reports    *json.Encoder
	terminal   *terminal
	killAfter  time.Duration
	result     Result

	lease            deadline // set by the wrapper
	leftoverDeadline deadline // set when the command has exited

	exited          bool // the command's own process has ended
	groupTerminated bool // its process group was sent SIGTERM
	allTerminated   bool // so were the descendants outside of that group
}

// report ignores an error, which means that the wrapper is gone.
func (s *supervision) report(result *Result) { _ = s.reports.Encode(statusReport{result}) }

// startCommand starts the command. If the system refuses that, it sets result.StartError.
func (s *supervision) startCommand(start startRequest, args []string) error {
	attributes := commandAttributes()
	if start.Foreground {
		s.terminal.startInForeground(attributes)
	}
	pid, err := syscall.ForkExec(start.Path, args, &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}, Sys: attributes})
	// The supervisor is in the background, and changes the terminal's foreground. The command must not inherit this.
	signal.Ignore(syscall.SIGTTOU)
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		s.result.StartError = errno
		if attributes.Foreground {
			s.terminal.setForeground(s.terminal.wrapperGroup)
		}
		return nil
	}
	if err != nil {
		return err
	}
	s.commandPID = pid
	killGroupOnExit(pid)
	return nil
}

// childEvent is the end or the suspension of a child.
type childEvent struct {
	pid    int
	status syscall.WaitStatus
}

// reapChildren returns the events of all children, including adopted ones. The channel is closed when none is left.
func reapChildren() <-chan childEvent {
	events := make(chan childEvent)
	go func() {
		defer close(events)
		for {
			var status syscall.WaitStatus
			pid, err := syscall.Wait4(-1, &status, syscall.WUNTRACED, nil)
			switch {
			case err == nil:
				events <- childEvent{pid, status}
			case !errors.Is(err, syscall.EINTR):
				return
			}
		}
	}()
	return events
}

// pollInterval is how often SIGKILL is repeated, for processes that were forked meanwhile.
const pollInterval = 20 * time.Millisecond

// run returns when all of the command's processes have ended.
func (s *supervision) run(requests <-chan request) {
	children := reapChildren()
	timer := time.NewTimer(0)
	for children != nil || syscall.Kill(-s.commandPID, 0) == nil { // without a subreaper, the group outlives the children
		select {
		case event, open := <-children:
			if open {
				s.onChildEvent(event)
			} else {
				children = nil
			}
		case r, open := <-requests:
			if open {
				s.onRequest(r)
			} else {
				requests, s.lease = nil, deadline{}
				s.terminal.reclaimForeground(s.commandPID)
			}
		case <-timer.C:
			timer.Reset(s.enforceDeadlines())
			continue
		}
		timer.Reset(0)
	}
	s.terminal.reclaimForeground(s.commandPID)
}

func (s *supervision) onChildEvent(event childEvent) {
	switch {
	case event.pid != s.commandPID:
	case event.status.Stopped():
		s.terminal.onCommandStopped(s.commandPID, event.status.StopSignal())
	default:
		s.exited = true
		s.report(nil)
		s.result.ExitCode, s.result.HadTerminal = event.status.ExitStatus(), s.terminal.inForeground(s.commandPID)
		if event.status.Signaled() {
			s.result.Signal = event.status.Signal()
		}
		now := monotonicNow()
		s.leftoverDeadline = deadline{TerminateAt: now, KillAt: now + s.killAfter}
	}
}

func (s *supervision) onRequest(r request) {
	switch {
	case r.Deadline != nil && s.result.DeadlinePassed:
		s.lease.KillAt = min(s.lease.KillAt, r.Deadline.KillAt)
	case r.Deadline != nil:
		s.lease = *r.Deadline
	case r.Signal == syscall.SIGHUP || r.Signal == syscall.SIGUSR1 || r.Signal == syscall.SIGUSR2:
		if !s.exited {
			sendSignal(s.commandPID, r.Signal)
		}
	case r.Signal == syscall.SIGCONT:
		s.terminal.onWrapperContinued(s.commandPID)
		if monotonicNow() < s.lease.KillAt {
			sendSignal(-s.commandPID, r.Signal)
		}
	default:
		s.groupTerminated = s.groupTerminated || r.Signal == syscall.SIGTERM
		sendSignal(-s.commandPID, r.Signal)
	}
}

// enforceDeadlines sends the signals that are due, and returns the time until it has to be called again.
func (s *supervision) enforceDeadlines() time.Duration {
	now := monotonicNow()
	terminateAt, killAt := min(s.lease.TerminateAt, s.leftoverDeadline.TerminateAt), min(s.lease.KillAt, s.leftoverDeadline.KillAt)
	if now >= s.lease.TerminateAt && !s.exited {
		s.result.DeadlinePassed = true
	}
	switch {
	case now >= killAt:
		s.signalAll(syscall.SIGKILL, true)
		return pollInterval
	case now < terminateAt:
		return terminateAt - now
	case !s.allTerminated:
		s.signalAll(syscall.SIGTERM, !s.groupTerminated) // many programs take a second SIGTERM as an order to stop uncleanly
		s.signalAll(syscall.SIGCONT, true)
		s.allTerminated = true
	}
	return min(killAt-now, pollInterval)
}

// signalAll signals the descendants outside of the command's process group, and optionally that group.
func (s *supervision) signalAll(sig syscall.Signal, includeGroup bool) {
	if includeGroup {
		sendSignal(-s.commandPID, sig)
	}
	if !hasChildren() { // spares the usual end of a command the scan of all processes
		return
	}
	for _, p := range descendants(nil) {
		if p.group != s.commandPID {
			sendSignal(p.pid, sig)
		}
	}
}
