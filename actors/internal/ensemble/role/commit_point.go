package role

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/data/txlog"
	"troupe/wire"
)

// CommitPoint has the log store the commit point. Each record carries that of its predecessors, so the last write would
// otherwise look uncommitted after a crash, and could be dropped without a report.
type CommitPoint struct{ stored wire.Zxid }

// Store is called at each tick of a role that serves.
func (p *CommitPoint) Store(c actor.Context, log *actor.PID, committed wire.Zxid) {
	if committed > p.stored {
		p.stored = committed
		c.Send(log, &txlog.StoreCommitted{Zxid: committed})
	}
}
