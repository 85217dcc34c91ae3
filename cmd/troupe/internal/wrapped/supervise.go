package wrapped

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// clockCheckInterval limits every wait for a deadline, because timers do not count the time of a suspended machine.
const clockCheckInterval = 100 * time.Millisecond

func isInvoked() bool { return len(os.Args) == 2 && os.Args[0] == programName }

// The supervisor stays on the main thread. The command gets its parent-death signal when the thread that started it ends.
// Linux also prefers that thread for a signal, so the handler has run before the supervisor looks for one.
func init() {
	if isInvoked() {
		runtime.LockOSThread()
	}
}

// RunIfInvoked makes this process a supervisor, and exits, if Start has started it. Call it first in main.
func RunIfInvoked() {
	if !isInvoked() {
		return
	}
	if err := supervise(os.Args[1]); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", programName, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func supervise(descriptor string) error {
	// The supervisor starts in the caller's process group, and a service manager signals every process of a unit. Neither
	// may end or suspend it.
	fatal := []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGABRT}
	own := make(chan os.Signal, 64)
	signal.Notify(own, fatal...)
	signal.Notify(make(chan os.Signal, 1), slices.Concat(suspendSignals, []os.Signal{syscall.SIGPIPE})...)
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
	start.GroupKiller.closeOnExec()
	for _, sig := range start.IgnoredSignals {
		signal.Ignore(sig)
	}
	s := newSupervision(start, json.NewEncoder(socket), own)
	if err := s.perform(job.Ready{Interrupt: cmp.Or(start.Interrupt, s.takeInterrupt())}); err != nil {
		return err
	}
	if err := s.run(readRequests(messages)); err != nil {
		return err
	}
	start.GroupKiller.disarm()
	s.notes.Flush()
	s.result.SupervisorTerminated = slices.Contains(s.takeOwnSignals(), syscall.SIGTERM)
	s.report(statusReport{Result: s.result})
	return nil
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

// supervision drives a job.Machine.
type supervision struct {
	machine     *job.Machine
	options     startRequest
	reports     *json.Encoder
	notes       *Notes
	ownSignals  <-chan os.Signal
	callerGroup int
	mainPID     int     // 0 unless the command's own process runs
	result      *Result // nil until all processes have ended
}

func newSupervision(start startRequest, reports *json.Encoder, ownSignals <-chan os.Signal) *supervision {
	config := job.Config{Options: start.Options.Options, Deadline: job.NoDeadline,
		CallerGroup: syscall.Getpgrp(), CallerSession: ownSession(), CannotList: !canListProcesses()}
	if start.Deadline != nil {
		config.Deadline = *start.Deadline
	}
	return &supervision{machine: job.New(config), options: start, reports: reports, notes: StartNotes(start.Name),
		ownSignals: ownSignals, callerGroup: config.CallerGroup}
}

// report ignores an error, which means that the wrapper is gone.
func (s *supervision) report(r statusReport) { _ = s.reports.Encode(r) }

// takeOwnSignals returns the signals that this process has got since the last call, except those that the command ignores.
func (s *supervision) takeOwnSignals() (signals []syscall.Signal) {
	// Stop waits until the runtime has passed on the signals that it has handled.
	barrier := make(chan os.Signal, 1)
	signal.Notify(barrier, syscall.SIGCHLD)
	signal.Stop(barrier)
	for len(s.ownSignals) > 0 {
		if sig := (<-s.ownSignals).(syscall.Signal); !slices.Contains(s.options.IgnoredSignals, sig) {
			signals = append(signals, sig)
		}
	}
	return signals
}

// takeInterrupt returns the first of takeOwnSignals, or 0.
func (s *supervision) takeInterrupt() syscall.Signal { return cmp.Or(s.takeOwnSignals()...) }

// childEvent is the end of a child.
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
			pid, err := syscall.Wait4(-1, &status, 0, nil)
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

// run returns when all of the command's processes have ended.
func (s *supervision) run(requests <-chan request) (err error) {
	children := reapChildren()
	timer := time.NewTimer(0)
	for s.result == nil && err == nil {
		timer.Reset(min(s.machine.ListAt()-Now(), clockCheckInterval))
		select {
		case child, open := <-children:
			if !open {
				children = nil
				err = s.perform(job.ChildrenGone{})
			} else if child.pid == s.mainPID {
				s.mainPID = 0
				err = s.perform(exitOf(child.status))
			}
		case r, open := <-requests:
			switch {
			case !open:
				requests = nil
				err = s.perform(job.WrapperDied{})
			case r.Deadline != nil:
				err = s.perform(job.DeadlineSet{Deadline: *r.Deadline})
			default:
				main := s.mainProcess()
				err = s.perform(job.Signalled{Signal: r.Signal, MainLeftGroup: main.Group != s.callerGroup, MainRefuses: main.Refuses})
			}
		case <-timer.C:
			if Now() >= s.machine.ListAt() {
				err = s.perform(s.list())
			}
		}
	}
	return err
}

func (s *supervision) perform(event job.Event) error {
	for _, effect := range s.machine.Step(Now(), event) {
		switch e := effect.(type) {
		case job.Start:
			return s.startCommand()
		case job.Send:
			sendSignal(e.PID, e.Signal)
		case job.Note:
			s.notes.Printf("%s", e.Text)
		case job.ReportExit:
			s.report(statusReport{SparesDaemons: e.SparesDaemons})
		case job.Finish:
			s.result = &Result{Result: e.Result}
		}
	}
	return nil
}

func exitOf(status syscall.WaitStatus) job.MainExited {
	if status.Signaled() {
		return job.MainExited{Signal: status.Signal()}
	}
	return job.MainExited{ExitCode: status.ExitStatus()}
}

// mainProcess describes the command's own process without the help of /proc.
func (s *supervision) mainProcess() job.Process {
	main := job.Process{PID: s.mainPID, Group: s.callerGroup, Name: string(s.options.Executable)}
	if s.mainPID == 0 {
		return main
	}
	if group, err := syscall.Getpgid(s.mainPID); err == nil {
		main.Group = group
	}
	main.Refuses = refusesSignals(s.mainPID)
	return main
}

func (s *supervision) list() job.Listed {
	all := descendants(nil)
	if s.mainPID != 0 && !slices.ContainsFunc(all, func(p job.Process) bool { return p.PID == s.mainPID }) { // /proc may hide it
		all = slices.Insert(all, 0, s.mainProcess())
	}
	return job.Listed{Processes: all, HasChildren: hasRunningChildren()}
}
