package connection

import (
	"slices"

	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// A leader of an earlier release steps down without pausing writes, and drops those that are on their way to it. So that
// a rolling upgrade does not disconnect the writers of the other servers, a connection retains its unanswered writes
// under such a leader, and resubmits them to the next one.
//
// No write is applied twice. A server serves under a new leader only after it has applied all records of earlier epochs
// that will ever be committed. A write that is still unanswered then is not among them, and neither are the connection's
// later writes. This does not hold if the same server leads again: it may never have stepped down, and still commit the
// write. The connection is then closed.

// retainedWrites are a connection's unanswered writes. The flow window bounds and accounts for them.
//
// Invariant: records is a suffix of the writes that the connection has submitted.
type retainedWrites struct {
	records []schema.Record
	leader  wire.ServerID // where the records were last sent
}

// SetLeader sets the leader that the connection's writes go to. Call it before LeaderFound, and before the first write.
func (c *Conn) SetLeader(l sessions.LeaderInfo) { c.leader = l }

// retain keeps a write that is being submitted, if the leader may drop it.
func (c *Conn) retain(r *schema.Record) {
	if !c.leader.SkipsPause {
		c.retained = nil
		return
	}
	if c.retained == nil {
		c.retained = &retainedWrites{leader: c.leader.ID}
	}
	c.retained.records = append(c.retained.records, *r)
}

// OnReplies releases the retained writes that these replies answer. If a client reuses an xid, a write may be released
// early, and is then not resubmitted.
func (c *Conn) OnReplies(replies []wire.Reply) {
	w := c.retained
	if w == nil {
		return
	}
	for i := 0; i < len(replies) && len(w.records) > 0; i++ {
		if replies[i].Xid == w.records[0].Cxid {
			clear(w.records[:1])
			w.records = w.records[1:]
		}
	}
	if len(w.records) == 0 && c.state == Serving { // without a leader, only the tree's count proves that none is left
		c.retained = nil
	}
}

// areWritesRetained reports whether the last n writes are retained.
func (c *Conn) areWritesRetained(n int) bool {
	return c.retained != nil && len(c.retained.records) >= n
}

// resubmit sends the last n writes, which the lost leader has not committed, to the new leader.
func (c *Conn) resubmit(n int, do []Effect) []Effect {
	all := c.retained.records
	unanswered := slices.Clone(all[len(all)-n:])
	c.retained = nil
	for i := range unanswered {
		c.retain(&unanswered[i])
	}
	return append(do, &sessions.Submit{Requests: unanswered})
}
