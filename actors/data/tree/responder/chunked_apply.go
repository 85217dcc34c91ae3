package responder

import (
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// CanApplyInChunks reports whether records may be applied in chunks. It is false while the ApacheDigest is tracked,
// because that digest needs each record's znodes both before and after the change.
func (c *Responder) CanApplyInChunks() bool { return c.apacheDigest == nil }

// BeginChunkedApply starts applying a committed record in chunks, each with about the given number of znode changes.
// Call RunNextChunk until it returns true. Meanwhile only HandleRequests, Connect, Detach, Authenticate and Flush may
// be called, and a checkpoint may continue.
func (c *Responder) BeginChunkedApply(r *schema.Record, chunkSize int) {
	c.startIncremental(r, chunkSize, func(pause znode.YieldFunc) znode.Outcome { return c.applyInChunks(r, pause) })
}

// BeginDryRun starts evaluating a large write in chunks, without applying it. The rules of BeginChunkedApply apply.
func (c *Responder) BeginDryRun(t IncrementalDryRun, chunkSize int) {
	c.startIncremental(&t.Record, chunkSize, func(pause znode.YieldFunc) (out znode.Outcome) {
		c.dryRun(t.DryRun, pause)
		c.finishChunked()
		return out
	})
}

// BeginRead starts answering a read of many znodes in chunks. The rules of BeginChunkedApply apply.
func (c *Responder) BeginRead(l LongRead, chunkSize int) {
	c.startIncremental(&schema.Record{}, chunkSize, func(pause znode.YieldFunc) (out znode.Outcome) {
		cn := l.conn
		if cn.state == connEnded {
			c.finishChunked()
			return out
		}
		if l.ChecksEphemerals { // the connection has sent nothing behind it
			c.table.queueMessage(cn.id, c.reader.checkEphemerals(cn, l.auth, pause))
			c.finishChunked()
			cn.longReadInProgress = false
			return out
		}
		body, code := c.reader.answer(cn, l.Request, l.auth, pause)
		c.finishChunked()
		cn.longReadInProgress = false
		if cn.state != connEnded {
			c.replyToRead(cn, l.Request, wire.Reply{Xid: l.Xid, Zxid: c.tree.AppliedZxid(), Err: code, Body: body}, l.auth)
			c.serveWaiting(cn)
		}
		return out
	})
}

// applyInChunks is like Apply, but calls pause between changes so that reads can be served. All effects of the record
// become visible at once, after the last pause.
func (c *Responder) applyInChunks(r *schema.Record, pause znode.YieldFunc) znode.Outcome {
	txn, out := c.tree.EvaluateIncrementally(r, pause)
	n := int32(0)
	c.tree.ApplyTxnIncrementally(r, &txn, pause, func(e *znode.Event) {
		n++
		c.notifier.fire(e, func(cn *conn) { c.notifier.holdEvent(cn, n, c.notifier.buildEvent(e.Type, e.Path, r.Zxid)) })
	})
	c.view.adoptFlags(r)
	for _, cn := range c.incremental.withEvents {
		if cn.state != connEnded {
			c.table.markHasOutput(cn)
			if len(cn.queue) == 0 { // avoid a copy: there may be a million events
				cn.queue = cn.heldEvents.events
			} else {
				cn.queue = append(cn.queue, cn.heldEvents.events...)
			}
		}
		cn.heldEvents = heldEvents{}
	}
	c.afterApply(r, &txn, &out)
	c.finishChunked()
	return out
}

// finishChunked cleans up after the last chunk of a large record or read, and answers the requests that waited for it.
func (c *Responder) finishChunked() {
	held := c.incremental.blockedConns
	c.incremental = nil
	for _, cn := range held {
		c.serveWaiting(cn)
	}
}
