package tree

import (
	"iter"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
)

// scan is a query that may visit millions of watches or znodes. It runs in chunks, and neither reads nor writes wait for
// its end. So, as in ZooKeeper, its result is not a snapshot: what changes meanwhile may or may not be in it.
type scan struct {
	lists   responder.Lists // what the scan lists; 0 for any other query
	waiters []envelope      // the requests that share the result
	run     func(pause znode.YieldFunc) (result any)
}

// scanQueue runs one scan at a time, which bounds the memory of unfinished results.
type scanQueue struct {
	scans  []*scan                 // only the first can have started
	next   func() (struct{}, bool) // runs a chunk of the first scan; nil until that has started
	stop   func()
	result any
}

// scanAborted unwinds a scan whose actor is stopping.
type scanAborted struct{}

// onList queues a request for lists. It shares a scan for the same lists, unless that has started and would be stale.
func (t *Tree) onList(c actor.Context, m *GetStats) {
	waiter := envelope{message: m, from: t.sender}
	for i, s := range t.scans.scans {
		if i > 0 && s.lists == m.Lists {
			s.waiters = append(s.waiters, waiter)
			return
		}
	}
	t.queueScan(c, &scan{lists: m.Lists, waiters: []envelope{waiter},
		run: func(pause znode.YieldFunc) any { return t.List(m.Lists, pause) }})
}

func (t *Tree) onFindExpiredNodes(c actor.Context, m *responder.FindExpiredNodes) {
	t.queueScan(c, &scan{waiters: []envelope{{message: m, from: t.sender}},
		run: func(pause znode.YieldFunc) any { return t.FindExpiredNodes(m, pause) }})
}

func (t *Tree) queueScan(c actor.Context, s *scan) {
	t.scans.scans = append(t.scans.scans, s)
	if len(t.scans.scans) == 1 {
		t.runScanChunk(c)
	}
}

// runScanChunk must not be called while a record is partly applied.
func (t *Tree) runScanChunk(c actor.Context) {
	t.chunkBudget = 0
	if done := t.scans.step(); done != nil {
		for _, waiter := range done.waiters {
			c.Send(waiter.from, replyTo(waiter.message, t.scans.result))
		}
		t.scans.result = nil
	}
	if len(t.scans.scans) > 0 {
		c.Send(c.Self(), &continueScan{})
	}
}

// replyTo returns the reply to one of the requests that share a result.
func replyTo(request, result any) any {
	m, ok := request.(*GetStats)
	if !ok {
		return result
	}
	d := *result.(*responder.TreeStats)
	d.SessionExpiry = m.SessionExpiry
	d.LocalSessionExpiry = m.LocalSessionExpiry
	return &d
}

// step runs a chunk of the first scan. If that was its last, step removes the scan and returns it.
func (q *scanQueue) step() (done *scan) {
	first := q.scans[0]
	if q.next == nil {
		q.next, q.stop = iter.Pull(func(yield func(struct{}) bool) { q.result = runInChunks(first, yield) })
	}
	if _, more := q.next(); more {
		return nil
	}
	q.next = nil
	q.scans = slices.Delete(q.scans, 0, 1)
	return first
}

func runInChunks(s *scan, yield func(struct{}) bool) any {
	defer func() {
		if p := recover(); p != nil && p != (scanAborted{}) {
			panic(p)
		}
	}()
	budget := changesPerChunk
	return s.run(func(work int) {
		budget -= work
		if budget > 0 {
			return
		}
		budget = changesPerChunk
		if !yield(struct{}{}) {
			panic(scanAborted{})
		}
	})
}

func (q *scanQueue) abort() {
	if q.next != nil {
		q.stop()
	}
}
