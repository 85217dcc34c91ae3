// Package job decides which of a wrapped command's processes gets which signal when, and when the command has ended.
//
// It is a pure state machine, which the supervisor process drives. Its times are readings of one monotonic clock. The
// transcripts in testdata show each rule.
package job

import (
	"fmt"
	"slices"
	"syscall"
	"time"
)

const (
	// ExitMargin is how long after the exit of the main process the wrapper may still receive the signal to the group that has
	// caused that exit.
	ExitMargin = 500 * time.Millisecond
	// detachTime is the least grace period if daemons are kept. A daemon starts its session after its parent has exited.
	detachTime = time.Second
	// firstReachCheck is how long after the start the processes are first checked for one that cannot be signalled.
	firstReachCheck = 200 * time.Millisecond
	// slowExit is how long processes may take to end before the user is told who is being waited for.
	slowExit = 2 * time.Second
)

// Options say how a command is supervised.
type Options struct {
	// KeepDaemons exempts daemons once the main process has exited by itself: they are neither waited for nor stopped.
	KeepDaemons bool
	// Grace is how long the processes that the command leaves behind may run before they get SIGTERM.
	Grace time.Duration
	// KillAfter is the time from that SIGTERM to SIGKILL.
	KillAfter time.Duration
	// AnnounceWait reports on standard error which processes a long grace period waits for.
	AnnounceWait bool
}

// Config is what a Machine knows at its start.
type Config struct {
	Options
	Deadline      // of the lock, or NoDeadline
	CallerGroup   int
	CallerSession int
	CannotList    bool // the system shows no process but the main one
}

// Machine supervises one command.
type Machine struct {
	config  Config
	result  Result
	effects []Effect

	mainPID int
	missed  syscall.Signal // to the group, which the command may not have got

	lease Deadline // set by the wrapper
	grace Deadline // set when the main process has exited

	startedAt        time.Duration
	exitedAt         time.Duration
	checkReachAt     time.Duration // when to look for processes that cannot be signalled
	checkLeftoversAt time.Duration // when to look whether anything is left to wait for
	announceWaitAt   time.Duration
	firstKillAt      time.Duration
	nextKillAt       time.Duration

	exited          bool // the command's own process has ended
	childless       bool // the supervisor has reaped all of its children
	interrupted     bool // the main process has not ended, or will not end, by itself
	mainTerminated  bool // it was sent SIGTERM from outside
	groupTerminated bool // SIGTERM to the caller's group has ended the grace period
	stopping        bool // a deadline has passed
	sawOnlyDaemons  bool // in the last listing
}

// New returns a Machine that waits for Ready.
func New(c Config) *Machine {
	return &Machine{config: c, lease: c.Deadline, grace: NoDeadline,
		checkReachAt: Never, checkLeftoversAt: Never, announceWaitAt: Never, firstKillAt: Never}
}

// Step handles an event, and returns the effects in the order in which they have to be performed.
func (m *Machine) Step(now time.Duration, event Event) []Effect {
	m.effects = nil
	switch e := event.(type) {
	case Ready:
		m.onReady(now, e)
	case Started:
		m.onStarted(now, e)
	case Signalled:
		m.onSignal(now, e)
	case DeadlineSet:
		m.onDeadline(e.Deadline)
	case WrapperDied:
		m.lease = Deadline{}
	case MainExited:
		m.onMainExit(now, e)
	case ChildrenGone:
		m.childless = true
		m.checkLeftoversAt = now
	case Listed:
		m.onListed(now, e)
	}
	return m.effects
}

// ListAt returns when the next Listed is due. That may be in the past, or Never.
func (m *Machine) ListAt() time.Duration {
	switch {
	case m.missed != 0:
		return 0
	case m.stopping:
		return min(max(m.killAt(), m.nextKillAt), m.checkLeftoversAt)
	}
	return min(m.terminateAt(), m.checkLeftoversAt, m.checkReachAt, m.announceWaitAt)
}

func (m *Machine) terminateAt() time.Duration { return min(m.lease.TerminateAt, m.grace.TerminateAt) }
func (m *Machine) killAt() time.Duration      { return min(m.lease.KillAt, m.grace.KillAt) }

func (m *Machine) emit(e Effect) { m.effects = append(m.effects, e) }

func (m *Machine) notef(format string, args ...any) { m.emit(Note{fmt.Sprintf(format, args...)}) }

// sparesDaemons reports whether daemons are exempt. Until the main process has exited by itself, a process that looks like a
// daemon may be a step that it waits for.
func (m *Machine) sparesDaemons() bool { return m.config.KeepDaemons && m.exited && !m.interrupted }

func (m *Machine) onReady(now time.Duration, e Ready) {
	switch {
	case e.Interrupt != 0:
		m.emit(Finish{Result{Signal: e.Interrupt}})
	case now >= m.lease.TerminateAt:
		m.emit(Finish{Result{DeadlinePassed: true}})
	default:
		m.emit(Start{})
	}
}

func (m *Machine) onStarted(now time.Duration, e Started) {
	m.result.Started = true
	m.mainPID = e.PID
	m.missed = e.Interrupt
	m.startedAt = now
	if m.lease != NoDeadline {
		m.checkReachAt = now + firstReachCheck
	}
}

func (m *Machine) onDeadline(d Deadline) {
	if m.result.DeadlinePassed {
		m.lease.KillAt = min(m.lease.KillAt, d.KillAt)
	} else {
		m.lease = d
	}
}

func (m *Machine) onMainExit(now time.Duration, e MainExited) {
	m.exited = true
	m.exitedAt = now
	m.result.ExitCode = e.ExitCode
	m.result.Signal = e.Signal
	m.interrupted = m.interrupted || m.stopping || e.Signal != 0
	m.emit(ReportExit{SparesDaemons: m.sparesDaemons()})
	grace := min(m.config.Grace, Never)
	if m.sparesDaemons() {
		grace = max(grace, detachTime)
		m.checkLeftoversAt = now
	}
	m.endGraceAt(now + grace)
	if m.config.AnnounceWait {
		m.announceWaitAt = now + slowExit
	}
}

// endGraceAt brings the end of the grace period forward.
func (m *Machine) endGraceAt(at time.Duration) {
	at = min(at, m.grace.TerminateAt)
	m.grace = Deadline{TerminateAt: at, KillAt: at + min(m.config.KillAfter, Never)}
}

func (m *Machine) onSignal(now time.Duration, e Signalled) {
	if m.exited {
		m.onSignalAfterExit(now, e.Signal)
		return
	}
	m.interrupted = m.interrupted || e.interrupts()
	switch {
	case e.Number == syscall.SIGCONT && now >= m.lease.KillAt: // the command must not run for another moment
		return
	case !mainNeeds(e):
	case e.MainRefuses:
		m.notef("cannot pass on the signal %q to process %d: it runs as another user", e.Number, m.mainPID)
		return
	default:
		m.emit(Send{e.Number, m.mainPID})
	}
	m.mainTerminated = m.mainTerminated || e.Number == syscall.SIGTERM
}

func (m *Machine) onSignalAfterExit(now time.Duration, sig Signal) {
	mayHaveCausedExit := sig.ToGroup && sig.ReceivedAt < m.exitedAt+ExitMargin
	if mayHaveCausedExit {
		if sig.interrupts() && m.sparesDaemons() {
			m.interrupted = true
			m.emit(ReportExit{SparesDaemons: false})
		}
	} else if sig.AsksToStop() { // nothing else could end an unlimited grace period
		m.groupTerminated = sig.ToGroup && sig.Number == syscall.SIGTERM
		m.endGraceAt(now)
	}
}

// mainNeeds reports whether a signal has to be forwarded to the main process.
//
// A main process that has left the group, as timeout(1) does, misses the group's signals. It gets those that would end
// flock(1), because the caller waits for the wrapper: Ctrl-C would otherwise have no effect at all.
func mainNeeds(e Signalled) bool {
	if !e.ToGroup {
		return true
	}
	jobControl := []syscall.Signal{syscall.SIGWINCH, syscall.SIGCONT, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU}
	return e.MainLeftGroup && !slices.Contains(jobControl, e.Number)
}
