package httpapi

import (
	"encoding/binary"
	"encoding/json"
	"net/http"

	"troupe/actors/admin/adminapi"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire/schema"
)

// maxRetainedLogReaders limits the downloads of retained_log. They share no limit with those of a backup, which must never wait
// for an operator.
const maxRetainedLogReaders = 2

// retainedLog streams what 'troupe log' reads from a data directory: the whole WAL and, if that is trimmed, the last checkpoint.
// It writes no checkpoint, which would end the undo of all earlier deletions.
func (s *commandService) retainedLog(q *commandRequest, o *orderedObject) {
	tryAgain := func(why string) {
		q.out.Header().Set("Retry-After", "1")
		q.fail(o, http.StatusServiceUnavailable, why+": try again")
	}
	defer s.retainedLogReaders.Add(-1)
	if s.retainedLogReaders.Add(1) > maxRetainedLogReaders {
		tryAgain("other commands are reading this server's log")
		return
	}
	checkpoint, err := s.o.LastCheckpoint()
	var log *wal.CommittedLog
	if err == nil {
		defer checkpoint.Close()
		log, err = s.o.RecentLog(snapshotTimeout)
	}
	if err != nil {
		q.fail(o, http.StatusServiceUnavailable, err.Error())
		return
	}
	header := adminapi.RetainedLog{
		Trimmed:    log.Source().TrimmedZxid(),
		Checkpoint: checkpoint.Zxid(),
		Committed:  log.LastZxid,
		SnapCount:  s.o.Info.Config.SnapCount,
	}
	if header.Checkpoint < header.Trimmed || header.Checkpoint > header.Committed {
		tryAgain("the server has just replaced its checkpoint")
		return
	}
	q.responseWritten = true
	q.out.Header().Set("Content-Type", "application/octet-stream")
	w := &frameWriter{out: q.out}
	if err := w.writeAll(header, log, checkpoint); err != nil {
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

// writeAll sends the WAL first: the server may trim it at any time, whereas the checkpoint stays readable.
func (w *frameWriter) writeAll(header adminapi.RetainedLog, log *wal.CommittedLog, checkpoint *snapshot.Export) error {
	text, err := json.Marshal(header)
	if err == nil {
		err = w.write(adminapi.FrameHeader, nil, text)
	}
	if err != nil {
		return err
	}
	for last := header.Trimmed; ; {
		entries, err := log.Read(last+1, walChunkBytes)
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			break
		}
		for _, e := range entries {
			last = e.Zxid
			if err := w.write(adminapi.FrameRecord, binary.BigEndian.AppendUint64(nil, uint64(e.Zxid)), withoutPassword(e).Data); err != nil {
				return err
			}
		}
	}
	if header.Trimmed != 0 {
		if err := w.writeCheckpoint(checkpoint); err != nil {
			return err
		}
	}
	return w.write(adminapi.FrameEnd, nil, nil)
}

func (w *frameWriter) writeCheckpoint(checkpoint *snapshot.Export) error {
	packer := schema.NewPacker()
	return checkpoint.ForEachEntry(func(path string, value []byte) error {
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
