// Package sequence refuses sequential creates before their parent's counter wraps. Recipes order children by their numbers,
// so a contender with a negative number would take a lock that is still held.
//
// Every release evaluates a committed create in the same way, and lets the counter wrap. So the leader decides before it
// proposes, and logs a refusal as a failed write. It has no tree: the tree reports the counters that are near their end,
// and the leader adds the creates and raises that the tree has not applied yet.
package sequence

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// High is the value from which a counter is near its end: 80 % of its range.
const High = math.MaxInt32 / 5 * 4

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
	raised    map[raiseKey]raise
	proposed  []reservation // in the order of their proposals
	committed []reservation
}

// reservation is a record that may advance high counters, and that no report includes yet.
type reservation struct {
	session wire.SessionID
	body    []byte
	parents []string  // one for each create
	raises  []string  // one for each RaiseVersions to High or more
	zxid    wire.Zxid // 0 until the record is committed
}

// raiseKey limits the effect of an unapplied RaiseVersions to its own session. The leader cannot check the permission for it,
// so any client could otherwise have the creates of all others refused.
type raiseKey struct {
	session wire.SessionID
	path    string
}

// raise sums up the reservations with one raiseKey.
type raise struct {
	next    int32
	pending int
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
		g.release(g.committed[0])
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
		oldest.body = nil
		oldest.zxid = r.Zxid
		g.committed = append(g.committed, oldest)
	}
}

// AwaitsReport reports whether the tree must report on the committed records, even if it has no high counter.
func (g *Guard) AwaitsReport() bool { return len(g.committed) > 0 }

// Filter must be called with all records that the leader proposes, in that order. It turns those that would wrap a counter
// into writes that fail with BadArguments.
func (g *Guard) Filter(records []schema.Record) {
	for i := range records {
		r := &records[i]
		mayRaise := r.Op == wire.OpMulti && bytes.Contains(r.Body, raiseOpcode) // far cheaper than decoding every multi
		if len(g.next) > 0 || len(g.raised) > 0 || mayRaise {
			g.filter(r)
		}
	}
}

var raiseOpcode = binary.BigEndian.AppendUint32(nil, uint32(wire.OpRaiseVersions))

func (g *Guard) filter(r *schema.Record) {
	if g.reserved == nil {
		g.reserved = make(map[string]int)
		g.raised = make(map[raiseKey]raise)
	}
	ops := operations(r)
	res := reservation{session: r.Session, body: r.Body}
	for i, op := range ops {
		switch op := op.(type) {
		case *wire.RaiseVersions:
			g.reserveRaise(&res, op)
		case *wire.Create:
			if !g.reserveCreate(&res, op) {
				g.release(res)
				refuse(r, len(ops), i)
				return
			}
		}
	}
	if len(res.parents) > 0 || len(res.raises) > 0 {
		g.proposed = append(g.proposed, res)
	}
}

func (g *Guard) reserveRaise(res *reservation, op *wire.RaiseVersions) {
	if op.NextSequence >= High {
		key := raiseKey{res.session, op.Path}
		g.raised[key] = raise{next: max(g.raised[key].next, op.NextSequence), pending: g.raised[key].pending + 1}
		res.raises = append(res.raises, op.Path)
	}
}

// reserveCreate returns false if the create would wrap a counter.
func (g *Guard) reserveCreate(res *reservation, create *wire.Create) bool {
	slash := strings.LastIndexByte(create.Path, '/')
	if slash < 0 {
		return true
	}
	parent := cmp.Or(create.Path[:slash], "/")
	reported, isReported := g.next[parent]
	if !isReported && len(g.raised) == 0 {
		return true
	}
	next := max(reported, g.raised[raiseKey{res.session, parent}].next)
	isExhausted := reported < 0 || int64(next)+int64(g.reserved[parent]) >= math.MaxInt32
	if isExhausted && create.Mode.Sequential() {
		return false
	}
	g.reserved[parent]++
	res.parents = append(res.parents, parent)
	return true
}

func (g *Guard) release(res reservation) {
	for _, parent := range res.parents {
		g.reserved[parent]--
		if g.reserved[parent] == 0 {
			delete(g.reserved, parent)
		}
	}
	for _, path := range res.raises {
		key := raiseKey{res.session, path}
		g.raised[key] = raise{next: g.raised[key].next, pending: g.raised[key].pending - 1}
		if g.raised[key].pending == 0 {
			delete(g.raised, key)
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
