// Package sequence refuses sequential creates before their parent's counter wraps. Recipes order children by their numbers,
// so a contender with a negative number would take a lock that is still held.
//
// Every release evaluates a committed create in the same way, and lets the counter wrap. So the leader decides before it
// proposes, and logs a refusal as a failed write. It has no tree: the tree reports the counters that are near their end,
// and the leader adds the creates that the tree has not applied yet.
package sequence

import (
	"bytes"
	"cmp"
	"math"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// Counter is the number that a znode's next sequential child gets.
type Counter struct {
	Path string
	Next int32
}

// IsExhausted reports whether the znode can get no more sequential children. Other children let a counter wrap.
func (c Counter) IsExhausted() bool { return c.Next < 0 || c.Next == math.MaxInt32 }

// Report has the counters that are near their end, or have wrapped, in a tree that has applied Zxid.
type Report struct {
	Zxid       wire.Zxid
	Counters   []Counter
	IsComplete bool // otherwise the report lacks the counters that have not changed since the previous one
}

// Guard belongs to one leader. The zero value knows no counters.
type Guard struct {
	next      map[string]int32 // the reported counters, by path
	reserved  map[string]int   // how many children the reservations create, by parent
	proposed  []reservation    // in the order of their proposals
	committed []reservation
}

// reservation is a record that may advance reported counters, and that no report includes yet.
type reservation struct {
	session wire.SessionID
	body    []byte
	parents []string  // one for each create
	zxid    wire.Zxid // 0 until the record is committed
}

// OnReport takes the tree's report.
func (g *Guard) OnReport(r Report) {
	if r.IsComplete {
		g.next = nil
	}
	for _, c := range r.Counters {
		if g.next == nil {
			g.next = make(map[string]int32)
		}
		g.next[c.Path] = c.Next
	}
	for len(g.committed) > 0 && g.committed[0].zxid <= r.Zxid {
		g.release(g.committed[0].parents)
		g.committed[0] = reservation{}
		g.committed = g.committed[1:]
	}
}

// OnCommitted must be called with all committed records, before the tree reports on them.
func (g *Guard) OnCommitted(records []schema.Record) {
	for i := 0; i < len(records) && len(g.proposed) > 0; i++ {
		r, oldest := &records[i], g.proposed[0]
		if r.Session != oldest.session || !bytes.Equal(r.Body, oldest.body) {
			continue
		}
		g.proposed[0] = reservation{}
		g.proposed = g.proposed[1:]
		g.committed = append(g.committed, reservation{parents: oldest.parents, zxid: r.Zxid})
	}
}

// Filter must be called with all records that the leader proposes, in that order. It turns those that would wrap a counter
// into writes that fail with BadArguments.
func (g *Guard) Filter(records []schema.Record) {
	if len(g.next) == 0 {
		return
	}
	for i := range records {
		g.filter(&records[i])
	}
}

func (g *Guard) filter(r *schema.Record) {
	ops := operations(r)
	var parents []string
	for i, op := range ops {
		create, isCreate := op.(*wire.Create)
		if !isCreate {
			continue
		}
		slash := strings.LastIndexByte(create.Path, '/')
		if slash < 0 {
			continue
		}
		parent := cmp.Or(create.Path[:slash], "/")
		next, isReported := g.next[parent]
		if !isReported {
			continue
		}
		isExhausted := next < 0 || int64(next)+int64(g.reserved[parent]) >= math.MaxInt32
		if isExhausted && create.Mode.Sequential() {
			g.release(parents)
			refuse(r, len(ops), i)
			return
		}
		if g.reserved == nil {
			g.reserved = make(map[string]int)
		}
		g.reserved[parent]++
		parents = append(parents, parent)
	}
	if len(parents) > 0 {
		g.proposed = append(g.proposed, reservation{session: r.Session, body: r.Body, parents: parents})
	}
}

func (g *Guard) release(parents []string) {
	for _, parent := range parents {
		g.reserved[parent]--
		if g.reserved[parent] == 0 {
			delete(g.reserved, parent)
		}
	}
}

// operations returns the operations of a record. One that cannot be decoded creates nothing.
func operations(r *schema.Record) []wire.Request {
	request, err := r.DecodedRequest()
	if err != nil {
		return nil
	}
	if multi, isMulti := request.(*wire.Multi); isMulti {
		return multi.Ops
	}
	return []wire.Request{request}
}

// refuse makes a record fail at one of its operations.
func refuse(r *schema.Record, operations, failed int) {
	codes := make([]wire.ErrorCode, operations)
	codes[failed] = wire.BadArguments
	for i := failed + 1; i < operations; i++ {
		codes[i] = wire.RuntimeInconsistency
	}
	r.Body = schema.FailedWrite{Codes: codes, Multi: r.Op == wire.OpMulti}.Bytes()
	r.Op = wire.OpError
	r.Request = nil
}
