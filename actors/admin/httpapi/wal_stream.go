package httpapi

import (
	"errors"
	"net/http"
	"strconv"
	"strings"

	"troupe/actors/admin/adminapi"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/persistence"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// walChunkBytes is how much of the WAL is read at a time. A client that does not read that much within overload.IOTimeout
// is disconnected.
const walChunkBytes = 1 << 20

// transactions streams the WAL for incremental backups, from the zxid in the URL parameter "from" up to the one in "to"
// or, by default, up to the last applied zxid. It responds with 410 Gone if the WAL no longer has the first zxid.
func (s *commandService) transactions(q *commandRequest, o *orderedObject) {
	from, ok := zxid(q.URL.Query().Get("from"))
	to, bounded := zxid(q.URL.Query().Get("to"))
	if !ok || !bounded && q.URL.Query().Has("to") {
		q.fail(o, http.StatusBadRequest, "invalid URL parameters: want from=ZXID, as in from=0x100000001, and optionally to=ZXID")
		return
	}
	if !s.walStreamMu.TryLock() {
		q.fail(o, http.StatusTooManyRequests, "another backup is copying the transaction log: try again")
		return
	}
	defer s.walStreamMu.Unlock()
	log, err := s.o.RecentLog(snapshotTimeout)
	if err != nil {
		q.fail(o, http.StatusServiceUnavailable, err.Error())
		return
	}
	if bounded && to < log.LastZxid {
		log.LastZxid, log.Digest = to, 0
	}
	entries, err := log.Read(from, walChunkBytes)
	switch {
	case errors.Is(err, persistence.ErrLogTrimmed):
		q.fail(o, http.StatusGone, err.Error())
		return
	case err != nil:
		if !isCausedByStop(err) {
			s.o.Log.Error().Str("code", "backup_log_read_failed").Err(err).Msg("cannot read the transaction log for a backup")
		}
		q.fail(o, http.StatusInternalServerError, err.Error())
		return
	}
	q.responseWritten = true
	h := q.out.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("last_zxid", log.LastZxid.String())
	h.Set(adminapi.DigestHeader, strconv.FormatUint(log.Digest, 16))
	if err := s.copyLog(q, log, entries); err != nil {
		s.o.Log.Warn().Str("code", "backup_log_download_interrupted").Err(err).Str("to", callerIP(q.Request)).
			Msg("a backup's download of the transaction log was interrupted")
		panic(http.ErrAbortHandler) // abort the connection, so that the client notices the truncated stream
	}
}

// copyLog sends the WAL entries that the caller has already read, and then the remaining ones up to log.Upto.
func (s *commandService) copyLog(q *commandRequest, log *wal.CommittedLog, entries []schema.Entry) (err error) {
	for b := []byte(nil); len(entries) > 0 && err == nil; b = b[:0] {
		for _, e := range entries {
			b = wal.AppendBackupRecord(b, withoutPassword(e))
		}
		overload.SetWriteTimeout(q.out, overload.IOTimeout)
		if _, err = q.out.Write(b); err == nil {
			entries, err = log.Read(entries[len(entries)-1].Zxid+1, walChunkBytes)
		}
	}
	return err
}

// withoutPassword clears the password in a record that creates or abandons a session, so that a copy of the WAL does not give
// access to the session.
func withoutPassword(e schema.Entry) schema.Entry {
	r, err := schema.UnpackRecord(e.Data) // r.Body aliases the entry's data
	if err != nil {
		return e
	}
	if r.Op == wire.OpCreateSession {
		clear(r.Body[min(len(r.Body), passwordOffset):])
	} else if presented := r.Body[min(len(r.Body), presentedPasswordOffset):]; r.AbandonsSession(presented) {
		clear(presented)
	}
	return e
}

// passwordOffset is the offset of the password in a createSession record.
const passwordOffset = 4 + 4

// presentedPasswordOffset is the offset of the password in a record that abandons a session.
var presentedPasswordOffset = len(schema.NewAbandonedSession(0, nil).Body)

func zxid(text string) (wire.Zxid, bool) {
	n, err := strconv.ParseUint(strings.TrimPrefix(text, "0x"), 16, 63)
	return wire.Zxid(n), err == nil && n > 0
}
