package session

import (
	"time"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session/connection"
)

// While the reader waits for admission control, the client's pings are stuck behind its other requests. The reader then
// reports the client alive on its behalf. And since client libraries drop a connection that stays silent, one request is
// admitted after maxSilence, whatever the rate limit and the fair queue say.
//
// This must not keep the session and locks of a frozen client alive, since its backlog could take hours under a rate
// limit. But silence does not prove that a client is dead: the C library sends no pings while it has requests
// outstanding. So once a client has sent nothing for most of its session timeout, its backlog is admitted without
// throttling. A live client then sends again, and the session of a frozen one expires.

// blockedBytes is the amount of unread data in a socket at which a silent client is no longer presumed frozen: TCP flow
// control may be keeping it from sending.
const blockedBytes = 32 << 10

// maxSilence returns how long a client with a request pending may be left without a reply. The least patient libraries
// are kazoo, which waits a little less than a third of the session timeout, and Rust's zookeeper-client with two fifths.
func maxSilence(sessionTimeout time.Duration) time.Duration { return sessionTimeout / 5 }

// liveness tracks whether a client is still sending data while its requests wait for admission control.
type liveness struct {
	bytesRead        int64     // bytes read from the connection
	bytesAtLastCheck int64     // total bytes that had been read or were readable at the last check
	lastReceived     time.Time // when new bytes last arrived
	lastAdmitted     time.Time // when the connect request or the latest batch was admitted
	throttled        bool      // the rate limit has delayed the latest batch
	silent           bool      // the client has gone silent, and its backlog is admitted without throttling
}

// onWait is called periodically while requests wait for admission control (admission.Hooks.OnWaiting). It keeps the
// session alive, and decides whether they go on waiting.
func (r *reader) onWait(now time.Time, rateLimited bool) admission.WaitDecision {
	due := now.Sub(r.aliveSentAt) >= aliveInterval
	if rateLimited && (due || r.silent) {
		r.silent = r.isSilent(now)
	}
	if due {
		r.aliveSentAt = now
		r.send(&ClientAlive{At: now})
	}
	timeout := r.sessionTimeout()
	if rateLimited && due && timeout > 0 {
		r.readAhead()
		r.forwardPing(now)
	}
	switch {
	case rateLimited && r.silent:
		return admission.WaiveLimit
	case timeout == 0 || now.Sub(r.lastAdmitted) < maxSilence(timeout):
		return admission.KeepWaiting
	case !rateLimited && r.stats.Outstanding.Load() > 0: // the server is slow, and one more request would not get a reply sooner
		return admission.KeepWaiting
	}
	return admission.Overdue
}

// acquireCredits waits until the connection may have n more requests outstanding. Meanwhile the client's pings are not
// read. That does not count against the client while this server owes it replies, but does once they only wait to be read.
func (r *reader) acquireCredits(n int) bool {
	return r.window.connCredits.Acquire(n, func(now time.Time) {
		if r.stats.Outstanding.Load() > 0 {
			r.send(&ClientAlive{At: now})
		}
	})
}

// keepWaitingClientAlive is called after a delivery to a client that has waited for a reply. Libraries take a delivery as a
// sign that their session is alive. The C library sends no pings while it waits for more replies, and Rust's crate zookeeper
// sends its next ping two thirds of a timeout after a reply, however late that was.
func (s *Session) keepWaitingClientAlive(do []connection.Effect) []connection.Effect {
	if s.out.draining {
		return do
	}
	return s.conn.KeepAlive(time.Now(), do)
}

// sessionTimeout returns 0 until the client has its session.
func (r *reader) sessionTimeout() time.Duration {
	return time.Duration(r.stats.Timeout.Load()) * time.Millisecond
}

func (r *reader) isSilent(now time.Time) bool {
	unread, ok := unreadBytes(r.raw)
	unread += int64(len(r.ahead))
	if arrived := r.bytesRead + unread; !ok || arrived != r.bytesAtLastCheck || unread >= blockedBytes {
		r.bytesAtLastCheck, r.lastReceived = arrived, now
	}
	timeout := r.sessionTimeout()
	return timeout > 0 && now.Sub(r.lastReceived) > timeout*2/3
}
