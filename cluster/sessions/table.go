// Package sessions decides which connection owns a session, and when the session expires. The leader keeps both in
// memory only. A new leader collects the servers' connections and restarts every session's timeout, unless it
// was the previous leader too (deadlines.go).
//
// Each time a client connects to its session, the connection gets a generation: a fencing token made of an epoch and a
// counter. Only writes from the connection with the highest generation are proposed. So a write that was in flight when
// the client moved to another server cannot be ordered after what the client has sent there. Across leaders, a record
// in the log keeps that order: see schema.NewSessionClaim.
//
// The main types, driven by actors and by the simulator, are:
//
//	Leader            answers the session requests of all servers
//	Clients           handles a server's own clients, locally or through its Forwarder to the leader
//	Lease             lets a server answer a client only while its session cannot have expired
//	Local             holds the local sessions, which only their own server knows
//	ReadOnlySessions  holds the sessions of a server in read-only mode
//
// The package reads no clock: the caller passes the time as a monotonic duration and, for new session ids, also as
// wall-clock time.
package sessions

import (
	"math"
	"time"

	"troupe/cluster/internal/expiry"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Table is the session table: the live sessions, their expiry, and the connection that owns each.
type Table struct {
	// Invariant: each connection of a session has a higher generation than the session's earlier connections.

	epoch   wire.Epoch
	tracker *expiry.Tracker
	slack   func(timeout time.Duration) time.Duration
	// Invariant: the generation recorded for a session never decreases, and writes with a lower generation are
	// rejected.
	generations    map[wire.SessionID]schema.SessionGeneration // generation of the connection that owns each session
	lastGeneration schema.SessionGeneration                    // the last generation issued; the epoch is in the high 32 bits
	next           map[uint8]wire.SessionID                    // the next session id for each server id byte
	marker         wire.SessionID                              // the bits that every new session id has

	attachments    map[wire.SessionID]attachment
	justExpired    map[wire.SessionID]Expired // the sessions that removeEnded has last removed
	recentExpiries []recentExpiry             // oldest first
}

// New returns a Table for an epoch, holding the existing sessions with their timeouts in milliseconds. Tick must be
// called every tick. slack returns the grace period to add to a timeout: see TimeoutSlack.
func New(e wire.Epoch, existing map[wire.SessionID]int32, tick, now time.Duration, slack func(time.Duration) time.Duration) *Table {
	t := &Table{tracker: expiry.NewTracker(tick, now), slack: slack, generations: make(map[wire.SessionID]schema.SessionGeneration),
		next: make(map[uint8]wire.SessionID), attachments: make(map[wire.SessionID]attachment)}
	t.EnterEpoch(e)
	for id, timeout := range existing {
		t.track(id, timeout, now)
	}
	return t
}

// EnterEpoch makes later generations start from epoch e, so that they exceed all those of earlier epochs.
func (t *Table) EnterEpoch(e wire.Epoch) {
	t.epoch = e
	t.lastGeneration = max(t.lastGeneration, schema.SessionGeneration(uint64(e)<<32))
}

func (t *Table) track(id wire.SessionID, ms int32, now time.Duration) {
	t.restartTimeout(id, ms, now)
	t.attachments[id] = attachment{timeoutMillis: ms, host: wire.Nobody,
		longestMillis: max(ms, t.attachments[id].longestMillis)}
}

func (t *Table) restartTimeout(id wire.SessionID, ms int32, now time.Duration) {
	timeout := time.Duration(ms) * time.Millisecond
	t.tracker.Add(id, timeout+t.slack(timeout), now)
}

// RegisterConnection records a connection that a server already has. If a newer connection owns the session, it returns
// that connection's generation and false.
func (t *Table) RegisterConnection(a peermsg.AttachedSession, now time.Duration) (schema.SessionGeneration, bool) {
	switch have := t.generations[a.Session]; {
	case have > a.Generation:
		return have, false
	case have == a.Generation: // a restart at each rejoin would keep the session of a frozen client alive
		return have, true
	case !t.tracker.Has(a.Session):
		return a.Generation, true // the session has ended; the server will learn that from the log
	}
	t.generations[a.Session] = a.Generation
	if a.Timeout > 0 {
		// A later connection, at a server that has not joined, may have been given the longer timeout.
		longest := max(a.Timeout, t.attachments[a.Session].timeoutMillis)
		t.track(a.Session, longest, now)
		if a.Timeout < longest {
			reported := t.attachments[a.Session]
			reported.reportedMillis = a.Timeout
			t.attachments[a.Session] = reported
		}
	}
	return a.Generation, true
}

// Admit attaches a connection at the given server to session id, or to a new session if id is 0, and issues it a new
// generation. wall is the Unix time in milliseconds. If the session is closed or closing, Admit returns 0, 0.
func (t *Table) Admit(at wire.ServerID, id wire.SessionID, timeout int32, now time.Duration, wall int64) (wire.SessionID, schema.SessionGeneration) {
	if id != 0 && !t.tracker.Has(id) {
		return 0, 0
	}
	t.lastGeneration++
	if id == 0 {
		id = t.newSessionID(at, wall)
	}
	t.generations[id] = t.lastGeneration
	t.track(id, timeout, now)
	return id, t.lastGeneration
}

// newSessionID returns a new session id: the low byte of the server id, 40 bits of milliseconds, and a counter. The counter is
// seeded from the epoch, so that ids differ from earlier leaders' even with clock skew. Servers whose ids have the same
// low byte share a counter, and so never get the same session id.
func (t *Table) newSessionID(at wire.ServerID, wall int64) wire.SessionID {
	top := topByte(at)
	id, started := t.next[top]
	if !started {
		id = wire.SessionID(uint64(top)<<56 | uint64(wall)<<24>>8 | uint64(t.lastGeneration)>>32&0xff<<8)
	}
	for t.tracker.Has(id) || id == 0 || id == math.MinInt64 { // 0 means no session, and MinInt64 is the ephemeralOwner of containers
		id = (id + 1) | t.marker
	}
	t.next[top] = (id + 1) | t.marker
	return id
}

// topByte returns the first byte of a server's session ids. It is never 255, because clients take a znode whose
// ephemeralOwner begins with that byte for a TTL node.
func topByte(at wire.ServerID) uint8 { return min(uint8(at), 254) }

// AllowWrite reports whether a write may be proposed, which is so unless a newer connection owns its session. If the
// write closes the session, the session is removed from the table.
func (t *Table) AllowWrite(d *schema.Record) bool {
	if d.SessionGeneration < t.generations[d.Session] {
		return false
	}
	if d.Op == wire.OpCloseSession {
		t.tracker.Remove(d.Session)
		delete(t.generations, d.Session)
		delete(t.attachments, d.Session)
	}
	return true
}

// Touch restarts a session's timeout on client activity.
func (t *Table) Touch(id wire.SessionID, now time.Duration) { t.tracker.Touch(id, now) }

// Tick advances the clock, and removes and returns the expired sessions.
func (t *Table) Tick(now time.Duration) []wire.SessionID { return t.removeEnded(t.tracker.Tick(now)) }

// Advance skips the clock forward as if no client had been active. It removes and returns the sessions that have
// expired, or would expire within grace.
func (t *Table) Advance(by, grace time.Duration) []wire.SessionID {
	return t.removeEnded(t.tracker.Advance(by, grace))
}

// End removes a session and reports whether it existed.
func (t *Table) End(id wire.SessionID) bool {
	known := t.tracker.Has(id)
	t.tracker.Remove(id)
	t.removeEnded([]wire.SessionID{id})
	return known
}

// removeEnded removes the connections of sessions that have ended, and returns these sessions.
func (t *Table) removeEnded(ended []wire.SessionID) []wire.SessionID {
	t.justExpired = nil
	if len(ended) > 0 {
		t.justExpired = make(map[wire.SessionID]Expired, len(ended))
	}
	for _, id := range ended {
		a := t.attachments[id]
		t.justExpired[id] = Expired{Timeout: time.Duration(a.timeoutMillis) * time.Millisecond, Generation: t.generations[id], Server: a.server, join: a.join}
		delete(t.attachments, id)
		delete(t.generations, id)
	}
	return ended
}
