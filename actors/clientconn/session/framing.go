package session

import (
	"encoding/binary"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/wire"
)

// nextBatchLength returns the number of leading requests that fit into one batch of at most limit operations. A multi counts
// once per operation, and extra is the number of operations beyond one per request. A request that exceeds the limit
// forms a batch of its own.
func nextBatchLength(frames []connection.Frame, limit int) (n, extra int) {
	for ; n < len(frames); n++ {
		more := max(wire.Cost(frames[n].Request)-1, 0)
		if n > 0 && n+extra+more >= limit {
			break
		}
		extra += more
	}
	return n, extra
}

// hasFrame reports whether the buffer starts with a complete frame.
func (r *reader) hasFrame() (bool, error) {
	if r.filled < lengthPrefixSize {
		return false, nil
	}
	switch n := r.declaredLength(); {
	case n < 0:
		return false, disconnects.NewError(badRequest, "length", n)
	case n > r.maxFrame:
		return false, r.frameTooLong(n)
	default:
		return r.filled >= lengthPrefixSize+n, nil
	}
}

// declaredLength returns the length that the first frame in the buffer declares.
func (r *reader) declaredLength() int { return int(int32(binary.BigEndian.Uint32(r.buf))) }

// frameTooLong returns the disconnect reason for a frame over jute.maxbuffer, with its operation and path if those have
// arrived.
func (r *reader) frameTooLong(length int) error {
	fields := []any{"bytes", length, "jute.maxbuffer", r.maxFrame}
	d := wire.NewDecoder(r.buf[lengthPrefixSize:r.filled])
	r.readXid(d)
	op := wire.OpCode(d.Int32())
	if d.Err() != nil {
		return disconnects.NewError(reasonFrameTooLarge, fields...)
	}
	fields = append(fields, "operation", op.String())
	if path := wire.PathFromTruncatedBody(op, d.Rest()); path != "" {
		fields = append(fields, "path", truncate(path))
	}
	return disconnects.NewError(reasonFrameTooLarge, fields...)
}

// truncate shortens client-supplied text for the log.
func truncate(s string) string {
	const most = 200
	if len(s) > most {
		return s[:most] + "..."
	}
	return s
}

// decodeFrames decodes up to maxBatch complete frames and removes them from the buffer. They are copied, except for a
// large frame, which takes over the buffer.
func (r *reader) decodeFrames(large bool) ([]connection.Frame, error) {
	end, count := 0, 0
	for count < maxBatch && r.filled-end >= lengthPrefixSize {
		n := int(int32(binary.BigEndian.Uint32(r.buf[end:])))
		if n < 0 || n > r.maxFrame || r.filled-end-lengthPrefixSize < n {
			break
		}
		end += lengthPrefixSize + n
		count++
	}
	var chunk []byte
	if large {
		chunk, r.pooledBuffer, r.buf, r.filled = r.buf[:end], nil, nil, 0
	} else {
		chunk = append([]byte(nil), r.buf[:end]...)
		r.consume(end)
	}
	frames := make([]connection.Frame, 0, count)
	for len(chunk) > 0 {
		n := int(binary.BigEndian.Uint32(chunk)) + lengthPrefixSize
		f, err := r.decode(chunk[lengthPrefixSize:n:n])
		if err != nil {
			return frames, err
		}
		frames = append(frames, f)
		chunk = chunk[n:]
	}
	return frames, nil
}

// decode decodes one request. It returns an error only for a malformed header; a malformed body is reported in
// Frame.Err.
func (r *reader) decode(frame []byte) (connection.Frame, error) {
	d := wire.NewDecoder(frame)
	f := connection.Frame{Xid: r.readXid(d), Op: wire.OpCode(d.Int32()), Body: d.Rest()}
	if d.Err() != nil {
		return f, disconnects.NewError(badRequest, "error", "no request header", "bytes", len(frame))
	}
	if r.tracer != nil {
		f.Trace = r.tracer.next()
	}
	if f.Op.Access() != wire.AccessGranted {
		return f, nil // the actor rejects this operation regardless of its body
	}
	f.Request, f.Err = wire.DecodeRequest(f.Op, f.Body)
	return f, nil
}

// readXid reads a request's xid.
func (r *reader) readXid(d *wire.Decoder) wire.Xid {
	if r.dialect.Xid64 {
		return r.xidMapper.toShort(d.Int64())
	}
	return wire.Xid(d.Int32())
}
