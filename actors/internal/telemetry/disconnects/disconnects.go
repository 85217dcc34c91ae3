// Package disconnects logs why the server refuses or closes client connections. It logs at most one line a minute per
// address and reason, with the number of suppressed events. It also decides what a trace shows of those reasons.
package disconnects

import (
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/requesttrace"
)

// Reason is why a connection is refused or closed, and the log message. Reasons are constants; per-client details go
// into an Error's fields.
type Reason string

// Error is why the server ends a client's connection.
type Error struct {
	Reason Reason
	Fields []any // alternating log keys and small values, kept for a minute; a "code" pair has the *event.Type to emit
}

// NewError returns an Error.
func NewError(r Reason, fields ...any) *Error { return &Error{r, fields} }

// Error implements error.
func (e *Error) Error() string { return string(e.Reason) }

const (
	logInterval = time.Minute
	// maxTracked limits the (address, reason) pairs that are tracked per minute. Further addresses share one line per
	// reason, so that a flood cannot fill memory or disk.
	maxTracked = 1000
)

// Log is the rate-limited logger. It is safe for concurrent use.
type Log struct {
	log        zerolog.Logger
	events     *event.Bus
	traces     *requesttrace.Hub
	interval   time.Duration
	maxTracked int

	mu      sync.Mutex
	tracked map[key]*suppressedCount
	closed  bool
}

// key identifies the events that share one log line per interval: an address and a reason. The zero address collects
// the addresses beyond maxTracked.
type key struct {
	address netip.Addr
	reason  Reason
}

// suppressedCount counts the disconnects that were suppressed since the last log line for one address and reason.
type suppressedCount struct {
	count  int // suppressed events
	last   occurrence
	expiry *time.Timer
}

// occurrence is one refused or closed connection.
type occurrence struct {
	client netip.AddrPort
	fields []any
}

// New returns a Log that writes to a logger.
func New(events *event.Bus, log zerolog.Logger) *Log {
	return &Log{log: log, events: events, traces: new(requesttrace.Hub), interval: logInterval, maxTracked: maxTracked, tracked: make(map[key]*suppressedCount)}
}

// Add logs a warning about a client, or the end of a connection that the caller has traced; client is zero if unknown. It is
// logged at once, or counted in the next line for its address and reason.
func (l *Log) Add(client netip.AddrPort, e *Error) {
	client = netip.AddrPortFrom(client.Addr().Unmap(), client.Port())
	k, now := key{client.Addr(), e.Reason}, occurrence{client, e.Fields}
	if l.count(k, now) {
		l.write(k, now, 0)
	}
}

// count records a disconnect. It returns true if the disconnect must be logged now, and false if it is suppressed.
func (l *Log) count(k key, now occurrence) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return true // after Close, log at once: the server is stopping, and few events follow
	}
	t := l.tracked[k]
	if t == nil && len(l.tracked) >= l.maxTracked {
		k.address = netip.Addr{}
		t = l.tracked[k]
	}
	if t != nil {
		t.count++
		t.last = now
		return false
	}
	l.tracked[k] = &suppressedCount{expiry: time.AfterFunc(l.interval, func() { l.expire(k) })}
	return true
}

// expire ends an interval: it logs the suppressed events and starts another interval or, if there were none, forgets
// the key.
func (l *Log) expire(k key) {
	l.mu.Lock()
	t := l.tracked[k]
	if t == nil {
		l.mu.Unlock()
		return
	}
	count, last := t.count, t.last
	t.count, t.last = 0, (occurrence{})
	if count > 0 {
		t.expiry.Reset(l.interval)
	} else {
		delete(l.tracked, k)
	}
	l.mu.Unlock()
	if count > 0 {
		l.write(k, last, count-1)
	}
}

func (l *Log) write(k key, e occurrence, more int) {
	code, fields := splitCode(e.fields)
	var line *zerolog.Event
	if t := event.Lookup(code); t != nil {
		line = event.Event{Type: t, Count: 1 + more}.Emit(l.events, l.log)
	} else {
		line = l.log.Warn().Str("code", "client_disconnected")
	}
	if e.client.IsValid() {
		line.Stringer("client", e.client)
	}
	line.Fields(fields)
	switch {
	case more > 0 && k.address.IsValid():
		line.Int("more_from_this_address", more)
	case more > 0:
		line.Int("more_from_any_address", more)
	}
	line.Msg(string(k.reason))
}

// splitCode separates the log code from the other fields, and keeps only the first value of each key.
func splitCode(all []any) (code string, fields []any) {
	seen := make(map[any]bool)
	for i := 0; i+1 < len(all); i += 2 {
		switch key, value := all[i], all[i+1]; {
		case key == "code":
			code = fmt.Sprint(value)
		case !seen[key]:
			seen[key] = true
			if text, ok := value.(Traceable); ok {
				value = string(text)
			}
			fields = append(fields, key, value)
		}
	}
	return code, fields
}

// Close logs all suppressed events.
func (l *Log) Close() {
	l.mu.Lock()
	kept := l.tracked
	l.tracked, l.closed = nil, true
	l.mu.Unlock()
	for k, t := range kept {
		t.expiry.Stop()
		if t.count > 0 {
			l.write(k, t.last, t.count-1)
		}
	}
}
