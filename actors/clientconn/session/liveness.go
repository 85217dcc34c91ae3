package session

import "time"

// While the reader waits, the client's pings are stuck behind its other requests. The reader then reports the client
// alive on its behalf, and the actor answers pings that it has not seen.
//
// That must not preserve the locks of a frozen client, whose backlog could take hours under a rate limit. A silent
// client can't be declared dead either: the C library sends no pings while it has requests outstanding. So once a
// client has sent nothing for most of its session timeout, its backlog is let through. A live client then speaks again,
// and the session of a frozen one expires.

// blockedBytes is the amount of unread data from which on TCP flow control may be what keeps a client silent.
const blockedBytes = 32 << 10

// liveness is the reader's knowledge of a client whose requests wait.
type liveness struct {
	received  int64     // bytes read from the connection
	seen      int64     // bytes read or readable at the last check
	heard     time.Time // when seen last grew
	throttled time.Time // since when every batch has waited for the rate limit; zero if the last one did not
	silent    bool      // the client has gone silent, and its backlog is admitted without throttling
}

// onWait implements admission.Hooks.Waiting.
func (r *reader) onWait(now time.Time, rateLimited bool) (waive bool) {
	if rateLimited && r.throttled.IsZero() {
		r.throttled = now
	}
	due := now.Sub(r.aliveSentAt) >= aliveEvery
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
		r.seen, r.heard = arrived, now
	}
	timeout := time.Duration(r.stats.Timeout.Load()) * time.Millisecond
	return timeout > 0 && now.Sub(r.heard) > timeout*2/3
}
