package holder

import (
	"cmp"
	"testing"
	"time"

	"troupe/actors/actortest/transcript"
	"troupe/cmd/troupe/internal/wrapped/job"
)

// Granted starts a machine.
type Granted struct{ MinHold time.Duration }

type driver struct{ machine *Machine }

func (d *driver) Step(now time.Duration, input any) any {
	switch in := input.(type) {
	case Granted:
		d.machine = New(now + in.MinHold)
		return nil
	case Signalled:
		in.ReceivedAt = now
		input = in
	case Ended:
		in.GroupTerminatedAt = cmp.Or(in.GroupTerminatedAt, -job.Never)
		input = in
	}
	return d.machine.Step(now, input.(Event))
}

func TestTranscripts(t *testing.T) {
	transcript.Run(t, func() transcript.Driver { return &driver{} }, Granted{}, Signalled{}, Renewed{}, Lost{}, Ended{}, HoldOver{})
}
