package responder

import (
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// Apply applies a committed record. Connections get the watch events first, then the reply,
// and then the answers to reads and syncs that waited for the record. If Evaluate panicked,
// which is a bug, the client gets SystemError.
func (c *Responder) Apply(r *schema.Record) znode.Outcome {
	txn, out := znode.Evaluate(c.tree, r)
	c.view.adoptFlags(r)
	c.apacheDigest.subtractOld(c.tree, &txn)
	c.events = c.tree.ApplyTxn(r, &txn, c.events[:0])
	c.apacheDigest.addNew(c.tree)
	for i := range c.events {
		e := &c.events[i]
		c.notifier.fire(e, func(cn *conn) { c.notifier.notify(cn, e.Type, e.Path, r.Zxid) })
	}
	clear(c.events)
	if cap(c.events) > maxReusedEvents {
		c.events = nil
	}
	c.afterApply(r, &txn, &out)
	return out
}

// afterApply does the bookkeeping after a record is applied: it updates the digest history and the audit log, replies to
// the client, and answers the requests that waited for this zxid. The caller fires the record's own watch events.
func (c *Responder) afterApply(r *schema.Record, txn *znode.Txn, out *znode.Outcome) {
	c.notifier.fireKeeperFeatureWatches(r)
	c.reader.dropSharedList(txn)
	c.digests.record(r.Zxid, c.tree.Digest())
	c.audit.recordTxn(c.recordForAudit(r), txn, out)
	if txn.OpenedSession != nil {
		c.sessionRequests.onCreated(r, txn.OpenedSession)
	}
	if cn := c.table.connBySession[r.Session]; cn != nil {
		c.answerWrite(cn, r, *out)
	}
	c.answerAwaiting()
}

// maxReusedEvents is the largest event buffer that is reused for the next record. Closing a session can fire a million
// events.
const maxReusedEvents = 1 << 10

// answerWrite sends the outcome of a record to the connection of its session.
func (c *Responder) answerWrite(cn *conn, r *schema.Record, out znode.Outcome) {
	mine := cn.generation == r.SessionGeneration
	switch {
	case r.Op == wire.OpCreateSession && cn.isLocalSession && mine: // the local session has been upgraded to a global one
		cn.isLocalSession = false
		return
	case r.Op == wire.OpCreateSession && mine:
		if cn.state == connCreatingSession {
			s, _ := c.tree.Session(r.Session)
			c.table.markAttached(cn, s)
			cn.sendAttached.IsSole = true // the record has ended any older connection, like a claim
		}
		return
	case mine && r.IsSessionClaim():
		cn.writes++
		c.table.markHasOutput(cn)
		c.onWriteAnswered(cn)
	case mine:
		cn.writes++
		c.opCounters.operations.addWrite(r.Op, out.Err)
		c.noteWrite(cn, r, &out)
		if cn.clickHouse() {
			out = c.view.outcomeForClickHouse(r, out)
		}
		c.table.reply(cn, wire.Reply{Xid: r.Cxid, Zxid: r.Zxid, Err: out.Err, Body: out.Body})
		c.onWriteAnswered(cn)
	}
	switch {
	case c.table.connBySession[r.Session] != cn:
	case r.Op == wire.OpCloseSession && mine:
		c.table.endConn(cn, EndSessionClosed, "closed by the client")
	case r.Op == wire.OpCloseSession:
		c.table.endConn(cn, EndSessionExpired, "session expired")
	case r.SessionGeneration > cn.generation:
		c.table.endConn(cn, EndSessionMoved, "session moved to another server")
	case cn.isLocalSession && r.AbandonsSession(cn.localPassword):
		cn.isAbandoned = true
	}
}

// answerCatchUp lets a connection go on under a new leader, unless its client has given it up.
func (c *Responder) answerCatchUp(m *CatchUp) {
	if cn := c.table.conns[m.Conn]; cn != nil && cn.isAbandoned {
		c.table.endConn(cn, EndSessionMoved, "session moved to another server")
		return
	}
	c.table.queueMessage(m.Conn, &CaughtUp{m.Round})
}

// AnswerWhenApplied answers a Sync, Revalidate, DryRun or CatchUp as soon as its zxid has been applied.
func (c *Responder) AnswerWhenApplied(m *AwaitZxid) {
	c.waiting = append(c.waiting, *m)
	c.answerAwaiting()
}

// answerAwaiting answers the queued syncs, session revalidations and dry runs whose zxid has now been applied.
func (c *Responder) answerAwaiting() {
	n := 0
	for ; n < len(c.waiting) && c.waiting[n].Zxid <= c.tree.AppliedZxid(); n++ {
		switch w := c.waiting[n].Request.(type) {
		case *Revalidate:
			v := c.validate(&w.Connect)
			v.Created = c.findCreatedSession(w.Conn)
			c.table.queueMessage(w.Conn, &v)
		case *CatchUp:
			c.answerCatchUp(w)
		case *Sync:
			if cn := c.table.conns[w.Conn]; cn != nil && w.Barrier {
				cn.syncs++
				c.table.markHasOutput(cn)
				c.onWriteAnswered(cn)
			} else if cn != nil {
				c.opCounters.operations.add(wire.OpSync)
				c.answerSync(cn, w.Xid, znode.Outcome{Body: &wire.PathReply{Path: w.Path}})
			}
		case *DryRun:
			if c.chunkSize > 0 && c.EstimateChanges(&w.Record) > c.chunkSize {
				c.dryRuns = append(c.dryRuns, IncrementalDryRun{w})
			} else {
				c.dryRun(w, nil)
			}
		}
	}
	clear(c.waiting[:n])
	c.waiting = c.waiting[n:]
	if len(c.waiting) == 0 {
		c.waiting = nil
	}
}

func (c *Responder) answerSync(cn *conn, xid wire.Xid, out znode.Outcome) {
	cn.syncs++
	c.table.reply(cn, wire.Reply{Xid: xid, Zxid: c.tree.AppliedZxid(), Err: out.Err, Body: out.Body})
	c.onWriteAnswered(cn)
}

// dryRun evaluates a write without applying it. If the write would change nothing, this server replies to the client
// directly; otherwise the connection has to propose the write to the leader. A failing write is proposed too unless the
// cluster version is the latest, since the leader may apply newer rules. The memory-full flag is ignored, because only
// the leader knows its current value.
func (c *Responder) dryRun(w *DryRun, pause znode.YieldFunc) {
	cn := c.table.conns[w.Conn]
	if cn == nil {
		return
	}
	r := w.Record
	// set the flags and the version as the leader would
	r.Flags, r.ClusterVersion = c.view.flags&^schema.FlagMemoryFull|r.Flags&schema.PerConnectionFlags(c.tree.ClusterVersion()), c.tree.ClusterVersion()
	txn, out := c.tree.EvaluateIncrementally(&r, pause)
	final := out.Err == wire.OK || r.ClusterVersion >= schema.MaxClusterVersion
	if len(txn.Changes)+len(txn.DeferredRemovals) == 0 && out.Panic == nil && final {
		c.audit.recordTxn(&r, &txn, &out)
		c.opCounters.operations.addWrite(r.Op, out.Err)
		c.noteWrite(cn, &r, &out)
		c.answerSync(cn, r.Cxid, out)
		return
	}
	cn.needsProposal = true
	c.table.markHasOutput(cn)
	c.onWriteAnswered(cn)
}
