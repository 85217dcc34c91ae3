package tree

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// envelope is a message that must be handled after all earlier records have been applied.
type envelope struct {
	message any
	from    *actor.PID
	applied int // if message is a Commit, the number of its records applied so far
}

// handleInOrder handles a message, or queues it while earlier records are still being applied in chunks. Ordinary client
// reads bypass this queue.
func (t *Tree) handleInOrder(c actor.Context, l envelope) {
	if len(t.deferred) > 0 {
		t.deferred = append(t.deferred, l)
		return
	}
	t.chunkBudget = changesPerChunk
	if !t.receiveInOrder(c, &l) {
		t.deferred = append(t.deferred, l)
		c.Send(c.Self(), &resumeDeferred{})
	}
}

// onRequests answers a batch of reads at once, unless it contains a LongRead (a read of many znodes). Such a batch, and
// later requests of its connection, queue behind the deferred messages. A pending LongRead runs before the next record,
// so without this queueing a client that repeats one could starve all writes.
func (t *Tree) onRequests(c actor.Context, m *responder.Requests) {
	if len(t.deferred) == 0 || t.deferredByConn[m.Conn] == 0 && !t.HasLongRead(m) {
		t.HandleRequests(m)
		return
	}
	t.deferredByConn[m.Conn]++
	t.handleInOrder(c, envelope{message: m})
}

// onDeferredReads answers a batch of reads that had to wait in the queue of deferred messages.
func (t *Tree) onDeferredReads(m *responder.Requests) {
	t.deferredByConn[m.Conn]--
	if t.deferredByConn[m.Conn] == 0 {
		delete(t.deferredByConn, m.Conn)
	}
	t.HandleRequests(m)
}

// resume processes deferred messages until the work budget of one chunk is spent, and reschedules itself if any remain.
func (t *Tree) resume(c actor.Context) {
	t.chunkBudget = changesPerChunk
	for done := true; done && len(t.deferred) > 0 && t.chunkBudget > 0; {
		done = t.receiveInOrder(c, &t.deferred[0])
		t.queueDryRuns()
		if done {
			t.flush(c, actor.Context.Send)
			t.deferred[0] = envelope{}
			t.deferred = t.deferred[1:]
		}
		done = t.queueLongReads() || done
	}
	if len(t.deferred) > 0 {
		c.Send(c.Self(), &resumeDeferred{})
		return
	}
	t.deferred = nil
}

// queueDryRuns queues the pending dry runs (local evaluations of large writes) directly behind the current message.
// They must run before any later CatchUp, after which the connection would repeat them.
func (t *Tree) queueDryRuns() {
	for i, trial := range t.TakeDryRuns() {
		t.deferred = slices.Insert(t.deferred, 1+i, envelope{message: trial})
	}
}

// queueLongReads queues the pending long reads ahead of all deferred messages, including the rest of a Commit, because
// each must see the tree before the next record is applied. It reports whether there were any.
func (t *Tree) queueLongReads() bool {
	reads := t.TakeLongReads()
	for i, l := range reads {
		t.deferred = slices.Insert(t.deferred, i, envelope{message: l})
	}
	return len(reads) > 0
}

// apply applies a small record at once, or the next chunk of a large one. done is false if chunks remain.
func (t *Tree) apply(r *schema.Record) (out znode.Outcome, done bool) {
	if !t.InProgress() {
		if r.Op == wire.OpCloseSession {
			t.recordSessionEnd(r)
		}
		work := t.EstimateChanges(r)
		t.chunkBudget -= work
		if work <= changesPerChunk || !t.CanApplyInChunks() {
			return t.Apply(r), true
		}
		t.BeginChunkedApply(r, changesPerChunk)
	}
	t.chunkBudget = 0
	return t.RunNextChunk()
}

// runDryRunChunk runs the next chunk of a dry run, which evaluates a large write without applying it.
func (t *Tree) runDryRunChunk(m responder.IncrementalDryRun) (done bool) {
	if !t.InProgress() {
		t.BeginDryRun(m, changesPerChunk)
	}
	t.chunkBudget = 0
	_, done = t.RunNextChunk()
	return done
}

// runLongReadChunk runs the next chunk of a read that visits many znodes, such as a recursive list.
func (t *Tree) runLongReadChunk(m responder.LongRead) (done bool) {
	if !t.InProgress() {
		t.BeginRead(m, changesPerChunk)
	}
	t.chunkBudget = 0
	_, done = t.RunNextChunk()
	return done
}

// respond sends m to the sender of the message that is being handled.
func (t *Tree) respond(c actor.Context, m any) { c.Send(t.sender, m) }
