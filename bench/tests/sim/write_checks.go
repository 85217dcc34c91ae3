package sim

import (
	"fmt"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// Each value that a client writes is its id and a counter, such as "3.17". The committed values alone therefore show a write
// that is doubled, reordered or late.

// sessionWrites is what the checker knows of one session's writes.
type sessionWrites struct {
	committed map[int]wire.Zxid // by the counter of the value
	highest   int               // the highest committed counter
	// The writes up to the counter settled were sent on earlier connections, and a later connection has been answered since.
	settled int
	// givenUpAt is when the client was told that the session has expired; 0 if it was not.
	givenUpAt time.Duration
	// forwardedBy has, for each counter, when the role that last forwarded the write began.
	forwardedBy map[int]time.Duration
}

func (c *globalHistory) writesOf(id wire.SessionID) *sessionWrites {
	if c.writes[id] == nil {
		c.writes[id] = &sessionWrites{committed: make(map[int]wire.Zxid), forwardedBy: make(map[int]time.Duration)}
	}
	return c.writes[id]
}

func valueOf(client, counter int) string { return fmt.Sprintf("%d.%d", client, counter) }

// counterOf returns the counter in the value that a record writes to a register.
func counterOf(r *schema.Record) (counter int, ok bool) {
	var value []byte
	request, _ := r.DecodedRequest() // other records have no value
	switch q := request.(type) {
	case *wire.SetData:
		value = q.Data
	case *wire.Create:
		value = q.Data
	}
	if len(value) == 0 || len(value) > 20 {
		return 0, false
	}
	var client int
	_, err := fmt.Sscanf(string(value), "%d.%d", &client, &counter)
	return counter, err == nil
}

// noteForwarded is called with the writes that a connection submits.
func (c *conn) noteForwarded(records []schema.Record) {
	for i := range records {
		if counter, ok := counterOf(&records[i]); ok {
			c.node.w.history.writesOf(records[i].Session).forwardedBy[counter] = c.node.roleBeganAt
		}
	}
}

// checkWrittenOnce is called when a record is first committed.
func (w *world) checkWrittenOnce(r *schema.Record, out znode.Outcome) {
	counter, ok := counterOf(r)
	if !ok || out.Err == wire.SessionExpired || w.apache != nil {
		return
	}
	s := w.history.writesOf(r.Session)
	switch earlier, isDoubled := s.committed[counter]; {
	case isDoubled:
		w.fail(ExactlyOnce, "session %v: write %d is doubled, at %v and at %v", r.Session, counter, earlier, r.Zxid)
	case counter < s.highest:
		w.fail(ExactlyOnce, "session %v: write %d is reordered behind write %d", r.Session, counter, s.highest)
	case counter <= s.settled:
		w.fail(ExactlyOnce, "session %v: write %d is late, since its client has read on a later connection", r.Session, counter)
	case s.givenUpAt != 0 && s.givenUpAt < s.forwardedBy[counter]:
		w.fail(ExactlyOnce, "session %v: write %d is late, since its client has been told of the session's expiry", r.Session, counter)
	}
	s.committed[counter] = r.Zxid
	s.highest = counter
}

// checkNothingIsLate is called when a client gets the reply to a read at zxid z. The reply must show all writes of the session's
// earlier connections that will ever be applied.
func (c *client) checkNothingIsLate(z wire.Zxid) {
	if !c.conn.ordersEarlierWrites() {
		return
	}
	s := c.w.history.writesOf(c.session)
	for counter := s.settled + 1; counter <= c.conn.earlierWrites; counter++ {
		if s.committed[counter] > z {
			c.w.fail(ExactlyOnce, "session %v: write %d is late, at %v, since a later connection has read at %v", c.session, counter, s.committed[counter], z)
		}
	}
	s.settled = c.conn.earlierWrites
}

// noteGivenUp is called when a client is told that its session has expired.
func (c *client) noteGivenUp() {
	if c.conn != nil && c.conn.ordersEarlierWrites() && c.conn.node.localEnabled {
		c.w.history.writesOf(c.session).givenUpAt = c.w.now
	}
}

// ordersEarlierWrites reports whether the promise about late writes applies to a client that has moved to this connection.
func (c *conn) ordersEarlierWrites() bool {
	return !c.readOnly && c.node.hasLeases()
}
