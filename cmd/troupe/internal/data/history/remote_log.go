package history

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"os"
	"slices"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/probe"
	"troupe/wire/schema"
)

// ReadServers is ReadDataDir for the first server that sends its log. The sequence has each admin API, or why it is out of reach.
func ReadServers(ctx context.Context, servers iter.Seq2[*remote.AdminClient, error], q Query) (*History, error) {
	return fromAnyServer(ctx, servers, func(log *serverLog) (*History, error) { return log.readHistory(q) })
}

// ExtractFromServers is ExtractSubtree for the first running server whose log reaches back far enough.
func ExtractFromServers(ctx context.Context, servers iter.Seq2[*remote.AdminClient, error], q UndoQuery) (*RecoveredSubtree, error) {
	return fromAnyServer(ctx, servers, func(log *serverLog) (*RecoveredSubtree, error) { return log.extractSubtree(q) })
}

func fromAnyServer[T any](ctx context.Context, servers iter.Seq2[*remote.AdminClient, error], read func(*serverLog) (*T, error)) (result *T, _ error) {
	var failures failures
	for admin, err := range servers {
		if err == nil {
			err = withRemoteLog(ctx, admin, func(log *serverLog) (err error) {
				result, err = read(log)
				return err
			})
		}
		if err == nil {
			return result, nil
		}
		if !failures.add(ctx, err) {
			break
		}
	}
	return nil, errors.Join(failures...)
}

// failures are the distinct errors of the servers that were tried.
type failures []error

// add reports whether to try another server. All have the same users, and each counts wrong passwords.
func (f *failures) add(ctx context.Context, err error) (goOn bool) {
	if !slices.ContainsFunc(*f, func(earlier error) bool { return earlier.Error() == err.Error() }) {
		*f = append(*f, err)
	}
	return ctx.Err() == nil && output.CodeOf(err) != output.AuthFailed && output.CodeOf(err) != output.NoAuth
}

// errCutShort means that a download has not reached its end, for example because the server was short of disk space.
var errCutShort = errors.New("the download of the server's log was cut short")

// maxDownloads is the number of times that a download from one server may begin.
const maxDownloads = 2

// withRemoteLog downloads a server's log and checkpoint, and calls use. The log is read several times and may not fit in
// memory, so it goes to a file. That file has no name, and so vanishes even if the process is killed.
func withRemoteLog(ctx context.Context, admin *remote.AdminClient, use func(*serverLog) error) error {
	file, err := os.CreateTemp("", "troupe-log-")
	if err != nil {
		return err
	}
	defer file.Close()
	if err := os.Remove(file.Name()); err != nil {
		return err
	}
	for attempt := 1; ; attempt++ {
		log, err := download(ctx, admin, file)
		if err == nil {
			return use(log)
		}
		if !errors.Is(err, errCutShort) || errors.Is(err, remote.ErrStalled) || ctx.Err() != nil || attempt == maxDownloads {
			return fmt.Errorf("%s: %w", admin.URL(""), err)
		}
	}
}

func download(ctx context.Context, admin *remote.AdminClient, file *os.File) (*serverLog, error) {
	r, err := remote.WatchForStall(ctx, remote.StallTimeout, func(ctx context.Context) (*http.Response, error) {
		return admin.Send(ctx, http.MethodGet, admin.CommandPath("retained_log"))
	})
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusOK {
		return nil, admin.StatusError(r)
	}
	if r.Header.Get("Content-Type") == "application/octet-stream" {
		return spool(r.Body, file)
	}
	switch why := remote.ReadReason(r); probe.RefusalOf(why) { // as in ZooKeeper, these errors have status 200
	case probe.UnknownCommand:
		return nil, output.Errorf(output.PreconditionFailed,
			"the server's release cannot send its log: upgrade the server, or run the command on its machine, with its zoo.cfg")
	case probe.NotServing:
		return nil, output.Errorf(output.Unavailable, "the server is unavailable: to read its log, run the command on its machine, with its zoo.cfg")
	default:
		return nil, fmt.Errorf("the response has no transaction log: %q", why)
	}
}

// spool copies a reply of retained_log to the start of a file, and returns the log that the file then has.
func spool(body io.Reader, file *os.File) (*serverLog, error) {
	in, out := bufio.NewReader(body), bufio.NewWriterSize(io.NewOffsetWriter(file, 0), spoolBufferBytes)
	var header adminapi.RetainedLog
	var size, recordBytes int64
	var encoded []byte
	for isFirst := true; ; isFirst = false {
		f, err := adminapi.ReadFrame(in)
		if err != nil {
			return nil, output.Errorf(output.Unreachable, "%w: %w", errCutShort, err)
		}
		switch hasNumber := len(f.Key) == 8; {
		case isFirst && f.Kind == adminapi.FrameHeader:
			if err := json.Unmarshal(f.Value, &header); err != nil {
				return nil, fmt.Errorf("the header of the server's log: %w", err)
			}
			continue
		case isFirst:
			return nil, errors.New("the server's log has no header")
		case f.Kind == adminapi.FrameEnd:
			return spooledLog(header, io.NewSectionReader(file, 0, recordBytes), io.NewSectionReader(file, recordBytes, size-recordBytes)), out.Flush()
		case f.Kind == adminapi.FrameRecord && hasNumber && recordBytes == size:
			recordBytes += int64(f.Size())
		case f.Kind == adminapi.FrameZnode, f.Kind == adminapi.FrameSession && hasNumber:
		default:
			return nil, fmt.Errorf("the server's log has an unexpected frame of kind %q: use the command of the server's release", f.Kind)
		}
		size += int64(f.Size())
		encoded = f.Append(encoded[:0])
		if _, err := out.Write(encoded); err != nil {
			return nil, err
		}
	}
}

const spoolBufferBytes = 256 << 10

func spooledLog(header adminapi.RetainedLog, records, checkpoint *io.SectionReader) *serverLog {
	l := &serverLog{trimmed: header.Trimmed, committed: header.Committed}
	if l.trimmed != 0 {
		l.start = header.Checkpoint
	}
	if header.Unusable != "" {
		l.unusable = errors.New(header.Unusable)
	}
	l.scanFrom = func(first wire.Zxid, each func(*schema.Record) error) error {
		return eachFrame(records, func(f adminapi.Frame) error {
			if zxid := wire.Zxid(binary.BigEndian.Uint64(f.Key)); zxid >= first {
				return decodeEntry(schema.Entry{Zxid: zxid, Data: f.Value}, each)
			}
			return nil
		})
	}
	l.scanCheckpoint = func(node func(string, []byte) error, session func(int64, []byte) error) error {
		return eachFrame(checkpoint, func(f adminapi.Frame) error {
			if f.Kind == adminapi.FrameZnode {
				return node(string(f.Key), f.Value)
			}
			return session(int64(binary.BigEndian.Uint64(f.Key)), f.Value)
		})
	}
	return l
}

func eachFrame(section *io.SectionReader, visit func(adminapi.Frame) error) error {
	in := bufio.NewReaderSize(io.NewSectionReader(section, 0, section.Size()), spoolBufferBytes)
	for left := section.Size(); left > 0; {
		f, err := adminapi.ReadFrame(in)
		if err == nil {
			err = visit(f)
		}
		if err != nil {
			return err
		}
		left -= int64(f.Size())
	}
	return nil
}
