package connection

import (
	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// needsBarrier reports whether a request is a read that must wait for a read barrier.
func (c *Conn) needsBarrier(f *Frame) bool {
	if !c.limits.LinearizableReads || f.coveredByBarrier || f.Err != nil || f.Op.IsWrite() || f.Op.Access() != wire.AccessGranted {
		return false
	}
	switch f.Op {
	case wire.OpPing, wire.OpSync, wire.OpAuth, wire.OpSasl, wire.OpCloseSession, wire.OpWhoAmI:
		return false
	}
	// an unauthenticated read will be refused anyway, so it must not cost a quorum round trip
	return len(c.limits.RequiredAuthSchemes) == 0 || c.authenticated()
}

// startReadBarrier issues an internal sync, and queues the reads behind it. This is Raft's ReadIndex: a quorum confirms the
// leader after the reads have arrived, and the tree applies all that the leader had proposed by then. Pipelined reads
// share one barrier and its round trip. Like any sync, it is resent to the next leader after a failover.
func (c *Conn) startReadBarrier(waiting []Frame, b *batch) {
	for i := range waiting {
		waiting[i].coveredByBarrier = true
	}
	c.queue = waiting
	c.awaitLeader(&responder.Sync{Conn: c.id, Barrier: true}, b)
}
