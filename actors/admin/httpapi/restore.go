package httpapi

import (
	"io"
	"net/http"
	"sync"
	"time"

	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/actors/telemetry/event"
)

// restorer rate-limits restores.
type restorer struct {
	restoreMu     sync.Mutex // held during a restore; guards last
	lastRestoreAt time.Time  // when the last successful restore began
}

// restore replaces all data of a standalone server with the snapshot in the request's body. The response field, the
// HTTP status codes and the rate limit are the same as in Apache ZooKeeper.
func (s *commandService) restore(q *commandRequest, o *orderedObject) {
	c, count := &s.o.Info.Config.Admin, &s.o.Info.Metrics.Restores
	if s.o.Info.Config.Ensemble() { // the other members would overwrite the restored data
		q.fail(o, http.StatusConflict, "an ensemble cannot be restored through one of its members: stop all servers, and use 'troupe restore' on each")
		return
	}
	began := time.Now()
	if !s.restoreMu.TryLock() {
		count.RateLimited.Add(1)
		q.status = http.StatusTooManyRequests
		return
	}
	defer s.restoreMu.Unlock()
	if !s.lastRestoreAt.IsZero() && began.Sub(s.lastRestoreAt) <= c.RestoreEvery {
		count.RateLimited.Add(1)
		q.status = http.StatusTooManyRequests
		return
	}
	by := q.operator()
	at, err := s.o.Restore(&timedRequestBody{Reader: q.Body, control: http.NewResponseController(q.out), startedAt: began})
	if at != 0 {
		s.lastRestoreAt = began
	}
	if err != nil {
		count.Errors.Add(1)
		s.o.Log.Warn().Str("code", "restore_failed").Str("by", by.Address).Strs("users", by.Users).Err(err).Msg("restore of an uploaded snapshot failed")
		q.fail(o, http.StatusInternalServerError, err.Error())
		return
	}
	count.Time.Observe(time.Since(began), 1)
	event.Event{Type: event.SnapshotRestored, By: by, Detail: "zxid " + at.String()}.Emit(s.o.Events, s.o.Log).
		Stringer("zxid", at).Dur("took_ms", time.Since(began)).
		Msg("restore completed: all data replaced by an uploaded snapshot")
	o.put("last_zxid", int64(at))
}

// minUploadRate is the minimum upload rate in bytes per second, after a grace period of overload.IOTimeout.
const minUploadRate = 64 << 10

// timedRequestBody is a request body whose deadline grows with the bytes received, so that a stalled client cannot block
// restores.
type timedRequestBody struct {
	io.Reader
	control   *http.ResponseController
	startedAt time.Time
	read      int64
}

// Read implements io.Reader.
func (u *timedRequestBody) Read(b []byte) (int, error) {
	if err := u.control.SetReadDeadline(u.readDeadline()); err != nil {
		return 0, err
	}
	n, err := u.Reader.Read(b)
	u.read += int64(n)
	return n, err
}

// readDeadline returns the deadline for the next read.
func (u *timedRequestBody) readDeadline() time.Time {
	return u.startedAt.Add(overload.IOTimeout + time.Duration(u.read/minUploadRate)*time.Second)
}
