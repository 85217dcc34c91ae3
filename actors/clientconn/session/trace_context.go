package session

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"strings"

	"troupe/actors/internal/telemetry/disconnects"
	"troupe/wire"
)

// traceContextConn is a net.Conn that removes the OpenTelemetry trace context which ClickHouse sends after each request, and
// which the request's length prefix does not cover. It queues the contexts until the requests are decoded.
type traceContextConn struct {
	net.Conn
	in        *bufio.Reader
	remaining int    // unread bytes of the current request
	pending   []byte // bytes that Read returns next
	traces    []*wire.TraceParent
}

func newTracer(c net.Conn) *traceContextConn {
	const size = 4 << 10 // size of the read buffer, and the maximum size of a trace context
	return &traceContextConn{Conn: c, in: bufio.NewReaderSize(c, size)}
}

// Read implements net.Conn. It withholds a request's last byte until the trace context behind it has been read.
func (t *traceContextConn) Read(b []byte) (n int, err error) {
	switch {
	case len(t.pending) > 0:
	case t.remaining == 0:
		length := make([]byte, lengthPrefixSize)
		if _, err := io.ReadFull(t.in, length); err != nil {
			return 0, err
		}
		t.pending, t.remaining = length, max(0, int(int32(binary.BigEndian.Uint32(length))))
	case t.remaining == 1:
		last, err := t.in.ReadByte()
		if err != nil {
			return 0, err
		}
		p, err := t.readTraceContext()
		if err != nil {
			return 0, err
		}
		t.pending, t.remaining, t.traces = []byte{last}, 0, append(t.traces, p)
	default:
		n, err = t.in.Read(b[:min(len(b), t.remaining-1)])
		t.remaining -= n
		return n, err
	}
	n = copy(b, t.pending)
	t.pending = t.pending[n:]
	return n, nil
}

// readTraceContext reads the trace context that follows a request.
func (t *traceContextConn) readTraceContext() (*wire.TraceParent, error) {
	if has, err := t.in.ReadByte(); err != nil || has == 0 {
		return nil, err
	}
	var lines [wire.TraceContextLines]string
	for i := range lines {
		line, err := t.in.ReadSlice('\n')
		if err == bufio.ErrBufferFull {
			err = disconnects.NewError(badRequest, "error", "a line of the trace context is too long")
		}
		if err != nil {
			return nil, err
		}
		lines[i] = strings.TrimSuffix(string(line), "\n")
	}
	return wire.ParseTrace(lines), nil
}

// next returns the trace context of the next complete request.
func (t *traceContextConn) next() *wire.TraceParent {
	p := t.traces[0]
	t.traces = t.traces[1:]
	return p
}
