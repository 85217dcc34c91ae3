// Package expiries records why sessions have expired, for "troupe sessions --expired".
//
// No server knows the whole story, and the servers exchange nothing for it. Each records what it sees, and Merge joins
// their reports:
//
//	every server     applies the end of the session: when, and with how many ephemerals
//	the leader       knows which connection was the last, and on which server
//	the last server  knows the client, when it was last heard, and how its connection has ended
package expiries

import (
	"container/list"
	"fmt"
	"sync"
	"time"

	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
	"troupe/wire/schema"
)

const (
	// MaxExpiries is how many expiries a server remembers.
	MaxExpiries = 1000
	// maxPending is how many sessions a server remembers that have lost their connection, and may yet expire.
	maxPending = 10_000
	// maxUserBytes limits the user names of one connection, which may have 8 KiB of them.
	maxUserBytes = 512
	// maxPathBytes limits the paths of one expiry.
	maxPathBytes = 2048
)

// Report is what one server knows about one session. The JSON names, also of its parts, are part of the admin API.
type Report struct {
	Session    wire.SessionID `json:"session"`
	End        *End           `json:"end,omitempty"` // nil until this server has applied it
	Decision   *Decision      `json:"decision,omitempty"`
	Connection *Connection    `json:"connection,omitempty"`
}

// End is the end of a session that its client has not asked for.
type End struct {
	Time          time.Time `json:"time"`
	Forced        bool      `json:"forced,omitempty"` // by an operator or by an eviction, instead of by the timeout
	Local         bool      `json:"local,omitempty"`  // the session was known only to this server
	TimeoutMillis int64     `json:"timeout_ms"`       // as of the session's creation; 0 for a local session
	Ephemerals    int       `json:"ephemerals"`
	// Paths is empty except in a result of WithVisiblePaths.
	Paths []string `json:"paths,omitempty"`

	recorded  []recordedPath // the first of the ephemerals
	pathBytes int
}

type recordedPath struct {
	path            string
	restrictingACLs [][]wire.ACL
}

// AddPath records an ephemeral, with the ACLs that restrict reading it and its ancestors. It returns false if there is no room.
func (e *End) AddPath(path string, restrictingACLs [][]wire.ACL) bool {
	const overhead = 40
	e.pathBytes += overhead + len(path)
	if e.pathBytes > maxPathBytes {
		return false
	}
	e.recorded = append(e.recorded, recordedPath{path, restrictingACLs})
	return true
}

// WithVisiblePaths returns a copy with those paths that a caller might have seen before the expiry.
func (e End) WithVisiblePaths(sees func(restrictingACLs [][]wire.ACL) bool) *End {
	for _, r := range e.recorded {
		if sees(r.restrictingACLs) {
			e.Paths = append(e.Paths, r.path)
		}
	}
	return &e
}

// Decision is what the leader knew when it expired a session.
type Decision struct {
	Generation    schema.SessionGeneration `json:"generation"` // of the last connection; 0 if there was none under this leader
	Server        wire.ServerID            `json:"server"`     // of that connection; 0 if unknown
	TimeoutMillis int64                    `json:"timeout_ms"`
	// ServerLeft means that the last server may not see the expiry, so that the leader has to trace it.
	ServerLeft bool `json:"-"`
}

// State is what has become of a session's last connection.
type State string

// The states of a connection.
const (
	Closed  State = "closed"  // from the client's side, as when its process exits or is killed
	Silent  State = "silent"  // it stayed open, and nothing arrived
	Dropped State = "dropped" // by the server
	Broken  State = "broken"  // by an error of the socket
	Open    State = "open"    // it was still in use
	Unknown State = "unknown"
)

// Connection is the last connection that a session had to one server.
type Connection struct {
	Generation    schema.SessionGeneration `json:"generation"`
	Address       string                   `json:"address"`
	Users         []string                 `json:"users"`
	TimeoutMillis int64                    `json:"timeout_ms"`
	LastHeard     time.Time                `json:"last_heard"`
	State         State                    `json:"state"`
	Reason        string                   `json:"reason,omitempty"` // for Dropped and Broken
	// LostLeader means that the server was without a leader at some time between LastHeard and the expiry.
	LostLeader bool `json:"lost_leader"`
}

// Log is a server's record. It is safe for concurrent use, and a nil Log records nothing.
type Log struct {
	traces *requesttrace.Hub

	mu               sync.Mutex
	bySession        map[wire.SessionID]*entry
	pending, expired list.List // of *entry, oldest first. Invariant: an entry is in expired if and only if it has an End.
	leaderLosses     int
}

// entry holds a Report, whose parts are replaced and never modified.
type entry struct {
	Report
	element      *list.Element
	leaderLosses int // Log.leaderLosses when the connection ended
}

// NewLog returns an empty Log, which also shows the expiries in the server's traces.
func NewLog(traces *requesttrace.Hub) *Log {
	return &Log{traces: traces, bySession: make(map[wire.SessionID]*entry)}
}

func (l *Log) update(change func()) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	if l.pending.Len() > maxPending {
		l.remove(l.pending.Front().Value.(*entry))
	}
	if l.expired.Len() > MaxExpiries {
		l.remove(l.expired.Front().Value.(*entry))
	}
}

func (l *Log) entryOf(id wire.SessionID) *entry {
	e := l.bySession[id]
	if e == nil {
		e = &entry{Session: id}
		e.element = l.pending.PushBack(e)
		l.bySession[id] = e
	}
	return e
}

func (l *Log) remove(e *entry) {
	if e.End == nil {
		l.pending.Remove(e.element)
	} else {
		l.expired.Remove(e.element)
	}
	delete(l.bySession, e.Session)
}

// LeaderLost records that this server has lost its leader, or has stopped leading.
func (l *Log) LeaderLost() { l.update(func() { l.leaderLosses++ }) }

// Disconnected records the end of a connection. For one that was open until the expiry, it follows Ended.
func (l *Log) Disconnected(id wire.SessionID, c Connection) {
	c.Users = firstUsers(c.Users)
	l.update(func() {
		e := l.entryOf(id)
		if e.Connection != nil && e.Connection.Generation > c.Generation {
			return
		}
		e.Connection = &c
		e.leaderLosses = l.leaderLosses
		if e.End != nil {
			l.trace(e)
		}
	})
}

func firstUsers(users []string) []string {
	const overhead = 16
	bytes := 0
	for i, user := range users {
		bytes += overhead + len(user)
		if bytes > maxUserBytes {
			return append(users[:i:i], fmt.Sprintf("(%d more)", len(users)-i))
		}
	}
	return users
}

// Resumed forgets a session's earlier connection, because the session has a new one, on any server.
func (l *Log) Resumed(id wire.SessionID, g schema.SessionGeneration) {
	l.update(func() {
		e := l.bySession[id]
		if e == nil || e.End != nil {
			return
		}
		if e.Connection == nil || e.Connection.Generation < g {
			l.remove(e)
		}
	})
}

// ClosedByClient forgets a session that cannot expire any more.
func (l *Log) ClosedByClient(id wire.SessionID) {
	l.update(func() {
		if e := l.bySession[id]; e != nil && e.End == nil {
			l.remove(e)
		}
	})
}

// Decided records that this server, as the leader, proposes to expire a session.
func (l *Log) Decided(id wire.SessionID, d Decision) {
	l.update(func() { l.entryOf(id).Decision = &d })
}

// Ended records that this server applies the end of a session.
func (l *Log) Ended(id wire.SessionID, end End) {
	l.update(func() {
		e := l.entryOf(id)
		if e.End != nil { // a replica that has restarted applies the record again
			return
		}
		e.Report = l.reportOf(e)
		e.End = &end
		l.pending.Remove(e.element)
		e.element = l.expired.PushBack(e)
		if e.Connection != nil || e.Decision != nil && e.Decision.ServerLeft {
			l.trace(e)
		}
	})
}

// reportOf returns a copy of an entry's report, which the caller may give other users.
func (l *Log) reportOf(e *entry) Report {
	r := e.Report
	if r.Connection != nil {
		c := *r.Connection
		if e.End == nil && l.leaderLosses > e.leaderLosses {
			c.LostLeader = true
		}
		r.Connection = &c
	}
	return r
}

// Reports returns all that the server knows. That includes the sessions whose end it has not seen, because it may be
// partitioned, or may have caught up by a snapshot.
func (l *Log) Reports() []Report {
	all := []Report{}
	l.update(func() {
		for _, entries := range []*list.List{&l.expired, &l.pending} {
			for at := entries.Front(); at != nil; at = at.Next() {
				all = append(all, l.reportOf(at.Value.(*entry)))
			}
		}
	})
	return all
}

func (l *Log) trace(e *entry) {
	if !l.traces.IsActive() {
		return
	}
	x := explain([]sourcedReport{{Report: e.Report}})
	detail := fmt.Sprintf("timeout %v", time.Duration(x.TimeoutMillis)*time.Millisecond)
	if e.End.Forced {
		detail = forcedText
	}
	l.traces.AddSessionLine(e.Session, wire.SessionExpired, 0, requesttrace.Line{Op: requesttrace.OpExpireSession, Client: x.Address, Users: x.Users,
		Detail: fmt.Sprintf("%s; connection %s; ephemerals deleted: %d", detail, x.Connection, x.Ephemerals)})
}
