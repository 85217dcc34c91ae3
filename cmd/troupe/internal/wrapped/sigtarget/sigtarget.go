// Package sigtarget decides whether a signal was sent to a wrapper alone, or to its whole process group.
//
// It is a pure state machine, which handles one signal at a time. It compares the wrapper's signals with those of the
// witness, an idle member of the group. The transcripts in testdata show each rule.
package sigtarget

import (
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/wrapped/job"
)

const (
	// mergeWindow is how far apart two deliveries of a signal may be, and still count as one signal to the group. timeout(1)
	// signals its child and then its group, and systemd signals the processes of a unit one by one.
	mergeWindow = 100 * time.Millisecond
	// maxWitnessLead is how long before the wrapper the witness may have got a signal.
	maxWitnessLead = 2 * time.Second
)

// Event is an input of the Machine.
type Event interface{ event() }

type (
	// Received is the wrapper's next signal. It may follow only once no Observe is unanswered.
	Received struct{ job.Signal }
	// Observed answers Observe.
	Observed struct {
		Age            time.Duration // how long ago the witness was asked; it may have got the signal since
		SeenAt         time.Duration // when the witness has last got the signal, or -job.Never
		LeaderRunnable bool          // the wrapper's parent leads the group, and runs or waits for a CPU
		HasTerminal    bool
	}
)

func (Received) event() {}
func (Observed) event() {}

// Effect is an output of the Machine.
type Effect interface{ effect() }

type (
	// Observe asks the witness about the current signal, at the given time or at once.
	Observe struct{ At time.Duration }
	// Deliver passes on a signal whose ToGroup is known.
	Deliver struct{ job.Signal }
	// HangUpGroup sends SIGHUP and SIGCONT to the process group, as the kernel would after the exit of the session leader.
	HangUpGroup struct{}
)

func (Observe) effect()     {}
func (Deliver) effect()     {}
func (HangUpGroup) effect() {}

// Config is what a Machine knows at its start.
type Config struct {
	// StartedAt is when the wrapper began to catch all signals. The witness is older.
	StartedAt time.Duration
	// ControlsTerminal is set if the wrapper is the leader of a session with a terminal, as under "ssh -t".
	ControlsTerminal bool
}

// Machine classifies the signals of one wrapper.
type Machine struct {
	config  Config
	current job.Signal
	// attributedAt is when each signal was last attributed to the group.
	attributedAt map[syscall.Signal]time.Duration
}

// New returns a Machine that has seen no signal.
func New(c Config) *Machine {
	return &Machine{config: c, attributedAt: map[syscall.Signal]time.Duration{}}
}

// Step handles an event, and returns its effects.
func (m *Machine) Step(now time.Duration, event Event) []Effect {
	switch e := event.(type) {
	case Received:
		m.current = e.Signal
		return []Effect{Observe{}}
	case Observed:
		return m.onObserved(now, e)
	}
	return nil
}

func (m *Machine) onObserved(now time.Duration, e Observed) []Effect {
	sig := m.current
	askedAt := now - e.Age
	attributedAt, wasAttributed := m.attributedAt[sig.Number]
	isWitnessed := e.SeenAt > max(attributedAt, m.config.StartedAt, sig.ReceivedAt-maxWitnessLead)
	if isWitnessed { // also for a duplicate, so that it does not count for a later signal
		m.attributedAt[sig.Number] = now
	}
	switch {
	case wasAttributed && sig.ReceivedAt <= attributedAt+mergeWindow:
		return nil
	case isWitnessed:
		sig.ToGroup = true
		return []Effect{Deliver{sig}}
	case askedAt < sig.ReceivedAt+mergeWindow:
		return []Effect{Observe{At: sig.ReceivedAt + mergeWindow}}
	case e.LeaderRunnable && askedAt < sig.ReceivedAt+5*mergeWindow: // timeout(1) may wait for a CPU between its two signals
		return []Effect{Observe{At: now + mergeWindow/10}}
	case sig.Number == syscall.SIGHUP && m.config.ControlsTerminal && !e.HasTerminal:
		// A closed terminal signals only the session leader, and the group once that has exited. flock exits at once, but the
		// wrapper has to stay.
		m.config.ControlsTerminal = false
		if sig.Ignored {
			return nil
		}
		return []Effect{HangUpGroup{}}
	}
	return []Effect{Deliver{sig}}
}
