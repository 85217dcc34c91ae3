package sessions

import (
	"bytes"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// ReadOnlySessions holds the sessions of a server in read-only mode. If local sessions are enabled, the existing ones
// continue and new sessions are local too. Otherwise the sessions end as soon as there is a leader.
type ReadOnlySessions struct {
	*LocalTable
	local *Local // the server's local sessions; nil if the sessions end with read-only mode
}

// NewReadOnlySessions returns the sessions for read-only mode. local holds the server's local sessions and may be nil.
// The other parameters are those of NewLocalTable.
func NewReadOnlySessions(self wire.ServerID, local *Local, tick, now time.Duration, wall int64) *ReadOnlySessions {
	if local == nil {
		return &ReadOnlySessions{LocalTable: NewLocalTable(self, tick, now, wall)}
	}
	local.pause()
	return &ReadOnlySessions{local.LocalTable, local}
}

// Admit attaches a connection to a new session, or to a known one if the password is right.
func (r *ReadOnlySessions) Admit(q *Admit, now time.Duration) Answer {
	if r.local != nil {
		if s, upgrading := r.local.upgrading[q.Session]; upgrading && bytes.Equal(s.Password, q.Password) {
			return Redirect{q.Conn}
		}
	}
	return r.LocalTable.Admit(q, now)
}

// Tick advances the clock and returns the expired sessions.
func (r *ReadOnlySessions) Tick(now time.Duration) []wire.SessionID {
	if r.local != nil {
		return r.local.Tick(now)
	}
	return r.LocalTable.Tick(now)
}

// pause suspends the timeouts of all sessions, because clients that do not accept a read-only server cannot reconnect.
// A session's timeout restarts when its client reconnects, or at resume.
func (l *Local) pause() {
	for _, all := range []map[wire.SessionID]schema.Session{l.known, l.upgrading} {
		for id := range all {
			l.table.tracker.Remove(id)
		}
	}
}

// resume restarts the timeouts of all sessions, paused or not.
func (l *Local) resume(now time.Duration) {
	for _, all := range []map[wire.SessionID]schema.Session{l.known, l.upgrading} {
		for id, s := range all {
			l.table.track(id, s.Timeout, now)
		}
	}
}
