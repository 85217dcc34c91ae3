package session

import "time"

// While the reader waits for admission control, the client's pings are stuck behind its other requests. The reader then
// reports the client alive on its behalf, and the actor sends ping replies unprompted.
//
// This must not keep the session and locks of a frozen client alive, since its backlog could take hours under a rate
// limit. But silence does not prove that a client is dead: the C library sends no pings while it has requests
// outstanding. So once a client has sent nothing for most of its session timeout, its backlog is admitted without
// throttling. A live client then sends again, and the session of a frozen one expires.

// blockedBytes is the amount of unread data in a socket at which a silent client is no longer presumed frozen: TCP flow
// control may be keeping it from sending.
const blockedBytes = 32 << 10

// liveness tracks whether a client is still sending data while its requests wait for admission control.
type liveness struct {
	received     int64     // bytes read from the connection
	seen         int64     // total bytes that had been read or were readable at the last check
	lastReceived time.Time // when new bytes last arrived
	throttled    time.Time // when the client began to be rate-limited continuously; zero if its last batch was not
	silent       bool      // the client has gone silent, and its backlog is admitted without throttling
}

// onWait is called periodically while requests wait for admission control (admission.Hooks.OnWaiting). It keeps the
// session alive, and returns true if the rate limit should be waived because the client has gone silent.
func (r *reader) onWait(now time.Time, rateLimited bool) (waive bool) {
	if rateLimited && r.throttled.IsZero() {
		r.throttled = now
	}
	due := now.Sub(r.aliveSentAt) >= aliveInterval
	if rateLimited && (due || r.silent) {
		r.silent = r.isSilent(now)
	}
	if due {
		m := &ClientAlive{At: now, WaitingSince: r.last}
		if r.aliveSentAt = now; !r.throttled.IsZero() {
			m.WaitingSince = r.throttled
		}
		r.send(m)
	}
	return r.silent
}

func (r *reader) isSilent(now time.Time) bool {
	unread, ok := unreadBytes(r.raw)
	if arrived := r.received + unread; !ok || arrived != r.seen || unread >= blockedBytes {
		r.seen, r.lastReceived = arrived, now
	}
	timeout := time.Duration(r.stats.Timeout.Load()) * time.Millisecond
	return timeout > 0 && now.Sub(r.lastReceived) > timeout*2/3
}
