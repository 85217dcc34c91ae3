package application

import "troupe/wire"

// SessionChange is a step in the life of a session.
type SessionChange int

// The changes of a session. Closed or Expired is its last one.
const (
	Opened SessionChange = iota
	Resumed
	Disconnected
	Closed
	Expired // is reported when the harness or the client learns of it
)

// Exchange is a request that a server has answered. Pings are left out.
type Exchange struct {
	Session wire.SessionID
	Request wire.Request
	Header  wire.ReplyHeader
	Reply   wire.Body // nil after an error
	IsLost  bool      // the client does not get the reply
}

// Observer follows the command's traffic. The Monitor makes one call at a time, and must not be called back.
type Observer interface {
	OnSession(wire.SessionID, SessionChange)
	OnExchange(Exchange)
	OnWatchEvent(wire.SessionID, *wire.WatchEvent)
}

// Observe adds an observer.
func (m *Monitor) Observe(o Observer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.observers = append(m.observers, o)
}

func (m *Monitor) notify(id wire.SessionID, change SessionChange) {
	for _, o := range m.observers {
		o.OnSession(id, change)
	}
}

func (m *Monitor) onExchange(x Exchange) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, o := range m.observers {
		o.OnExchange(x)
	}
}

func (m *Monitor) onWatchEvent(id wire.SessionID, event *wire.WatchEvent) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, o := range m.observers {
		o.OnWatchEvent(id, event)
	}
}
