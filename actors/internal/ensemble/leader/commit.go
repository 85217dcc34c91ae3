package leader

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/data/tree"
	"troupe/actors/protoactor"
	"troupe/wire/schema"
)

// commit sends committed records to the tree actor, which applies them.
func (l *Leader) commit(c actor.Context, records []schema.Record) {
	l.clients.OnCommitted(records)
	l.sweep.onCommitted(records)
	l.sessions.Sequences.OnCommitted(records)
	m := &tree.Commit{Records: records, Leader: c.Self(), WantsReport: l.sessions.Sequences.AwaitsReport()}
	if l.writes.HasWritesInFlight() {
		m.ReplyTo = c.Self()
	}
	protoactor.SendNext(c, l.o.Tree, m)
}

// onApplied lets the fair scheduler release the writes that have waited for a commit to be applied.
func (l *Leader) onApplied(c actor.Context, m *tree.Applied) {
	if again := l.writes.OnApplied(m.Zxid, l.now()); again > 0 {
		self := c.Self()
		root := c.ActorSystem().Root
		time.AfterFunc(again, func() { root.Send(self, m) })
	}
	l.proceedQueued(c)
}
