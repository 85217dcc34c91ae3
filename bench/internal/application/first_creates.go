package application

import (
	"path"
	"slices"
	"time"

	"troupe/wire"
)

// maxFirstCreates limits the replies that one session loses by LoseFirstCreates.
const maxFirstCreates = 3

// firstCreates is the state of LoseFirstCreates.
type firstCreates struct {
	sessionsLeft   int
	onlySequential bool
	hitParents     map[wire.SessionID][]string // has an entry for each session that was opened in time to be hit
	lostAt         []time.Duration
}

// LoseFirstCreates makes some of the next new sessions lose the reply to their first ephemeral create under each parent.
// Elections and registrations write only then, so LoseReplies misses them. The number of sessions is limited because a
// program may open a new one for every retry. 0 ends the losses.
func (m *Monitor) LoseFirstCreates(sessions int, onlySequential bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.firstCreates.sessionsLeft = sessions
	m.firstCreates.onlySequential = onlySequential
	m.firstCreates.hitParents = make(map[wire.SessionID][]string)
}

// TakeLostCreates returns the times at which LoseFirstCreates has lost replies since the last call, except during LoseReplies.
func (m *Monitor) TakeLostCreates() []time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	lostAt := m.firstCreates.lostAt
	m.firstCreates.lostAt = nil
	return lostAt
}

func (f *firstCreates) onOpened(id wire.SessionID) {
	if f.sessionsLeft > 0 {
		f.hitParents[id] = nil
	}
}

// hits decides whether an applied write loses its reply.
func (f *firstCreates) hits(id wire.SessionID, w write) bool {
	parents, isNew := f.hitParents[id]
	isOneTooMany := len(parents) == 0 && f.sessionsLeft == 0
	if !isNew || isOneTooMany || len(parents) == maxFirstCreates {
		return false
	}
	for _, part := range w.parts() {
		create, isCreate := part.(*wire.Create)
		switch {
		case !isCreate, !create.Mode.Ephemeral(), slices.Contains(parents, path.Dir(create.Path)):
		case f.onlySequential && !create.Mode.Sequential():
		default:
			if len(parents) == 0 {
				f.sessionsLeft--
			}
			f.hitParents[id] = append(parents, path.Dir(create.Path))
			return true
		}
	}
	return false
}
