package sessions

import (
	"bytes"
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// Local holds a server's local sessions (ZooKeeper's localSessionsEnabled). The leader does not know them: the server
// itself attaches their connections and expires them. Only their writes go to the leader, with schema.FlagLocalSession.
//
// Creating an ephemeral znode requires a global session. Such a write comes without the flag, and FilterWrites upgrades
// the session by inserting a CreateSession with the same id before it.
//
// Local sessions survive leader changes, and end when the server stops. The leader may fail before an upgrade commits.
// So the server remembers an upgrading session until the commit or its expiry, and makes it local again if
// the upgrade turns out to be lost: when the connection resubmits its writes, or when the client reconnects.
type Local struct {
	*LocalTable
	// Invariant: a session is either local or being upgraded to a global one, never both.
	upgrading map[wire.SessionID]schema.Session // sessions whose upgrade is not committed yet; table tracks them too
	// interrupted has the upgrades that an earlier role has begun.
	interrupted map[wire.SessionID]bool
}

// NewLocal returns an empty set of local sessions. tick is the interval between calls of Tick, and wall is the present
// time in Unix milliseconds.
func NewLocal(self wire.ServerID, tick, now time.Duration, wall int64) *Local {
	a := NewLocalTable(self, tick, now, wall)
	top := topByte(self)
	// Global sessions of this server, and local sessions of other servers, can start in the same millisecond. To keep
	// their ids distinct, a local session id also has a marker bit, and 7 more bits of the server id.
	a.table.next[top] = wire.SessionID(uint64(top)<<56 | uint64(wall)<<24>>8 | localMarker | uint64(self)>>8&0x7f<<8)
	a.table.marker = localMarker
	return &Local{LocalTable: a, upgrading: make(map[wire.SessionID]schema.Session), interrupted: make(map[wire.SessionID]bool)}
}

const localMarker = 1 << 15

// MayBeLocal reports whether a session may have been created as a local one, on any server.
func MayBeLocal(id wire.SessionID) bool { return id&localMarker != 0 }

// Admit attaches a connection to a local session, creating one if the client asks for a new session.
// It returns nil if the request must go to the leader.
func (l *Local) Admit(q *Admit, now time.Duration) Answer {
	if s, upgrading := l.upgrading[q.Session]; upgrading && !q.PasswordUnverified {
		l.remove(q.Session) // the session is in the replicated tree, so its upgrade to a global session has committed
	} else if upgrading && q.NotFoundAfterSync && bytes.Equal(s.Password, q.Password) {
		if !l.interrupted[q.Session] {
			return Redirect{q.Conn} // the previous connection has resubmitted the upgrade since that sync
		}
		delete(l.upgrading, q.Session)
		l.known[q.Session] = s
	}
	if q.PasswordUnverified || q.Session == 0 {
		return l.LocalTable.Admit(q, now)
	}
	return nil
}

// Len returns the number of local sessions.
func (l *Local) Len() int { return len(l.known) }

// Touch restarts a local session's timeout. It returns false for other sessions, whose activity must be reported to the
// leader.
func (l *Local) Touch(id wire.SessionID, now time.Duration) bool {
	_, known := l.known[id]
	return l.table.tracker.Touch(id, now) && known
}

// Tick advances the clock and returns the expired local sessions.
func (l *Local) Tick(now time.Duration) []wire.SessionID {
	return slices.DeleteFunc(l.table.Tick(now), func(id wire.SessionID) bool {
		_, upgrading := l.upgrading[id]
		delete(l.upgrading, id)
		delete(l.known, id)
		return upgrading
	})
}

// FilterWrites returns the records to send to the leader for one connection's writes. It drops stale writes, handles
// the close of a local session, and inserts the CreateSession that upgrades a session.
func (l *Local) FilterWrites(requests []schema.Record) []schema.Record {
	passed := requests[:0]
	for i := range requests {
		d := &requests[i]
		l.revertLostUpgrade(d)
		s, known := l.known[d.Session]
		local := d.Flags&schema.FlagLocalSession != 0
		switch {
		case !known && local: // drop the write: the session has ended, or another connection has made it global
		// Drop the write: a newer connection owns the session.
		case known && d.SessionGeneration < l.table.generations[d.Session]:
		case known && !local:
			// The remaining requests belong to the same session, since they come from one connection.
			rest := requests[i:]
			if closes := func(r schema.Record) bool { return r.Op == wire.OpCloseSession }; slices.ContainsFunc(rest, closes) {
				l.remove(d.Session)
			} else {
				delete(l.known, d.Session)
				l.upgrading[d.Session] = s
				delete(l.interrupted, d.Session)
			}
			create := NewInternalRecord(d.Session, d.SessionGeneration, &wire.CreateSession{Timeout: s.Timeout, Password: s.Password})
			return append(append(slices.Clip(passed), create), rest...)
		case known && d.Op == wire.OpCloseSession:
			l.remove(d.Session)
		default:
			if _, upgrading := l.upgrading[d.Session]; upgrading && d.Op == wire.OpCloseSession {
				l.remove(d.Session)
			}
			passed = append(passed, *d)
		}
	}
	return passed
}

// noteRoleChange is called when a new role takes the sessions over.
func (l *Local) noteRoleChange() {
	clear(l.interrupted)
	for id := range l.upgrading {
		l.interrupted[id] = true
	}
}

// revertLostUpgrade makes a session local again if its connection writes although the upgrade under an earlier role has not
// been committed. The connection has caught up with the leader by then, so that upgrade is lost, and is being resubmitted.
func (l *Local) revertLostUpgrade(d *schema.Record) {
	if !l.interrupted[d.Session] || d.SessionGeneration != l.table.generations[d.Session] {
		return
	}
	delete(l.interrupted, d.Session)
	if s, upgrading := l.upgrading[d.Session]; upgrading {
		delete(l.upgrading, d.Session)
		l.known[d.Session] = s
	}
}

// OnCommitted marks as global the local sessions whose upgrade these records commit. From then on, only the leader
// expires those sessions.
func (l *Local) OnCommitted(records []schema.Record) {
	for i := range records {
		if len(l.upgrading) == 0 {
			return
		}
		if r := &records[i]; r.Op == wire.OpCreateSession {
			l.onCreated(r.Session)
		}
	}
}

// MarkGlobal marks as global the given sessions, whose upgrade was committed while no leader or follower owned the
// local sessions.
func (l *Local) MarkGlobal(ids []wire.SessionID) {
	for _, id := range ids {
		l.onCreated(id)
	}
}

func (l *Local) onCreated(id wire.SessionID) {
	if _, upgrading := l.upgrading[id]; upgrading {
		l.remove(id)
	}
}

func (l *Local) remove(id wire.SessionID) {
	l.table.End(id)
	delete(l.known, id)
	delete(l.upgrading, id)
}

// ExpiryTimes returns when each local session expires if its client stays silent, in Unix milliseconds. A paused
// session has its full timeout left.
func (l *Local) ExpiryTimes(now time.Duration, wall int64) map[wire.SessionID]int64 {
	ends := l.table.expiryTimes(now, wall)
	for id, s := range l.known {
		if _, runs := ends[id]; !runs {
			ends[id] = wall + int64(s.Timeout)
		}
	}
	for id := range l.upgrading {
		delete(ends, id)
	}
	return ends
}

// expiryTimes returns when the sessions expire if their clients stay silent, in milliseconds since 1970.
func (t *Table) expiryTimes(now time.Duration, wall int64) map[wire.SessionID]int64 {
	ends := make(map[wire.SessionID]int64)
	t.tracker.EachTimeToExpiry(now, func(id wire.SessionID, left time.Duration) { ends[id] = wall + left.Milliseconds() })
	return ends
}

// upgrade adds a formerly local session to the table, given its CreateSession request. It returns false if the request
// is malformed or the id is already in use, by the same session or by another client's.
func (t *Table) upgrade(d *schema.Record, now time.Duration) bool {
	r, err := wire.DecodeRequest(d.Op, d.Body)
	q, ok := r.(*wire.CreateSession)
	if err != nil || !ok || t.tracker.Has(d.Session) {
		return false
	}
	t.generations[d.Session] = d.SessionGeneration
	t.track(d.Session, q.Timeout, now)
	return true
}
