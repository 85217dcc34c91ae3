package supervise

import "github.com/asynkron/protoactor-go/actor"

// EndOfTurn is a message that an actor sends itself, behind everything already in its mailbox. It lets the actor batch
// the output of those messages without a timer.
type EndOfTurn struct{}

// Turn schedules at most one EndOfTurn at a time.
type Turn struct{ asked bool }

// Await sends EndOfTurn to the actor, unless one is on its way already.
func (t *Turn) Await(c actor.Context) {
	if !t.asked {
		t.asked = true
		c.Send(c.Self(), EndOfTurn{})
	}
}

// Ended must be called when the actor receives EndOfTurn, so that Await can schedule the next one.
func (t *Turn) Ended() { t.asked = false }
