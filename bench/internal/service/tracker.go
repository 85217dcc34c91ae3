package service

import (
	"crypto/sha256"
	"maps"
	"regexp"
	"sync"
	"time"

	"troupe/bench/internal/application"
	"troupe/wire"
)

// maxPatterns bounds the tables by pattern, which random names would fill. A full table starts anew.
const maxPatterns = 10_000

// Tracker is the application.Observer that follows what a service holds. It is safe for concurrent use.
type Tracker struct {
	now func() time.Duration

	mu       sync.Mutex
	sessions map[wire.SessionID]*session
	znodes   map[string]*znode   // the ephemeral ones, by path
	releases map[string]releases // by application.Pattern
	startup  startup
	baseline baseline
	reported map[findingKey]bool // the doubts that a Recovery has ended with, while they last
}

type session struct {
	openedAt    time.Duration
	connectedAt time.Duration
	connections int // the end of one connection may be seen after the start of the next
	watches     map[watchKey]*watch

	watchedAtStartup map[string]bool // by kind and pattern
}

// znode is an ephemeral znode.
type znode struct {
	path, pattern string
	owner         *session
	createdAt     time.Duration
	zxid          wire.Zxid
	data          [sha256.Size]byte
	isReplyLost   bool
	isMentioned   bool // its owner has used its path since the create
}

var sequenceNumber = regexp.MustCompile(`0\d{9}$`)

func (z *znode) isSequential() bool { return sequenceNumber.MatchString(z.path) }

// hasOutlivedConnection reports whether the owner has reconnected since the create.
func (z *znode) hasOutlivedConnection() bool {
	return z.isReplyLost || z.createdAt < z.owner.connectedAt
}

// releases describes how the service has deleted the ephemeral znodes of one pattern.
type releases struct {
	last, previous time.Duration // 0 for never
	unreplaced     int           // deletes that no create has followed
}

// NewTracker returns a tracker. now returns a positive time that does not go back.
func NewTracker(now func() time.Duration) *Tracker {
	return &Tracker{now: now, sessions: make(map[wire.SessionID]*session), znodes: make(map[string]*znode),
		releases: make(map[string]releases), startup: startup{peaks: make(map[string]int), used: make(map[string]bool)}}
}

// OnSession implements application.Observer.
func (t *Tracker) OnSession(id wire.SessionID, change application.SessionChange) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	switch s := t.sessions[id]; {
	case change == application.Opened, change == application.Resumed && s == nil: // a local session may be taken for expired
		if len(t.connectedSessions()) == 0 {
			t.startup.restart()
		}
		t.sessions[id] = &session{openedAt: now, connectedAt: now, connections: 1, watches: make(map[watchKey]*watch),
			watchedAtStartup: make(map[string]bool)}
		t.startup.observe("sessions", len(t.sessions), now)
		t.baseline.onOpened(now)
	case s == nil:
	case change == application.Resumed:
		t.onConnectionLost(s)
		s.connections++
		s.connectedAt = now
		clear(s.watches) // they belong to a connection
	case change == application.Disconnected:
		t.onConnectionLost(s)
		s.connections--
	default:
		if change == application.Closed {
			t.onClosed(s)
		} else {
			t.onConnectionLost(s)
		}
		delete(t.sessions, id)
		maps.DeleteFunc(t.znodes, func(_ string, z *znode) bool { return z.owner == s })
	}
}

// OnExchange implements application.Observer.
func (t *Tracker) OnExchange(x application.Exchange) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.sessions[x.Session]
	if s == nil {
		return
	}
	for request, result := range x.Results() {
		path := wire.CreatedPath(wire.PathOf(request), result.Body)
		if z := t.znodes[path]; z != nil && z.owner == s {
			z.isMentioned = true
		}
		t.startup.onRequest(path, t.now())
		t.trackWatches(s, request, result.Err)
		switch create, isCreate := request.(*wire.Create); {
		case result.Err == wire.NoNode:
			t.baseline.setExists(path, false)
		case result.Err != wire.OK:
		case isCreate:
			t.baseline.setExists(path, true)
			if create.Mode.Ephemeral() {
				t.add(&znode{path: path, owner: s, zxid: x.Header.Zxid, data: sha256.Sum256(create.Data), isReplyLost: x.IsLost})
			}
		case request.Op() == wire.OpDelete:
			t.baseline.setExists(path, false)
			t.onDeleted(path, x.Header.Zxid)
		}
	}
}

func (t *Tracker) add(z *znode) {
	z.pattern = application.Pattern(z.path)
	z.createdAt = t.now()
	t.znodes[z.path] = z
	if r := t.releases[z.pattern]; r.unreplaced > 0 {
		r.unreplaced--
		t.releases[z.pattern] = r
	}
	t.startup.observe("znodes", len(t.znodes), z.createdAt)
	t.startup.observe("znode "+z.pattern, 1, z.createdAt)
}

func (t *Tracker) onDeleted(path string, zxid wire.Zxid) {
	z := t.znodes[path]
	if z == nil || z.zxid > zxid { // the reply to the next owner has overtaken this one
		return
	}
	delete(t.znodes, path)
	if z.owner.connections > 0 { // or else the service cleans up after its old session
		r := t.releases[z.pattern]
		remember(t.releases, z.pattern, releases{last: t.now(), previous: r.last, unreplaced: r.unreplaced + 1})
	}
}

// Reconcile corrects the ephemeral znodes by the leader's list, which was requested at the given time. The traffic does not
// show whether a write was applied if its connection broke.
func (t *Tracker) Reconcile(owners map[string]wire.SessionID, requestedAt time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for path, z := range t.znodes {
		if z.createdAt < requestedAt && t.sessions[owners[path]] != z.owner {
			t.onDeleted(path, z.zxid)
		}
	}
	for path, id := range owners {
		s := t.sessions[id]
		if s == nil || t.znodes[path] != nil {
			continue
		}
		if mayBeDeleted := t.releases[application.Pattern(path)].last >= requestedAt; !mayBeDeleted {
			t.add(&znode{path: path, owner: s, isReplyLost: true, isMentioned: true}) // earlier mentions are unknown
		}
	}
}

func remember[V any](table map[string]V, key string, value V) {
	if len(table) == maxPatterns {
		clear(table)
	}
	table[key] = value
}
