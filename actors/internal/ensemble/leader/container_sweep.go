package leader

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/inject"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// containerSweep is the progress of a sweep for expired containers and TTL nodes. Sweeps must not overlap: the tree finds
// the same nodes until it has got the commits of their deletions.
//
// Zab drops a request only when the leadership ends. The next leader starts without this state, so it retries the deletion.
type containerSweep struct {
	scanning bool // the tree has not answered FindExpiredNodes yet
	// uncommitted is the number of deletions that are submitted, but not committed. A zxid would not do, because requests
	// wait without one during a reconfiguration or an epoch rollover.
	uncommitted int
}

func (s *containerSweep) onCommitted(records []schema.Record) {
	for i := 0; s.uncommitted > 0 && i < len(records); i++ {
		if records[i].Op == wire.OpDeleteContainer {
			s.uncommitted--
		}
	}
}

func (l *Leader) onSweepTime(c actor.Context) {
	l.sendAfter(c, l.o.ContainerCheckInterval, sweepDue{})
	if l.sweep.scanning || l.sweep.uncommitted > 0 {
		return
	}
	l.sweep.scanning = true
	c.Request(l.o.Tree, &responder.FindExpiredNodes{NowMillis: inject.ServerTime(c).UnixMilli(), Max: l.o.MaxContainersPerCheck,
		NeverUsedMillis: l.o.MaxNeverUsedInterval.Milliseconds()})
}

func (l *Leader) onReapable(c actor.Context, m *responder.ExpiredNodes) {
	records := make([]schema.Record, len(m.Nodes))
	for i := range m.Nodes {
		records[i] = sessions.NewInternalRecord(0, 0, &m.Nodes[i])
	}
	l.sweep.scanning = false
	l.sweep.uncommitted += len(records)
	l.submit(c, records)
}
