package application

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"troupe/bench/internal/mesh"
	"troupe/wire"
)

// lossInterval says that one reply in this many is lost. Losses at random could exhaust a correct program's retries.
const lossInterval = 4

// Session is a session of the command.
type Session struct {
	ID       wire.SessionID
	Password []byte
	Timeout  time.Duration // as negotiated
}

// Stats count what the Monitor has seen.
type Stats struct {
	Sessions    int `json:"sessions"`
	Writes      int `json:"writes"`      // that are known to be applied
	LostReplies int `json:"lostReplies"` // by LoseReplies and LoseFirstCreates
	Connections int `json:"-"`           // that have a session now
	// ReservedWrites counts the writes to the harness's own znodes.
	ReservedWrites int `json:"-"`
}

// Monitor follows the command's sessions on all its connections, and decides which replies are lost. It is safe for
// concurrent use.
type Monitor struct {
	journal  *Journal
	reserved []string

	mu        sync.Mutex
	observers []Observer
	stats     Stats
	sessions  map[wire.SessionID]Session // those that are not known to have ended
	// appliedByKind counts the writes since replies began to be lost. It is nil while all are delivered.
	appliedByKind map[string]int
	firstCreates  firstCreates
	lost          map[[sha256.Size]byte]string // describes the recent writes without a reply, by digest
}

// NewMonitor returns a monitor. reserved has the roots of the harness's own znodes.
func NewMonitor(journal *Journal, reserved ...string) *Monitor {
	return &Monitor{journal: journal, reserved: reserved, sessions: make(map[wire.SessionID]Session), lost: make(map[[sha256.Size]byte]string)}
}

// NewTap returns the tap for a new connection to the server with an index.
func (m *Monitor) NewTap(server int) mesh.Tap {
	return &tap{monitor: m, server: server + 1}
}

// Stats returns the counts so far.
func (m *Monitor) Stats() Stats {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stats
}

// Sessions returns the sessions that were neither closed nor forgotten.
func (m *Monitor) Sessions() []Session {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.sessions))
}

// Forget drops a session that has expired.
func (m *Monitor) Forget(id wire.SessionID) { m.end(id, Expired) }

func (m *Monitor) end(id wire.SessionID, how SessionChange) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, isOpen := m.sessions[id]; isOpen {
		delete(m.sessions, id)
		delete(m.firstCreates.hitParents, id)
		m.notify(id, how)
	}
}

// LoseReplies loses the reply to the next applied write of each kind, and then to every fourth, until DeliverReplies.
// So a rare create is hit even among frequent other writes.
func (m *Monitor) LoseReplies() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.appliedByKind = make(map[string]int)
}

// DeliverReplies ends LoseReplies.
func (m *Monitor) DeliverReplies() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.appliedByKind = nil
}

func (m *Monitor) onConnect(s Session, server int, isResumed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sessions[s.ID] = s
	m.stats.Connections++
	if isResumed {
		m.notify(s.ID, Resumed)
		m.journal.Addf(SessionEvent, "session %v is resumed on server %d", s.ID, server)
		return
	}
	m.stats.Sessions++
	m.notify(s.ID, Opened)
	m.firstCreates.onOpened(s.ID)
	m.journal.Addf(SessionEvent, "session %v is opened on server %d, with a timeout of %v", s.ID, server, s.Timeout)
}

func (m *Monitor) onClose(id wire.SessionID) {
	m.end(id, Closed)
	m.journal.Addf(SessionEvent, "session %v is closed by its client", id)
}

func (m *Monitor) onDisconnect(id wire.SessionID, server int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stats.Connections--
	if _, isOpen := m.sessions[id]; isOpen {
		m.notify(id, Disconnected)
		m.journal.Addf(SessionEvent, "session %v is disconnected from server %d", id, server)
	}
}

func (m *Monitor) onApplied(id wire.SessionID, w write, reply wire.Body) (deliver bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stats.Writes++
	m.countIfReserved(w)
	if first, isRepeated := m.lost[w.digest]; isRepeated {
		delete(m.lost, w.digest)
		m.journal.Addf(RepeatedWrite, "session %v: %s repeats %s, which got no reply", id, describe(w.request, reply), first)
	}
	isDue := false
	if m.appliedByKind != nil {
		kind := kindOf(w.request)
		m.appliedByKind[kind]++
		isDue = m.appliedByKind[kind]%lossInterval == 1
	}
	isFirstCreate := m.firstCreates.hits(id, w)
	if !isDue && !isFirstCreate {
		return true
	}
	m.stats.LostReplies++
	loss := m.recordLoss(id, w, reply, "is applied, but its reply is lost")
	if m.appliedByKind == nil {
		m.firstCreates.lostAt = append(m.firstCreates.lostAt, loss.At)
	}
	return false
}

// onUnanswered handles a write that was in flight when its connection ended.
func (m *Monitor) onUnanswered(id wire.SessionID, w write) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.countIfReserved(w)
	m.recordLoss(id, w, nil, "gets no reply, and may be applied")
}

func (m *Monitor) countIfReserved(w write) {
	if slices.ContainsFunc(m.reserved, w.touches) {
		m.stats.ReservedWrites++
	}
}

func (m *Monitor) recordLoss(id wire.SessionID, w write, reply wire.Body, fate string) Entry {
	if len(m.lost) == keptLast {
		clear(m.lost)
	}
	m.lost[w.digest] = describe(w.request, reply)
	return m.journal.add(LostReply, fmt.Sprintf("session %v: %s %s", id, m.lost[w.digest], fate), w.paths(reply))
}
