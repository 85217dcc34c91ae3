package clients

import (
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/telemetry/event"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// maxLoggedSessions is the largest number of simultaneously expired sessions that get a log line each.
const maxLoggedSessions = 10

// LogExpired logs sessions that have expired together. After a network partition there may be thousands; the log then
// gets one line with their count and the first of them, and the individual sessions only at debug level.
func LogExpired(events *event.Bus, log *zerolog.Logger, message string, expired []wire.SessionID, describe func(wire.SessionID) sessions.Expired) {
	timeout := func(id wire.SessionID) int64 { return describe(id).Timeout.Milliseconds() }
	if len(expired) <= maxLoggedSessions {
		for _, id := range expired {
			event.SessionExpired.Emit(events, *log).Stringer("session", id).Int64("timeout_ms", timeout(id)).Msg(message)
		}
		return
	}
	event.Event{Type: event.SessionsExpired, Count: len(expired)}.Emit(events, *log).Int("sessions", len(expired)).Stringer("first", expired[0]).
		Int64("timeout_ms", timeout(expired[0])).Msg(message)
	for _, id := range expired {
		log.Debug().Str("code", event.SessionExpired.Code).Stringer("session", id).Int64("timeout_ms", timeout(id)).Msg(message)
	}
}

// ExpiryCheckInterval returns how often to look for sessions that have expired.
func ExpiryCheckInterval(tickTime time.Duration) time.Duration {
	return min(max(tickTime/4, 5*time.Millisecond), 500*time.Millisecond)
}
