package httpapi

import (
	"errors"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/admin/adminapi"
	"troupe/actors/ensemble/importer"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/actors/state"
	"troupe/persistence"
	"troupe/persistence/snapshot"
)

// snapshotTimeout is how long a checkpoint may take, and snapshotReadTimeout how long a client may take to read a
// snapshot.
const snapshotTimeout, snapshotReadTimeout = time.Minute, time.Hour

// snapshot sends the data tree as a ZooKeeper snapshot file. With streaming=false it only writes a checkpoint on this
// server. One snapshot runs at a time.
func (s *commandService) snapshot(q *commandRequest, o *orderedObject) {
	count, log := &s.o.Info.Metrics.Snapshots, s.o.Log
	if !s.snapshotMu.TryLock() {
		count.RateLimited.Add(1)
		q.status = http.StatusTooManyRequests
		return
	}
	defer s.snapshotMu.Unlock()
	streaming := q.URL.Query().Get("streaming") != "false"
	var e snapshot.Reader
	var err error
	if streaming {
		e, err = s.o.ReadSnapshot(snapshotTimeout)
	} else {
		e, err = s.o.Snapshot(snapshotTimeout)
	}
	var size byteCounter
	var digest uint64
	if err == nil {
		defer e.Close()
		digest, err = importer.DataDigest(e)
	}
	if err == nil {
		err = importer.StreamSnapshot(&size, e)
	}
	if err != nil {
		if !isCausedByStop(err) {
			count.Errors.Add(1)
			log.Error().Str("code", "snapshot_request_failed").Err(err).Msg("cannot take the requested snapshot")
		}
		q.fail(o, http.StatusInternalServerError, err.Error())
		return
	}
	h := q.out.Header()
	// Header.Set would canonicalize the name to Last_zxid, which scripts do not find
	h["last_zxid"], h["snapshot_size"] = []string{e.Zxid().String()}, []string{strconv.FormatInt(int64(size), 10)}
	if streaming {
		h.Set(adminapi.DigestHeader, strconv.FormatUint(digest, 16))
		q.responseWritten = true
		s.streamSnapshot(q, e, size)
	}
}

// isCausedByStop reports whether a request has failed only because the server is stopping, or reopening its files. The
// caller gets the error, but an error in the log or the metrics would alert an operator during a routine restart.
func isCausedByStop(err error) bool {
	return errors.Is(err, persistence.ErrClosed) || errors.Is(err, state.ErrNotServing) || errors.Is(err, actor.ErrDeadLetter) ||
		errors.Is(err, net.ErrClosed) // this server has closed the connection, not the client
}

// streamSnapshot sends a snapshot with a Content-Length, so that the client detects truncation.
func (s *commandService) streamSnapshot(q *commandRequest, e snapshot.Reader, size byteCounter) {
	h := q.out.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Length", strconv.FormatInt(int64(size), 10))
	overload.SetWriteTimeout(q.out, snapshotReadTimeout)
	if err := importer.StreamSnapshot(q.out, e); err != nil {
		if !isCausedByStop(err) {
			s.o.Info.Metrics.Snapshots.Errors.Add(1)
		}
		s.o.Log.Warn().Str("code", "snapshot_download_interrupted").Err(err).Str("to", callerIP(q.Request)).Msg("a client's snapshot download was interrupted")
	}
}

// byteCounter is an io.Writer that discards its input and counts the bytes.
type byteCounter int64

// Write implements io.Writer.
func (n *byteCounter) Write(b []byte) (int, error) {
	*n += byteCounter(len(b))
	return len(b), nil
}
