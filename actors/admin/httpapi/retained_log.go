package httpapi

import (
	"encoding/binary"
	"encoding/json"
	"net/http"

	"troupe/actors/admin/adminapi"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/persistence/unlocked"
	"troupe/wire/schema"
)

// maxRetainedLogReaders limits the downloads of retained_log. They share no limit with those of a backup, which must never wait
// for an operator.
const maxRetainedLogReaders = 2

// retainedLog streams what 'troupe log' reads from a data directory: the whole WAL and, if that is trimmed, the oldest checkpoint
// that it continues.
func (s *commandService) retainedLog(q *commandRequest, o *orderedObject) {
	defer s.retainedLogReaders.Add(-1)
	if s.retainedLogReaders.Add(1) > maxRetainedLogReaders {
		q.out.Header().Set("Retry-After", "1")
		q.fail(o, http.StatusServiceUnavailable, "other commands are reading this server's log: try again")
		return
	}
	applied, err := s.o.RecentLog(snapshotTimeout) // first, so that the files have all of it
	if err != nil {
		q.fail(o, http.StatusServiceUnavailable, err.Error())
		return
	}
	log, err := unlocked.OpenRetainedLog(s.o.Info.Config.DataDir, s.o.Info.Config.DataLogDir)
	if err != nil {
		q.fail(o, http.StatusServiceUnavailable, err.Error())
		return
	}
	defer log.Close()
	header := adminapi.RetainedLog{Trimmed: log.Trimmed, Checkpoint: log.Start.Zxid, Committed: max(applied.LastZxid, log.Committed)}
	if log.Unusable != nil {
		header.Unusable = log.Unusable.Error()
	}
	q.responseWritten = true
	q.out.Header().Set("Content-Type", "application/octet-stream")
	w := &frameWriter{out: q.out}
	if err := w.writeAll(header, log); err != nil {
		s.o.Log.Warn().Str("code", "retained_log_download_interrupted").Err(err).Str("to", callerIP(q.Request)).
			Msg("a command's download of the transaction log was interrupted")
		panic(http.ErrAbortHandler) // abort the connection, so that the client notices the truncated stream
	}
}

// frameWriter sends frames in chunks of walChunkBytes.
type frameWriter struct {
	out     http.ResponseWriter
	pending []byte
}

func (w *frameWriter) write(kind adminapi.FrameKind, key, value []byte) error {
	w.pending = adminapi.Frame{Kind: kind, Key: key, Value: value}.Append(w.pending)
	if len(w.pending) < walChunkBytes && kind != adminapi.FrameEnd {
		return nil
	}
	overload.SetWriteTimeout(w.out, overload.IOTimeout)
	_, err := w.out.Write(w.pending)
	w.pending = w.pending[:0]
	return err
}

func (w *frameWriter) writeAll(header adminapi.RetainedLog, log *unlocked.RetainedLog) error {
	text, err := json.Marshal(header)
	if err == nil {
		err = w.write(adminapi.FrameHeader, nil, text)
	}
	if err != nil {
		return err
	}
	err = log.Scan(0, func(e schema.Entry) error {
		if e.Zxid > header.Committed {
			return nil
		}
		return w.write(adminapi.FrameRecord, binary.BigEndian.AppendUint64(nil, uint64(e.Zxid)), withoutPassword(e).Data)
	})
	if err == nil {
		err = w.writeCheckpoint(log)
	}
	if err != nil {
		return err
	}
	return w.write(adminapi.FrameEnd, nil, nil)
}

func (w *frameWriter) writeCheckpoint(log *unlocked.RetainedLog) error {
	packer := schema.NewPacker()
	return log.Load(func(path string, value []byte) error {
		return w.write(adminapi.FrameZnode, []byte(path), value)
	}, func(id int64, value []byte) error {
		session, err := schema.UnpackSession(value)
		if err != nil {
			return err
		}
		session.Password = make([]byte, len(session.Password))
		return w.write(adminapi.FrameSession, binary.BigEndian.AppendUint64(nil, uint64(id)), packer.PackSession(nil, session))
	})
}
