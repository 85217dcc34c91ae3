package sigtarget

import (
	"testing"
	"time"

	"troupe/actors/actortest/transcript"
)

type driver struct{ machine *Machine }

func (d *driver) Step(now time.Duration, input any) any {
	switch in := input.(type) {
	case Config:
		d.machine = New(in)
		return nil
	case Received:
		in.ReceivedAt = now
		input = in
	}
	return d.machine.Step(now, input.(Event))
}

func TestTranscripts(t *testing.T) {
	transcript.Run(t, func() transcript.Driver { return &driver{New(Config{})} }, Config{}, Received{}, Observed{})
}
