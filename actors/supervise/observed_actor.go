package supervise

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/protoactor"
)

// observedActor is an actor with an entry of its own in the Registry.
type observedActor struct {
	guardedActor
	meter    meter
	process  actor.Process
	stopping bool
}

// Receive implements actor.Actor.
func (o *observedActor) Receive(c actor.Context) {
	if o.stopping {
		defer stopLaterChildren(c, len(c.Children()))
	}
	message := c.Message()
	switch message.(type) {
	case *actor.Started:
		o.process, _ = c.ActorSystem().ProcessRegistry.GetLocal(c.Self().Id) // an actor is listed until it has stopped
		withRegistry(c, func(r *Registry) {
			r.add(&entry{source: o, name: o.guard.name, pid: c.Self().Id, parent: c.Parent().GetId()})
		})
	case *actor.Stopping:
		o.stopping = true
	case *actor.Stopped, *actor.Restarting:
		defer withRegistry(c, func(r *Registry) { r.remove(o) })
	}
	o.meter.begin(message)
	defer o.meter.end()
	o.guardedActor.Receive(c)
}

// stopLaterChildren stops the children that follow the first n. Proto.Actor stops an actor's children only once, and
// keeps delivering its messages until it has none. A child that is spawned meanwhile would keep it alive forever.
func stopLaterChildren(c actor.Context, n int) {
	for _, pid := range c.Children()[n:] {
		c.Stop(pid)
	}
}

func (o *observedActor) read(now time.Duration) reading {
	r := reading{at: now}
	o.meter.addTo(&r)
	return r
}

func (o *observedActor) size() (actors, queuedMessages int) {
	return 1, new(protoactor.MailboxProbe).QueueLength(o.process)
}
