package session

import (
	"sync"
	"time"

	"troupe/actors/internal/telemetry/disconnects"
	"troupe/wire"
)

// A client resumes its session before it authenticates, and that restarts the session's timeout. A client that is refused and tries
// again would so keep its session, and its locks, for ever. Closing the session is no remedy: the client has just been told that it
// has another timeout. Instead, a server that has refused a session's client for a whole timeout stops resuming the session, which
// then expires. A shorter series of refusals costs no session, as a shorter outage would not.

const reasonKeptRefusing disconnects.Reason = "connection closed: the client has failed to authenticate for a whole session timeout, " +
	"so its session is left to expire"

const (
	// refusalMemory, plus two timeouts, is how long a refusal counts. By then the client's other servers have stopped too, and the
	// session has expired, unless one of them accepts the client.
	refusalMemory      = time.Minute
	maxRefusedSessions = 10_000
)

// refusedLogins records the resumed sessions whose clients have failed to authenticate. The zero value is ready for use.
type refusedLogins struct {
	mu       sync.Mutex
	sessions map[wire.SessionID]refusals
}

// refusals is a series of failed authentications without a success between them.
type refusals struct {
	first, last time.Time
	timeout     time.Duration
	by          *Authenticator // a reload of the credentials gives the client another chance
}

func (r refusals) counts(by *Authenticator, now time.Time) bool {
	return r.by == by && now.Sub(r.last) < refusalMemory+2*r.timeout
}

func (l *refusedLogins) add(id wire.SessionID, timeout time.Duration, by *Authenticator, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.sessions == nil {
		l.sessions = make(map[wire.SessionID]refusals)
	}
	r, isKnown := l.sessions[id]
	if !isKnown && len(l.sessions) >= maxRefusedSessions {
		for other := range l.sessions { // evict an arbitrary entry
			delete(l.sessions, other)
			break
		}
	}
	if !r.counts(by, now) {
		r.first = now
	}
	l.sessions[id] = refusals{first: r.first, last: now, timeout: timeout, by: by}
}

func (l *refusedLogins) forget(id wire.SessionID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.sessions, id)
}

// bars reports whether a session must not be resumed.
func (l *refusedLogins) bars(id wire.SessionID, by *Authenticator, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.sessions[id]
	return r.counts(by, now) && r.last.Sub(r.first) >= r.timeout
}

// noteRefusedLogin records that the connection ends because of who its client is, or is not.
func (s *Session) noteRefusedLogin() {
	if !s.createsSession {
		s.o.refusedLogins.add(s.conn.Session(), s.conn.Timeout(), s.o.Auth.current(), time.Now())
	}
}

// noteAcceptedLogin ends the session's series of refusals, unless its ephemerals may still cause another.
func (s *Session) noteAcceptedLogin() {
	if !s.conn.AwaitsEphemeralCheck() {
		s.o.refusedLogins.forget(s.conn.Session())
	}
}

// isBarred reports whether the session that the client asks for is left to expire.
func (s *Session) isBarred() bool {
	return !s.createsSession && s.o.refusedLogins.bars(s.lifecycle.requested, s.o.Auth.current(), time.Now())
}
