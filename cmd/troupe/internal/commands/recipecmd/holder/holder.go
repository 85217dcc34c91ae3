// Package holder decides until when the command of "troupe lock" may run, and when the lock is released.
//
// It is a pure state machine. Its times are readings of one monotonic clock. The transcripts in testdata show each rule.
package holder

import (
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// Lease says until when nobody else can be granted the lock.
type Lease struct{ End, SessionTimeout time.Duration }

// Deadline returns when the command is stopped unless the lease is renewed. SIGTERM comes when the lock's context is
// cancelled, and SIGKILL leaves a tenth of the session timeout for the processes to die.
func (l Lease) Deadline() job.Deadline {
	return job.Deadline{TerminateAt: l.End - l.SessionTimeout/4, KillAt: l.End - l.SessionTimeout/10}
}

// Event is an input of the Machine.
type Event interface{ event() }

type (
	// Signalled is a signal that the wrapper has received.
	Signalled struct{ job.Signal }
	// Renewed reports that the ensemble has confirmed the session.
	Renewed struct{ Lease }
	// Lost reports that the lease is about to end, or that the lock's znode or the session was removed.
	Lost struct{ Lease }
	// Ended reports that all of the command's processes have ended. Result is zero if the wrapper has failed.
	Ended struct {
		job.Result
		// GroupTerminatedAt is when the process group has last got SIGTERM, or -job.Never.
		GroupTerminatedAt time.Duration
		// SupervisorTerminated is set if SIGTERM has also reached the supervisor, which is outside of the group.
		SupervisorTerminated bool
	}
	// HoldOver answers Hold.
	HoldOver struct{}
)

func (Signalled) event() {}
func (Renewed) event()   {}
func (Lost) event()      {}
func (Ended) event()     {}
func (HoldOver) event()  {}

// Effect is an output of the Machine.
type Effect interface{ effect() }

type (
	// Forward passes a signal to the supervisor.
	Forward struct{ job.Signal }
	// SetDeadline passes a deadline to the supervisor. Lost is set for the last one.
	SetDeadline struct {
		job.Deadline
		Lost bool
	}
	// Hold keeps the lock without a command. DespiteSignal is set if somebody may expect the wrapper to exit.
	Hold struct {
		For           time.Duration
		DespiteSignal bool
	}
	// Release is the last effect. LostEarly is set if the lock was lost during a Hold.
	Release struct{ LostEarly bool }
)

func (Forward) effect()     {}
func (SetDeadline) effect() {}
func (Hold) effect()        {}
func (Release) effect()     {}

// Machine holds one lock, from the start of its command.
type Machine struct {
	holdUntil time.Duration
	// ownSignalsUntil is the time until which SIGTERM to the group may be the command's own.
	ownSignalsUntil time.Duration

	askedToStop bool
	lost        bool
	ended       bool
}

// New returns a Machine that holds the lock at least until the given time, which is that of --min-hold.
func New(holdUntil time.Duration) *Machine {
	return &Machine{holdUntil: holdUntil, ownSignalsUntil: job.Never}
}

// Step handles an event, and returns its effects.
func (m *Machine) Step(now time.Duration, event Event) []Effect {
	switch e := event.(type) {
	case Signalled:
		return m.onSignal(e.Signal)
	case Renewed:
		if !m.lost && !m.ended {
			return []Effect{SetDeadline{Deadline: e.Deadline()}}
		}
	case Lost:
		return m.onLost(now, e.Deadline())
	case Ended:
		return m.onEnded(now, e)
	case HoldOver:
		return []Effect{Release{}}
	}
	return nil
}

func (m *Machine) onSignal(sig job.Signal) []Effect {
	// A script that ends its background jobs with "kill 0" cannot be told from another sender. Holding the lock for too long
	// does less harm than running the job twice.
	mayBeOwn := sig.ToGroup && sig.Number == syscall.SIGTERM && sig.ReceivedAt < m.ownSignalsUntil
	if sig.AsksToStop() && !mayBeOwn {
		m.askedToStop = true
	}
	switch {
	case !m.ended:
		return []Effect{Forward{sig}}
	case m.askedToStop:
		return []Effect{Release{}}
	}
	return nil
}

func (m *Machine) onLost(now time.Duration, deadline job.Deadline) []Effect {
	m.lost = true
	if m.ended {
		return []Effect{Release{LostEarly: true}}
	}
	if early := deadline.TerminateAt - now; early > 0 { // the znode or the session was removed
		deadline = job.Deadline{TerminateAt: now, KillAt: deadline.KillAt - early}
	}
	return []Effect{SetDeadline{Deadline: deadline, Lost: true}}
}

func (m *Machine) onEnded(now time.Duration, e Ended) []Effect {
	m.ended = true
	m.ownSignalsUntil = e.GroupTerminatedAt + job.ExitMargin
	hasRun := e.Started && !e.DeadlinePassed
	interrupted := m.askedToStop || e.SupervisorTerminated || e.Signal == syscall.SIGINT
	switch {
	case !hasRun, interrupted, now >= m.holdUntil:
		return []Effect{Release{}}
	case m.lost:
		return []Effect{Release{LostEarly: true}}
	}
	return []Effect{Hold{For: m.holdUntil - now, DespiteSignal: e.GroupTerminatedAt > -job.Never}}
}
