package instance

import (
	"testing"
	"time"

	"troupe/actors/actortest/transcript"
	"troupe/cmd/troupe/internal/wrapped/job"
)

// Listens sets the ports that each later Tick reports.
type Listens Tick

type driver struct {
	machine *Machine
	tick    Tick
}

func (d *driver) Step(now time.Duration, input any) any {
	switch in := input.(type) {
	case Config:
		d.machine = New(now, in)
		return nil
	case Listens:
		d.tick = Tick(in)
		return nil
	case Signalled:
		in.ReceivedAt = now
		input = in
	}
	return d.machine.Step(now, input.(Event))
}

func (d *driver) Due() (time.Duration, any) {
	if d.machine == nil {
		return job.Never, nil
	}
	return d.machine.TickAt(), d.tick
}

func TestTranscripts(t *testing.T) {
	transcript.Run(t, func() transcript.Driver { return &driver{} },
		Config{}, Listens{}, Checked{}, Signalled{}, Removed{}, MainExited{}, Ended{})
}
