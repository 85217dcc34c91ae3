package responder

import (
	"bytes"
	"iter"
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// chunker decides which records, dry runs and reads are too large for one step, and runs them in chunks, one at a time.
type chunker struct {
	tree        *znode.Tree
	chunkSize   int               // chunk size, in znodes; 0 disables chunking
	incremental *incrementalApply // the work in progress; nil if there is none
	dryRuns     []IncrementalDryRun
	longReads   []LongRead // reads of many znodes that are waiting to start
}

// incrementalApply is a large record that is being applied in chunks, so that reads are not blocked. Between chunks, reads
// see the tree as it was before the record. Its watch events are held back until it is complete.
type incrementalApply struct {
	record       *schema.Record
	digestBefore uint64 // the tree's digest before the record
	outcome      znode.Outcome
	next         func() (struct{}, bool) // runs the next chunk; returns false when the record is complete
	stop         func()                  // aborts applying the record
	withEvents   []*conn                 // connections whose watch events are held back until the record is complete
	blockedConns []*conn                 // connections whose requests wait for the end of the record; see waitsForRecord
}

// LongRead is a read that visits so many znodes that it runs in chunks. Later requests of its connection wait for it.
type LongRead struct {
	conn *conn
	pendingRead
}

// IncrementalDryRun is a DryRun that is evaluated in chunks, because its write may change many znodes.
type IncrementalDryRun struct{ *DryRun }

// removeRecursiveHeader is the encoded header of a removeRecursive operation in a multi. Searching for it avoids decoding the
// multi.
var removeRecursiveHeader = []byte{0, 0, byte(wire.OpRemoveRecursive >> 8), byte(wire.OpRemoveRecursive & 0xff), 0}

// waitsForRecord reports whether a request must wait until a record that is being applied in chunks is complete.
// Requests that check watches or set persistent ones must wait because the record may already have fired watches.
// Recursive lists and counts must wait because they would see the record half applied.
func waitsForRecord(q wire.Request) bool {
	switch q.(type) {
	case *wire.SetWatches, *wire.AddWatch, *wire.Watches, *wire.ListRecursive, *wire.GetAllChildrenNumber:
		return true
	}
	return false
}

// SetChunkSize sets the amount of work above which dry runs and reads are done in chunks. Call it before any other
// method.
func (ch *chunker) SetChunkSize(znodes int) { ch.chunkSize = znodes }

// TakeDryRuns removes and returns the queued dry runs that are large enough to be evaluated in chunks. For each, call
// BeginDryRun, and then RunNextChunk until it is done.
func (ch *chunker) TakeDryRuns() (due []IncrementalDryRun) {
	due, ch.dryRuns = ch.dryRuns, nil
	return due
}

// TakeLongReads returns the queued reads that visit many znodes and can start now. Each must run before the next record is
// applied: call BeginRead, and then RunNextChunk until it is done.
func (ch *chunker) TakeLongReads() (due []LongRead) {
	if ch.incremental != nil {
		return nil
	}
	due, ch.longReads = ch.longReads, nil
	return due
}

// HasPendingLongReads reports whether a read of many znodes is queued, and must run before the next record is applied.
func (ch *chunker) HasPendingLongReads() bool { return len(ch.longReads) > 0 && ch.incremental == nil }

// HasLongRead reports whether any of these reads visits so many znodes that it would run in chunks.
func (c *Responder) HasLongRead(m *Requests) bool {
	cn := c.table.conns[m.Conn]
	return cn != nil && slices.ContainsFunc(m.Items, func(it QueuedRequest) bool { return c.estimateVisits(cn, it.Request) > c.chunkSize })
}

// estimateVisits estimates how many znodes a read visits. It stops counting just above the chunk size.
func (ch *chunker) estimateVisits(cn *conn, q wire.Request) (znodes int) {
	switch q := q.(type) {
	case *wire.GetEphemerals:
		return ch.tree.EphemeralCount(cn.session)
	case *wire.ListRecursive:
		return ch.tree.CountSubtreeUpTo(q.Path, ch.chunkSize+1)
	case *wire.GetAllChildrenNumber:
		return ch.tree.CountSubtreeUpTo(q.Path, ch.chunkSize+1)
	case *wire.ListChildren:
		if q.Kind != wire.AllChildren || q.Stats || q.Data {
			_, children := ch.tree.Lookup(q.Path)
			return children
		}
	case *wire.MultiRead:
		for _, op := range q.Ops {
			znodes += ch.estimateVisits(cn, op)
			if znodes > ch.chunkSize {
				break
			}
		}
	}
	return znodes
}

// EstimateChanges estimates how many znodes a record changes, at least 1.
func (ch *chunker) EstimateChanges(r *schema.Record) int {
	const minOpBytes = 24 // size in bytes of the shortest possible operation in a multi
	switch r.Op {
	case wire.OpCloseSession:
		return max(1, ch.tree.EphemeralCount(r.Session))
	case wire.OpMulti:
		return max(1, len(r.Body)/minOpBytes+ch.countRemovals(r))
	case wire.OpRemoveRecursive:
		return max(1, ch.countRemovals(r))
	}
	return 1
}

// countRemovals counts the znodes that a record removes recursively. It stops counting just above the chunk size.
func (ch *chunker) countRemovals(r *schema.Record) (znodes int) {
	if r.Op == wire.OpMulti && !bytes.Contains(r.Body, removeRecursiveHeader) {
		return 0
	}
	q, _ := r.DecodedRequest() // a malformed request removes nothing
	all := []wire.Request{q}
	if m, ok := q.(*wire.Multi); ok {
		all = m.Ops
	}
	for _, op := range all {
		if one, ok := op.(*wire.RemoveRecursive); ok && znodes <= ch.chunkSize {
			znodes += min(int(one.Limit), ch.tree.CountSubtreeUpTo(one.Path, ch.chunkSize+1))
		}
	}
	return znodes
}

func (ch *chunker) startIncremental(r *schema.Record, slice int, do func(znode.YieldFunc) znode.Outcome) {
	s := &incrementalApply{record: r, digestBefore: ch.tree.Digest()}
	s.next, s.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if p := recover(); p != nil && p != (znode.EvaluationAborted{}) {
				panic(p)
			}
		}()
		left := slice
		s.outcome = do(func(work int) {
			left -= work
			if left > 0 {
				return
			}
			left = slice
			if !yield(struct{}{}) {
				panic(znode.EvaluationAborted{})
			}
		})
	})
	ch.incremental = s
}

// RunNextChunk runs the next chunk of the large record, dry run or read in progress. After the last chunk, it returns
// the outcome and true.
func (ch *chunker) RunNextChunk() (out znode.Outcome, done bool) {
	s := ch.incremental
	if _, more := s.next(); more {
		return out, false
	}
	return s.outcome, true
}

// InProgress reports whether a record is being applied in chunks.
func (ch *chunker) InProgress() bool { return ch.incremental != nil }

// AbortChunkedApply aborts a record that is being applied in chunks. The Responder and its tree are unusable afterwards.
func (ch *chunker) AbortChunkedApply() {
	if ch.incremental != nil {
		ch.incremental.stop()
	}
}

// mustWait reports whether a read must wait for an earlier request of its connection, or for a record that is being
// applied in chunks. In the second case, it registers the connection to be resumed afterwards.
func (ch *chunker) mustWait(cn *conn, it *QueuedRequest) bool {
	if it.PrecedingWrites > cn.done || cn.longReadInProgress {
		return true
	}
	if ch.incremental == nil || !waitsForRecord(it.Request) {
		return false
	}
	ch.incremental.blockedConns = append(ch.incremental.blockedConns, cn)
	return true
}
