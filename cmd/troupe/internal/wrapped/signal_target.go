package wrapped

import (
	"os"
	"syscall"
	"time"

	"troupe/cmd/troupe/internal/wrapped/job"
	"troupe/cmd/troupe/internal/wrapped/sigtarget"
)

// targetDetector drives a sigtarget.Machine.
type targetDetector struct {
	machine  *sigtarget.Machine
	witness  *Witness
	detected chan job.Signal
}

// detectOrigins passes on the signals that arrive on a channel, in their order, for as long as this process runs.
func detectOrigins(received <-chan os.Signal, witness *Witness) <-chan job.Signal {
	config := sigtarget.Config{StartedAt: Now(), ControlsTerminal: ownSession() == os.Getpid() && hasTerminal()}
	d := &targetDetector{machine: sigtarget.New(config), witness: witness, detected: make(chan job.Signal)}
	stamped := make(chan job.Signal, 256)
	go func() {
		for sig := range received {
			stamped <- stamp(sig.(syscall.Signal))
		}
	}()
	go func() {
		for sig := range stamped {
			d.perform(Now(), sig.Number, sigtarget.Received{Signal: sig})
		}
	}()
	return d.detected
}

func (d *targetDetector) perform(now time.Duration, sig syscall.Signal, event sigtarget.Event) {
	for _, effect := range d.machine.Step(now, event) {
		switch e := effect.(type) {
		case sigtarget.Observe:
			time.Sleep(e.At - Now())
			askedAt := Now()
			// The parent comes first: if it no longer runs, the witness has got all of its signals.
			observed := sigtarget.Observed{LeaderRunnable: os.Getppid() == syscall.Getpgrp() && isRunnable(os.Getppid())}
			observed.SeenAt = d.witness.LastSeen(sig)
			observed.HasTerminal = hasTerminal()
			answeredAt := Now()
			observed.Age = answeredAt - askedAt
			d.perform(answeredAt, sig, observed)
		case sigtarget.Deliver:
			d.detected <- e.Signal
		case sigtarget.HangUpGroup:
			sendSignal(0, syscall.SIGHUP)
			sendSignal(0, syscall.SIGCONT)
		}
	}
}
