// Package instance decides when the command of "troupe register" is registered, and when it gets a signal to stop.
//
// The entry exists while the instance is healthy, and is not stopping. This is a pure state machine. Its times are readings
// of one monotonic clock. The transcripts in testdata show each rule.
package instance

import (
	"fmt"
	"slices"
	"time"

	"troupe/cmd/troupe/internal/wrapped/job"
)

// maxFailures is how many checks in a row have to fail before a healthy instance counts as unhealthy.
const maxFailures = 3

// removalTimeout limits the wait for the servers to confirm the removal of the entry.
const removalTimeout = 2 * time.Second

// Event is an input of the Machine.
type Event interface{ event() }

type (
	// Checked is the result of one health check. Failure is empty if the check has passed.
	Checked struct{ Failure string }
	// Signalled is a signal that the wrapper has received.
	Signalled struct{ job.Signal }
	// Removed answers AwaitRemoval.
	Removed struct{ Confirmed bool }
	// MainExited reports the end of the command's own process.
	MainExited struct{}
	// Ended reports that all of the command's processes have ended.
	Ended struct{}
	// Tick is due at TickAt. It has the TCP ports on which the command's processes listen.
	Tick struct{ Ports []int }
)

func (Checked) event()    {}
func (Signalled) event()  {}
func (Removed) event()    {}
func (MainExited) event() {}
func (Ended) event()      {}
func (Tick) event()       {}

// Effect is an output of the Machine.
type Effect interface{ effect() }

type (
	// Register creates the entry, and then prints the announcement.
	Register struct{ Announcement string }
	// Deregister begins to remove the entry.
	Deregister struct{}
	// AwaitRemoval asks for Removed, once the entry is gone or the timeout has passed.
	AwaitRemoval struct{ Timeout time.Duration }
	// Forward passes a signal to the supervisor.
	Forward struct{ job.Signal }
	// StopChecks ends the health checks.
	StopChecks struct{}
	// Note is a line for standard error.
	Note struct{ Text string }
	// Finish is the last effect. The wrapper exits once the entry is gone or the timeout has passed.
	Finish struct{ Timeout time.Duration }
)

func (Register) effect()     {}
func (Deregister) effect()   {}
func (AwaitRemoval) effect() {}
func (Forward) effect()      {}
func (StopChecks) effect()   {}
func (Note) effect()         {}
func (Finish) effect()       {}

// Config is what a Machine knows at its start.
type Config struct {
	Registered bool // the entry exists already, because there is no health check
	Drain      time.Duration
	KillAfter  time.Duration
	// OutlivesMain is set if the instance may be a daemon that the command has started.
	OutlivesMain bool
}

type phase int

const (
	running  phase = iota
	draining       // the entry is being removed, and the command has not got the signal yet
	stopping       // the command has got the signal
)

// Machine follows one instance, from the start of its command.
type Machine struct {
	config  Config
	effects []Effect

	phase      phase
	stopSignal job.Signal // that the drain holds back
	failures   int        // of health checks, in a row
	ports      []int      // on which the instance listened before it got the signal

	leftAt        time.Duration // when the instance began to stop, or job.Never
	phaseEndsAt   time.Duration
	checkPortsAt  time.Duration
	portsInterval time.Duration

	healthy            bool
	registered         bool
	exited             bool // the command's own process has ended
	closedPortReported bool
}

// New returns the Machine of a command that has just started.
func New(now time.Duration, c Config) *Machine {
	return &Machine{config: c, healthy: c.Registered, registered: c.Registered,
		leftAt: job.Never, phaseEndsAt: job.Never, checkPortsAt: now + time.Second, portsInterval: time.Second}
}

// Step handles an event, and returns the effects in the order in which they have to be performed.
func (m *Machine) Step(now time.Duration, event Event) []Effect {
	m.effects = nil
	switch e := event.(type) {
	case Checked:
		m.onChecked(e.Failure)
	case Signalled:
		m.onSignal(now, e.Signal)
	case Removed:
		m.onRemoved(now, e.Confirmed)
	case MainExited:
		m.exited = true
		if !m.config.OutlivesMain {
			m.emit(StopChecks{})
			m.leave(now)
		}
	case Ended:
		m.leave(now)
		m.emit(Finish{Timeout: max(m.leftAt+removalTimeout-now, 0) + removalTimeout/4})
	case Tick:
		m.onTick(now, e.Ports)
	}
	return m.effects
}

// TickAt returns when the next Tick is due. That may be in the past.
func (m *Machine) TickAt() time.Duration { return min(m.phaseEndsAt, m.checkPortsAt) }

func (m *Machine) emit(e Effect) { m.effects = append(m.effects, e) }

func (m *Machine) notef(format string, args ...any) { m.emit(Note{fmt.Sprintf(format, args...)}) }

func (m *Machine) register(announcement string) {
	m.registered = true
	m.emit(Register{announcement})
}

func (m *Machine) deregister() {
	if m.registered {
		m.registered = false
		m.emit(Deregister{})
	}
}

// leave removes the entry of an instance that is stopping.
func (m *Machine) leave(now time.Duration) {
	m.leftAt = min(m.leftAt, now)
	m.deregister()
}

func (m *Machine) onChecked(failure string) {
	hasLeft := m.leftAt != job.Never
	if failure == "" {
		m.failures = 0
		m.healthy = true
		if !hasLeft && !m.registered {
			m.register("the health check passes; the instance is registered")
		}
		return
	}
	m.failures++
	if m.failures != maxFailures {
		return
	}
	m.healthy = false
	switch {
	case hasLeft:
	case m.registered:
		m.deregister()
		m.notef("the health check has failed %d times (%s); removing the entry", maxFailures, failure)
	default:
		m.notef("the health check does not pass yet (%s); the instance is not registered", failure)
	}
}

func (m *Machine) onSignal(now time.Duration, sig job.Signal) {
	if !sig.AsksToStop() {
		m.emit(Forward{sig})
		return
	}
	m.leave(now)
	if m.phase != running || sig.ToGroup { // the command has got a signal to the group already, so it is too late to drain
		m.forwardStopSignal(now, sig)
		return
	}
	m.phase = draining
	m.stopSignal = sig
	m.checkPortsAt = now
	m.emit(AwaitRemoval{removalTimeout})
}

// onRemoved starts the drain. If no server confirms the removal, the wait for that counts as draining, so that the command
// has time to stop before its service manager kills it.
func (m *Machine) onRemoved(now time.Duration, confirmed bool) {
	switch {
	case m.phase != draining:
	case confirmed:
		m.phaseEndsAt = now + m.config.Drain
	default:
		m.phaseEndsAt = m.stopSignal.ReceivedAt + m.config.Drain
	}
}

func (m *Machine) forwardStopSignal(now time.Duration, sig job.Signal) {
	m.phase = stopping
	m.phaseEndsAt = now + max(m.config.KillAfter, time.Second)
	m.emit(Forward{sig})
}

func (m *Machine) onTick(now time.Duration, ports []int) {
	// A signal to the process group leaves no time to look at the ports. They rarely change after the start.
	if m.phase != stopping {
		m.ports = ports
	}
	if now >= m.checkPortsAt {
		m.portsInterval = min(2*m.portsInterval, job.Never)
		m.checkPortsAt = now + m.portsInterval
	}
	switch {
	case now < m.phaseEndsAt:
	case m.phase == draining:
		m.forwardStopSignal(now, m.stopSignal)
	case m.exited:
		m.phaseEndsAt = job.Never
	default:
		m.onSurvival(now, ports)
	}
}

// onSurvival registers the instance again, unless it is still shutting down. A service that finishes its requests, which may
// take long, has closed its ports by now.
func (m *Machine) onSurvival(now time.Duration, listening []int) {
	if closed := slices.IndexFunc(m.ports, func(port int) bool { return !slices.Contains(listening, port) }); closed >= 0 {
		if !m.closedPortReported {
			m.notef("the command still runs after the signal, but has closed port %d; the instance is not registered again", m.ports[closed])
		}
		m.closedPortReported = true
		m.phaseEndsAt = now + time.Second
		return
	}
	m.phase = running
	m.phaseEndsAt = job.Never
	m.leftAt = job.Never
	m.closedPortReported = false
	if m.healthy {
		m.register("the command has survived the signal; the instance is registered again")
	} else {
		m.notef("the command has survived the signal; the instance is not registered until the health check passes")
	}
}
