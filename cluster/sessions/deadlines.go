package sessions

import (
	"time"

	"troupe/cluster/internal/expiry"
	"troupe/wire"
	"troupe/wire/schema"
)

// A new leader restarts all timeouts, because it does not know which touches its predecessor has acknowledged. If the network
// fails every 20 s, a dead client with a timeout of 30 s would then keep its locks for as long as that goes on.
//
// So a server that leads again continues with its own deadlines. That is safe only if no other leader can have renewed a lease
// meanwhile, which is so if the new epoch directly follows the old one.

// Deadlines are the session timeouts of a leader whose role has ended.
type Deadlines struct {
	epoch     wire.Epoch
	sessions  []deadline
	sinceTick time.Duration // how long before the end of the role the remainders were current
}

type deadline struct {
	id         wire.SessionID
	client     clientState
	generation schema.SessionGeneration
	remainder  expiry.Remainder
}

// Deadlines returns what the server's next leadership may continue with, or nil.
func (l *Leader) Deadlines(now time.Duration) *Deadlines {
	t := l.table
	if t == nil {
		return nil
	}
	d := &Deadlines{epoch: t.epoch, sinceTick: now - t.tracker.LastTick(), sessions: make([]deadline, 0, len(t.recentExpiries)+len(t.attachments))}
	for _, e := range t.recentExpiries {
		d.sessions = append(d.sessions, e.deadline)
	}
	for id, a := range t.attachments {
		d.sessions = append(d.sessions, deadline{id: id, client: a.clientState, generation: t.generations[id], remainder: t.tracker.Remainder(id)})
	}
	return d
}

// recentExpiry is a session that has expired, and whose close may not be committed yet.
type recentExpiry struct {
	deadline
	at time.Duration
}

// expiryMemory is how long a Table remembers an expiry. A leader that cannot commit ends its role sooner.
const expiryMemory = 30 * time.Second

func (t *Table) rememberExpiries(ids []wire.SessionID, now time.Duration) {
	for len(t.recentExpiries) > 0 && now-t.recentExpiries[0].at > expiryMemory {
		t.recentExpiries = t.recentExpiries[1:]
	}
	if len(t.recentExpiries) == 0 {
		t.recentExpiries = nil
	}
	for _, id := range ids {
		e := t.justExpired[id]
		client := clientState{timeoutMillis: int32(e.Timeout.Milliseconds()), host: wire.Nobody}
		t.recentExpiries = append(t.recentExpiries, recentExpiry{deadline{id: id, client: client, generation: e.Generation}, now})
	}
}

// inherit makes a new table continue with the deadlines of the previous epoch. outage is the time since they were taken,
// which does not count against sessions.
func (t *Table) inherit(d *Deadlines, outage, now time.Duration) {
	if d == nil || d.epoch+1 != t.epoch {
		return
	}
	for _, s := range d.sessions {
		if t.tracker.Has(s.id) {
			t.restartTimeout(s.id, s.client.timeoutMillis, now)
			t.attachments[s.id] = attachment{clientState: s.client, longestMillis: t.attachments[s.id].longestMillis}
			t.generations[s.id] = s.generation
			t.tracker.Continue(s.id, s.remainder, d.sinceTick+outage, now)
		}
	}
}
