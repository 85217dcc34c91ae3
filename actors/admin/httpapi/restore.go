package httpapi

import (
	"io"
	"net/http"
	"sync"
	"time"

	"troupe/actors/admin/httpapi/overload"
)

// restorer rate-limits restores.
type restorer struct {
	restoring sync.Mutex // held during a restore; guards last
	last      time.Time  // when the last successful restore began
}

// restore replaces all data of a standalone server with the snapshot in the request's body. The response field, the
// HTTP status codes and the rate limit are the same as in Apache ZooKeeper.
func (s *commandService) restore(q *query, o *object) {
	c, count := &s.o.Info.Config.Admin, &s.o.Info.Metrics.Restores
	if s.o.Info.Config.Ensemble() { // the other members would overwrite the restored data
		q.fail(o, http.StatusConflict, "an ensemble cannot be restored through one of its members: stop all servers, and use 'troupe restore' on each")
		return
	}
	began := time.Now()
	if !s.restoring.TryLock() {
		count.RateLimited.Add(1)
		q.status = http.StatusTooManyRequests
		return
	}
	defer s.restoring.Unlock()
	if !s.last.IsZero() && began.Sub(s.last) <= c.RestoreEvery {
		count.RateLimited.Add(1)
		q.status = http.StatusTooManyRequests
		return
	}
	log := s.o.Log.With().Str("by", caller(q.Request)).Strs("users", callerNames(q.caller)).Logger()
	at, err := s.o.Restore(&upload{Reader: q.Body, control: http.NewResponseController(q.out), began: began})
	if at != 0 {
		s.last = began
	}
	s.audit(q.Request, q.caller, "restore", err != nil)
	if err != nil {
		count.Errors.Add(1)
		log.Warn().Str("code", "restore_failed").Err(err).Msg("restore of an uploaded snapshot failed")
		q.fail(o, http.StatusInternalServerError, err.Error())
		return
	}
	count.Time.Observe(time.Since(began), 1)
	log.Warn().Str("code", "snapshot_restored").Stringer("zxid", at).Dur("took_ms", time.Since(began)).Msg("restore completed: all data replaced by an uploaded snapshot")
	o.put("last_zxid", int64(at))
}

// minUploadRate is the minimum upload rate in bytes per second, after a grace period of overload.IOTimeout.
const minUploadRate = 64 << 10

// upload is a request body whose deadline grows with the bytes received, so that a stalled client cannot block
// restores.
type upload struct {
	io.Reader
	control *http.ResponseController
	began   time.Time
	read    int64
}

// Read implements io.Reader.
func (u *upload) Read(b []byte) (int, error) {
	if err := u.control.SetReadDeadline(u.end()); err != nil {
		return 0, err
	}
	n, err := u.Reader.Read(b)
	u.read += int64(n)
	return n, err
}

// end returns the deadline for the next read.
func (u *upload) end() time.Time {
	return u.began.Add(overload.IOTimeout + time.Duration(u.read/minUploadRate)*time.Second)
}
