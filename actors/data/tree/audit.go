package tree

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/extensions"

	"troupe/actors/data/tree/responder"
)

// Auditor is an actor system extension that registers a callback for the outcome of every applied record.
type Auditor struct{ OnRecord responder.Audit }

var auditorID = extensions.NextExtensionID()

// ExtensionID implements extensions.Extension.
func (*Auditor) ExtensionID() extensions.ExtensionID { return auditorID }

// onStarted installs the callback of the actor system's Auditor, if any, and finds the session with the most
// ephemerals.
func (t *Tree) onStarted(c actor.Context) {
	var tell responder.Audit
	if a, ok := c.ActorSystem().Extensions.Get(auditorID).(*Auditor); ok {
		tell = a.OnRecord
	}
	t.SetAudit(tell)
	t.findLargest()
	t.warnOfLargeZnodes()
}
